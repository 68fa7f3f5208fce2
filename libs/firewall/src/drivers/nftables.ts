import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { Timeouts } from "@cluster-os/std";
import { parseMap, parseTable, renderRemoval, renderReplacement } from "../nft-json.ts";
import { TABLE, type Ruleset, type Table } from "../ruleset.ts";

/** nft rejected a command or is not installed. */
export class FirewallError extends Error {
  override readonly name = "FirewallError";
}

/** Manages one table of the host's packet filter. */
export interface FirewallDriver {
  /** Reads the table. Returns undefined if it does not exist. */
  observe(): Promise<Ruleset | undefined>;
  /** Replaces the table atomically. */
  replace(ruleset: Ruleset): Promise<void>;
  /** Removes the table. Succeeds if it does not exist. */
  remove(): Promise<void>;
}

export interface NftablesOptions {
  /** Default: the firewall's table. */
  readonly table?: Table;
  /** The ip-netns(8) namespace to use. Default: this process's own. */
  readonly namespace?: string;
  readonly timeouts?: Timeouts;
}

/** A FirewallDriver that runs `nft`. */
export class Nftables implements FirewallDriver {
  readonly #table: Table;
  readonly #prefix: readonly string[];
  readonly #timeouts: Timeouts;

  constructor(options: NftablesOptions = {}) {
    this.#table = options.table ?? TABLE;
    this.#timeouts = options.timeouts ?? Timeouts.DEFAULT;
    this.#prefix = options.namespace === undefined ? [] : ["ip", "netns", "exec", options.namespace];
  }

  async observe(): Promise<Ruleset | undefined> {
    const { family, name } = this.#table;
    const { stdout, exitCode, stderr } = await this.#run("--json", "list", "table", family, name);
    if (exitCode === 0) return parseTable(stdout);
    if (/No such file or directory/.test(stderr)) return undefined;
    throw new FirewallError(`nft cannot list the table ${name}: ${stderr.trim() || NOT_INSTALLED}`);
  }

  /** Reads one of the table's maps of addresses. It is empty if nft cannot list it. */
  async readMap(map: string): Promise<ReadonlyMap<string, string>> {
    const { family, name } = this.#table;
    const { stdout, exitCode } = await this.#run("--json", "list", "map", family, name, map);
    return exitCode === 0 ? parseMap(stdout) : new Map<string, string>();
  }

  replace(ruleset: Ruleset): Promise<void> {
    return this.#load(renderReplacement(this.#table, ruleset), "--json");
  }

  /** Replaces the table atomically with sets and chains in nft's own syntax. */
  replaceWithText(body: string): Promise<void> {
    const table = `table ${this.#table.family} ${this.#table.name}`;
    return this.#load(`add ${table}\ndelete ${table}\n${table} {\n${body}\n}\n`);
  }

  remove(): Promise<void> {
    return this.#load(renderRemoval(this.#table), "--json");
  }

  /** Loads the commands from a temporary file, because nft may apply partial input from a pipe. */
  async #load(commands: string, ...flags: readonly string[]): Promise<void> {
    const directory = await mkdtemp(join(tmpdir(), "cluster-os-firewall-"));
    try {
      const path = join(directory, "ruleset");
      await writeFile(path, commands, { mode: 0o600 });
      const { exitCode, stderr } = await this.#run(...flags, "--file", path);
      if (exitCode !== 0)
        throw new FirewallError(
          `nft rejected the rules, and nothing was changed: ${stderr.trim() || NOT_INSTALLED}`,
        );
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  }

  async #run(...args: readonly string[]) {
    const [command = "nft", ...commandArgs] = [...this.#prefix, "nft", ...args];
    return execa(command, commandArgs, {
      reject: false,
      stdin: "ignore",
      timeout: this.#timeouts.ms(10_000),
      env: { LC_ALL: "C" },
    });
  }
}

const NOT_INSTALLED = "nft is not installed; install the package nftables";
