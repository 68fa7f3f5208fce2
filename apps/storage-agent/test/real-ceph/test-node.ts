/** A node with the real agent, Ceph and ceph-fuse. Child processes stand in for systemd's units. */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, existsSync, mkdirSync, openSync, readFileSync, rmSync } from "node:fs";
import { parseEnv } from "node:util";
import type { StorageNodeSpec, StorageNodeStatus } from "@cluster-os/api";
import { runProgram, tryProgram, Units } from "@cluster-os/host";
import { Notifier } from "@cluster-os/reconcile";
import { silentLogger, Timeouts, type Logger } from "@cluster-os/std";
import { systemClock, systemRng } from "@cluster-os/std/drivers";
import { cephLayout, type StorageRoots } from "@cluster-os/storage";
import { runAgent } from "../../src/agent.ts";
import type { CephNode } from "../../src/ceph/node.ts";
import { systemHost } from "../../src/drivers/host.ts";
import type { Host } from "../../src/host.ts";

const never = (): Promise<never> => new Promise(() => {});
const idle = () => ({ triggers: [], reconcile: async () => 60_000, status: () => undefined });
const read = (path: string): string | undefined =>
  existsSync(path) ? readFileSync(path, "utf8") : undefined;

export class TestNode {
  readonly name: string;
  readonly address: string;
  readonly roots: StorageRoots;
  readonly mountPoint: string;
  isOn = false;
  /** The agent is killed and restarted once, after it has run a program whose command line matches. */
  crashAfter: RegExp | undefined;
  onRestart: (unit: string) => void = () => {};
  readonly #units = new Map<string, ChildProcess>();
  #agent = new AbortController();

  constructor(name: string, number: number) {
    this.name = name;
    this.address = `10.99.0.${10 + number}`;
    this.roots = { state: `/nodes/${name}`, run: `/run/${name}` };
    this.mountPoint = `/mnt/${name}`;
    mkdirSync(`${this.roots.state}/units`, { recursive: true });
  }

  get desired(): StorageNodeSpec | undefined {
    return (
      (JSON.parse(read(`${this.roots.state}/desired.json`) ?? "null") as StorageNodeSpec | null) ?? undefined
    );
  }

  get report(): StorageNodeStatus | undefined {
    return (
      (JSON.parse(read(`${this.roots.run}/report.json`) ?? "null") as StorageNodeStatus | null) ?? undefined
    );
  }

  get node(): CephNode {
    const desired = this.desired!;
    return { ...this.#base(), desired: () => desired, layout: cephLayout(this.roots, desired.fsid) };
  }

  /** Starts or restarts the agent. */
  start(): void {
    this.isOn = true;
    this.#agent.abort();
    const { signal } = (this.#agent = new AbortController());
    const base = this.#base(signal);
    const options = { ...base, mountPoint: this.mountPoint, limitBytes: 2 ** 31, rng: systemRng };
    const parts = { openHome: idle, openDirectories: idle, queryTimeouts: async () => base.timeouts };
    void runAgent({ ...options, ...parts }, signal);
  }

  async kill(): Promise<void> {
    this.isOn = false;
    this.#agent.abort();
    for (const child of this.#units.values()) child.kill("SIGKILL");
    for (const path of [this.mountPoint, `${this.roots.run}/admin/root`])
      await tryProgram("umount", ["--lazy", "--no-canonicalize", path]);
    rmSync(`${this.roots.run}/report.json`, { force: true });
  }

  signalOsd(signal: NodeJS.Signals): void {
    this.#units.get("cluster-os-ceph-osd.service")!.kill(signal);
  }

  /** Runs a script in the shared file system. */
  shell(script: string): Promise<string> {
    return runProgram("sh", ["-ec", `mountpoint -q "$0"; cd "$0"; ${script}`, this.mountPoint]);
  }

  /** Runs `ceph` or `rados` on a monitor. */
  admin(program: string, ...args: string[]): Promise<string> {
    return runProgram(program, [
      "--conf",
      this.node.layout.conf,
      "--name",
      `client.admin.${this.name}`,
      ...args,
    ]);
  }

  #base(signal?: AbortSignal): Omit<CephNode, "desired" | "layout"> {
    const log = (...line: unknown[]): void =>
      appendFileSync(`/nodes/${this.name}.log`, `${JSON.stringify([new Date(), ...line])}\n`);
    const logger: Logger = { ...silentLogger, info: log, warn: log, error: log, child: () => logger };
    const host: Host = {
      ...systemHost,
      units: new Units({
        systemctl: (args) => (signal?.aborted ? never() : this.#systemctl(args)),
        invocations: `${this.roots.state}/units`,
      }),
      run: async (program, args, timeoutMs) => {
        // The host's kernel and disks are not the node's.
        if (program === "modprobe") return "";
        if (program === "systemctl")
          return [...this.#units].map(([unit, { pid }]) => `MainPID=${pid}\nId=${unit}\n`).join("\n");
        const output = await systemHost.run(program, args, timeoutMs);
        if (this.crashAfter?.test([program, ...args].join(" "))) {
          this.crashAfter = undefined;
          this.start();
        }
        return signal?.aborted ? never() : output;
      },
      readProc: async (name) => (name === "self/mountinfo" ? systemHost.readProc(name) : ""),
      probe: {
        stat: async (path) => void (await runProgram("stat", ["--cached=never", path])),
        holdOpen: never,
        readStart: never,
        list: never,
        hasFiles: never,
        mountsChanged: () => new Notifier().trigger,
      },
    };
    return { roots: this.roots, host, logger, clock: systemClock, timeouts: Timeouts.DEFAULT };
  }

  async #systemctl(args: readonly string[]): Promise<string> {
    const [verb = "", unit = ""] = [args[0], args.at(-1)];
    if (verb === "try-restart") this.onRestart(unit);
    const running = this.#units.get(unit);
    if (running && /stop|restart/.test(verb)) {
      running.kill();
      const timer = setTimeout(() => running.kill("SIGKILL"), 5000);
      await once(running, "exit");
      clearTimeout(timer);
    }
    if (unit === "cluster-os-storage.service") this.start();
    else if (verb.endsWith("start") && !this.#units.has(unit)) this.#spawn(unit);
    return `ActiveState=${this.#units.has(unit) ? "active" : "inactive"}`;
  }

  /** Runs the ExecStart of the packaged unit. */
  #spawn(unit: string): void {
    const text = readFileSync(`infra/systemd/${unit.replace(/@.*\./, "@.")}`, "utf8")
      .replaceAll("%i", /@(.*)\./.exec(unit)?.[1] ?? "")
      .replaceAll("/var/lib/cluster-os-storage", this.roots.state)
      .replaceAll("/run/cluster-os-storage", this.roots.run);
    const setting = (name: string): string => new RegExp(`^${name}=(.*)`, "m").exec(text)?.[1] ?? "";
    const env = {
      ...process.env,
      ...parseEnv(setting("Environment")),
      ...parseEnv(read(setting("EnvironmentFile")) ?? ""),
    };
    const user = setting("User") === "ceph" ? "setpriv --reuid=ceph --regid=ceph --clear-groups" : "";
    const log = openSync(`/nodes/${this.name}.${unit}.log`, "a");
    const child = spawn("sh", ["-c", `exec ${user} ${setting("ExecStart")}`], {
      env,
      stdio: ["ignore", log, log],
    });
    this.#units.set(
      unit,
      child.on("exit", () => this.#units.delete(unit)),
    );
  }
}
