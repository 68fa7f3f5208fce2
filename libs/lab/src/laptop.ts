import { join } from "node:path";
import { requireSuccess, runProgram, type ExecOptions, type ExecResult } from "./drivers/enter.ts";
import { NAMESPACES } from "./drivers/ip.ts";
import type { LanSite } from "./lan.ts";
import { machineEnvironment } from "./nspawn.ts";
import { LAPTOP_SCRIPT } from "./scripts.ts";

/** A user's computer on the lab's LAN. It has the host's programs and files, and its own network, resolver and home. */
export class Laptop {
  readonly name = "laptop";
  readonly #site: () => Promise<LanSite>;

  constructor(site: () => Promise<LanSite>) {
    this.#site = site;
  }

  /** The path of its network namespace, for programs that a library starts, such as a browser. */
  async networkNamespace(): Promise<string> {
    return `${NAMESPACES}/${(await this.#site()).names.laptop}`;
  }

  /** Runs a command and waits for it. Throws only if it cannot be started. A failure is reported in the exit code. */
  async exec(argv: readonly string[], options: ExecOptions = {}): Promise<ExecResult> {
    const site = await this.#site();
    const directory = join(site.directory, "laptop");
    const terminal = options.isInteractive === true ? process.env["TERM"] : undefined;
    const isolated = [
      `--net=${NAMESPACES}/${site.names.laptop}`,
      "unshare",
      "--mount",
      "--propagation=slave",
    ];
    return runProgram(
      this.name,
      "nsenter",
      [...isolated, "sh", "-c", LAPTOP_SCRIPT, "laptop", directory, ...argv],
      {
        ...options,
        // Debian's prompt shows debian_chroot, which distinguishes this shell from the host's.
        env: {
          ...machineEnvironment(terminal),
          HOME: join(directory, "home"),
          debian_chroot: this.name,
          ...options.env,
        },
      },
    );
  }

  /** Runs a command that has to succeed, and returns its standard output. */
  async run(argv: readonly string[], options: ExecOptions = {}): Promise<string> {
    return requireSuccess(this.name, argv, await this.exec(argv, options));
  }

  /** Runs `argv` on the terminal of this process and returns its exit code. */
  async shell(argv: readonly string[]): Promise<number> {
    const streams = { stdin: "inherit", stdout: "inherit", stderr: "inherit" } as const;
    return (await this.exec(argv, { ...streams, isInteractive: true })).exitCode;
  }
}
