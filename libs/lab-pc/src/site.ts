import { existsSync } from "node:fs";
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import {
  createSshKey,
  IsolatedLan,
  LabLan,
  labOptionsFrom,
  runTool,
  toolCommand,
  TOOLS_SCRIPT,
  type Firmware,
  type Tools,
} from "@cluster-os/lab";
import { execa } from "execa";

const REPOSITORY = join(import.meta.dirname, "../../..");

/** The path of a build output. Throws if it does not exist. */
export function built(name: string, makeTarget: string): string {
  const path = join(REPOSITORY, "dist", name);
  if (!existsSync(path)) throw new Error(`dist/${name} does not exist. Build it with: make ${makeTarget}`);
  return path;
}

/** Resources that a scenario's emulated PCs share: a LAN, the tools tree, an SSH key, and disk and log directories. */
export class Site {
  readonly directory: string;
  readonly logs: string;
  readonly lan: IsolatedLan;
  readonly sshKey: string;
  #tools: Tools;

  /** With `lab`, the PCs are on the LAN of the running lab of that name, and `cluster-os down` removes them too. */
  constructor(name: string, { lab }: { readonly lab?: string } = {}) {
    const labLan = lab === undefined ? undefined : new LabLan({ ...labOptionsFrom(process.env), name: lab });
    this.directory = labLan?.directory ?? `/var/tmp/cluster-os-test-${name}`;
    this.logs = join(REPOSITORY, "dist/logs", name);
    this.lan = labLan ?? new IsolatedLan(name, this.directory);
    this.sshKey = join(this.directory, "ssh-key");
    this.#tools = { tree: "", script: join(this.directory, "tools") };
  }

  /** @deprecated Use `directory`. */
  get folder(): string {
    return this.directory;
  }

  /** Creates a new site, or reuses the PCs of an earlier run if this one {@link isResumed}. */
  async open(ports: number): Promise<void> {
    if (isResumed() && existsSync(this.sshKey) && (await this.lan.isUp())) return this.openTools();
    await this.lan.down();
    await rm(this.logs, { recursive: true, force: true });
    await mkdir(this.logs, { recursive: true });
    await this.lan.up(ports);
    await this.openTools();
    await this.newSshKey();
  }

  /** Creates the key with which the laptop logs in. An earlier key is lost. */
  async newSshKey(): Promise<void> {
    await rm(this.sshKey, { force: true });
    await createSshKey(this.sshKey);
  }

  /** Creates only the directory and the tools, which is enough to read images. */
  async openTools(): Promise<void> {
    this.#tools = await this.#build("tools");
    await mkdir(this.directory, { recursive: true, mode: 0o700 });
    await writeFile(this.#tools.script, TOOLS_SCRIPT);
  }

  async close(): Promise<void> {
    console.log(`    The serial logs and screenshots are in ${this.logs}.`);
    if (isKept()) console.log(`    The PCs keep running. Their disks are in ${this.directory}.`);
    else await this.lan.down();
  }

  async publicKey(): Promise<string> {
    return (await readFile(`${this.sshKey}.pub`, "utf8")).trim();
  }

  /** Runs a program of the tools tree and returns its output. */
  tool(argv: readonly string[], input?: string): Promise<string> {
    return runTool(this.#tools, argv, input);
  }

  toolCommand(argv: readonly string[]): readonly string[] {
    return toolCommand(this.#tools, argv);
  }

  /** The tree with QEMU and the firmware of a PC. The one for ARM64 is built at its first use. */
  async emulatorOf(firmware: Firmware): Promise<Tools> {
    return firmware === "arm64" ? this.#build("arm64-pc") : this.#tools;
  }

  async #build(tree: string): Promise<Tools> {
    const { stdout } = await execa(join(REPOSITORY, "tools/vm-image/build.sh"), [tree]);
    return { ...this.#tools, tree: stdout };
  }
}

/** Whether this run continues with what an earlier one kept: both CLUSTER_OS_KEEP_LAB and --grep are set. */
export function isResumed(): boolean {
  return isKept() && process.argv.some((arg) => /^(--f?grep|-[gf]$)/.test(arg));
}

function isKept(): boolean {
  return process.env["CLUSTER_OS_KEEP_LAB"] !== undefined;
}
