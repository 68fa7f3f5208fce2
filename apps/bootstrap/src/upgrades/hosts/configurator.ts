import { rm } from "node:fs/promises";
import { join } from "node:path";
import { durationSeconds, type HostEntry, type Problem, type ProxySettings } from "@cluster-os/api";
import { describeError, type Clock, type Timeouts } from "@cluster-os/std";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import type { ReleaseInstaller } from "../release/installer.ts";
import { proxyVariables } from "../release/packages/download.ts";
import { applyFiles } from "./files.ts";
import { DIRECTORY, Journal, runDetached } from "./journal.ts";
import { HostPackages } from "./packages.ts";
import { digestOf, type Assignment, type HostOrder, type HostProgress } from "./protocol.ts";

/** A failure that changed nothing, such as an unreachable mirror, is tried again after this time. */
const RETRY_MS = 300_000;
const RETRY = "correct spec.hosts, or run `cluster-os package retry`";
/** The exit codes of timeout(1) after SIGTERM and SIGKILL. */
const TIMED_OUT = [124, 137];
const LOOPBACK = ["localhost", "127.0.0.1", "::1"];

export interface ConfiguratorOptions {
  readonly installer: ReleaseInstaller;
  /** Whether an upgrade is changing this node's packages. */
  readonly isUpgrading: () => boolean;
  readonly onApplied?: () => void;
  readonly timeouts: Timeouts;
  readonly clock: Clock;
  readonly root?: string;
}

/** Follows the leader's orders on one node: writes the files, installs the packages, and runs the scripts. */
export class HostConfigurator {
  readonly packages: HostPackages;
  readonly #options: ConfiguratorOptions;
  readonly #journal: Journal;
  #activity: string | undefined;
  #retryAt = -Infinity;

  constructor(options: ConfiguratorOptions) {
    this.#options = options;
    this.#journal = new Journal(options.root ?? "/");
    this.packages = new HostPackages(this.#journal, options.installer, options.timeouts);
  }

  get isWorking(): boolean {
    return this.#activity !== undefined;
  }

  async problems(): Promise<readonly Problem[]> {
    const failure = (await this.#journal.read().catch(() => undefined))?.failure;
    if (!failure || (failure.isFinal && this.isWorking)) return [];
    return [{ kind: "hosts-failed", message: `spec.hosts is not applied: ${failure.what}` }];
  }

  async order({ id }: HostOrder, fetch: () => Promise<Assignment>): Promise<HostProgress> {
    const { clock, isUpgrading, timeouts } = this.#options;
    const assignment = await fetch();
    const [{ digest, failure }, order] = [await this.#journal.read(), `${id} ${assignment.digest}`];
    if (this.#activity !== undefined) return { state: "working", what: this.#activity };
    if (digest === assignment.digest) return { state: "current", digest };
    if (failure?.order === order && (failure.isFinal || clock.now() < this.#retryAt))
      return { state: "failed", what: failure.what };
    if (isUpgrading()) return { state: "working", what: "waiting for the upgrade of this node" };
    this.#activity = "writing files";
    void this.#apply(assignment, order)
      .catch(async (error: unknown) => {
        this.#retryAt = clock.now() + timeouts.ms(RETRY_MS);
        const { failure: last } = await this.#journal.read();
        const isFinal = last?.order === order && last.isFinal;
        const what = `${describeError(error).slice(0, 900)}${isFinal ? `; ${RETRY}` : ""}`;
        await this.#journal.record({ failure: { order, what, isFinal } });
      })
      // With a full disk, the journal has the failure only in memory.
      .catch(() => undefined)
      .finally(() => (this.#activity = undefined));
    return { state: "working", what: this.#activity };
  }

  async #apply({ digest, entries, apt }: Assignment, order: string): Promise<void> {
    const journal = this.#journal;
    const names = [...new Set(entries.flatMap(({ packages = [] }) => packages))];
    const files = entries.flatMap((entry) => entry.files ?? []);
    await journal.record({ digest: undefined });
    await this.packages.settle();
    await applyFiles(journal, files);
    // Before the installation, so that a package can replace one that it conflicts with.
    this.#activity = "checking the installed packages";
    await this.packages.keepOnly(names);
    this.#activity = "downloading packages";
    const source = await this.packages.fetch(names, apt);
    if (source) {
      this.#activity = `installing ${source.requested.join(", ").slice(0, 200)}`;
      await this.packages
        .install(source, String(Math.round(this.#options.clock.wallTime())))
        .catch(async (error: unknown) => {
          await journal.record({ failure: { order, what: describeError(error), isFinal: true } });
          throw error;
        });
      // dpkg replaces every file that is not a configuration file.
      await applyFiles(journal, files);
    }
    const scripts = entries.flatMap(({ script }) => (script ? digestOf(script) : []));
    await journal.record({ scripts: (await journal.read()).scripts.filter((one) => scripts.includes(one)) });
    for (const entry of entries) await this.#runScript(entry, order, apt.proxy);
    await journal.record({ digest, failure: undefined });
    this.#options.onApplied?.();
  }

  async #runScript(entry: HostEntry, order: string, proxy: ProxySettings | undefined): Promise<void> {
    const { name, script, scriptTimeout = "10m" } = entry;
    const { root } = this.#journal;
    const { scripts } = await this.#journal.read();
    if (!script || scripts.includes(digestOf(script))) return;
    const [path, log] = [`${DIRECTORY}/script`, `${DIRECTORY}/script-${name}.log`];
    const title = `the script of the entry ${name}`;
    this.#activity = `running ${title}`;
    // A script that reboots the node must not run again by itself.
    await this.#journal.record({
      failure: { order, what: `${title} was interrupted; ${RETRY}`, isFinal: true },
    });
    await writeFileAtomic(join(root, path), script.startsWith("#!") ? script : `#!/bin/bash -e\n${script}`, {
      mode: 0o700,
    });
    const variables = Object.entries(proxyVariables(proxy, LOOPBACK) ?? {}).map((one) => one.join("="));
    const limit = ["timeout", "--kill-after=10", String(durationSeconds(scriptTimeout))];
    const command = ["env", ...variables, ...limit, path];
    const { exitCode, stderr } = await runDetached(root, log, command);
    await rm(join(root, path));
    const outcome = TIMED_OUT.includes(exitCode)
      ? `did not finish within ${scriptTimeout}`
      : `exited with code ${exitCode}`;
    if (exitCode !== 0) throw new Error(`${title} ${outcome} (${stderr || `see ${log} on that node`})`);
    await this.#journal.record({ scripts: [...scripts, digestOf(script)], failure: undefined });
  }
}
