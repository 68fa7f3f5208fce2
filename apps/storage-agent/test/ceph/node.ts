/** A node whose files are real, in a temporary directory. Its programs, Ceph's responses and its clock are fakes. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import type { StorageNodeSpec } from "@cluster-os/api";
import { Units } from "@cluster-os/host";
import { Notifier } from "@cluster-os/reconcile";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { cephLayout } from "@cluster-os/storage";
import type { CephNode } from "../../src/ceph/node.ts";
import { CephConnectError } from "../../src/host.ts";

export const KEY = `${"S".repeat(38)}==`;
export const FSID = "11111111-2222-4333-8444-555555555555";
export const UUID = "00000000-0000-4000-8000-000000000001";
const self = { name: "n1", address: "127.0.0.11" };

export class TestNode implements Disposable {
  readonly directory = mkdtempSync(`${tmpdir()}/storage-agent-`);
  spec: StorageNodeSpec = { version: 1, fsid: FSID, node: self, monitors: [self], clientKey: KEY };
  now = 0;
  mountinfo = "";
  dirtyLimits = 0;
  /** Ceph's output by command. Undefined: no quorum. */
  responses: Record<string, unknown> | undefined = {};
  onSend: (command: Readonly<Record<string, unknown>>) => void = () => {};
  daemonResponse: unknown;
  /** Every program that was run, as a line. */
  readonly ran: string[] = [];
  onRun: (line: string) => string | void = () => {};
  /** Every call of the probe, as a line. `onRun` sees these too. */
  readonly probed: string[] = [];
  holdOpen: () => Promise<number | undefined> = () => new Promise(() => {});
  /** The files on shared storage, by path. */
  readonly files = new Map<string, string>();
  dpkgStamp = "";
  isUpgrading = false;
  /** The processes whose binary has been replaced. */
  readonly replaced = new Set<number>();
  hasFuseClient = true;
  readonly mounts = new Notifier();
  readonly connections = { opened: 0, closed: 0 };
  readonly #running = new Set<string>();
  readonly #invocations = `${this.directory}/units`;
  readonly roots = { state: `${this.directory}/state`, run: `${this.directory}/run` };
  readonly layout = cephLayout(this.roots, FSID);

  readonly node: CephNode = {
    desired: () => this.spec,
    roots: this.roots,
    layout: this.layout,
    timeouts: Timeouts.DEFAULT,
    clock: { now: () => this.now, wallTime: () => this.now },
    logger: silentLogger,
    host: {
      units: new Units({ systemctl: async (args) => this.#systemctl(args), invocations: this.#invocations }),
      probe: {
        stat: async (path) => {
          this.probed.push(`stat ${path}`);
          this.onRun(`stat ${path}`);
        },
        holdOpen: (path) => {
          this.probed.push(`hold ${path}`);
          return this.holdOpen();
        },
        readStart: async (path) => this.files.get(path) ?? "",
        list: async () => [],
        hasFiles: async () => false,
        mountsChanged: () => this.mounts.trigger,
      },
      packages: {
        changed: new Notifier().trigger,
        stamp: async () => this.dpkgStamp,
        isUpgrading: async () => this.isUpgrading,
        hasFuseClient: () => this.hasFuseClient,
        isReplaced: async (pid) => this.replaced.has(pid),
      },
      run: async (program, args) => {
        const after = (flag: string) => args[args.indexOf(flag) + 1]!;
        const line = [program, ...args].join(" ");
        this.ran.push(line);
        const output = this.onRun(line) ?? "";
        if (program === "fallocate") writeFileSync(args.at(-1)!, "", { flag: "wx" });
        if (program === "ceph-mon")
          writeFileSync(`${after("--mon-data")}/keyring`, readFileSync(after("--keyring")));
        return output;
      },
      connectCeph: async ({ entity }) => {
        if (this.responses === undefined) throw new CephConnectError(entity, false);
        this.connections.opened += 1;
        return {
          send: async ({ arguments: command }) => {
            this.onSend(command);
            const { prefix } = command;
            if (this.responses === undefined) throw new Error(`Ceph did not respond to "${prefix}"`);
            const response = this.responses[prefix] ?? "";
            const output = Buffer.from(typeof response === "string" ? response : JSON.stringify(response));
            return { code: 0, output, message: "" };
          },
          [Symbol.dispose]: () => void (this.connections.closed += 1),
        };
      },
      queryDaemon: async () => this.daemonResponse,
      limitDirtyPages: async () => void (this.dirtyLimits += 1),
      hasAddress: () => true,
      readProc: async (name) => (name === "filesystems" ? "nodev\tceph\n" : this.mountinfo),
      diskSpace: async () => ({ totalBytes: 100 * 2 ** 30, freeBytes: 90 * 2 ** 30 }),
    },
  };

  constructor() {
    for (const path of [this.layout.keys, this.roots.run, this.#invocations])
      mkdirSync(path, { recursive: true });
  }

  stopUnit(unit: string): void {
    this.#running.delete(unit);
    rmSync(`${this.#invocations}/invocation:${unit}`, { force: true });
  }

  /** A unit for which `onRun` returns "exits" stops as soon as it has started. */
  #systemctl(args: readonly string[]): string {
    const line = ["systemctl", ...args].join(" ");
    const unit = args.at(-1)!;
    this.ran.push(line);
    const outcome = this.onRun(line);
    if (args[0] === "stop") this.stopUnit(unit);
    if (args[0] === "start" && outcome !== "exits" && !this.#running.has(unit)) {
      this.#running.add(unit);
      symlinkSync(String(this.ran.length), `${this.#invocations}/invocation:${unit}`);
    }
    return `ActiveState=${this.#running.has(unit) ? "active" : "inactive"}`;
  }

  /** Runs a pass every 20 seconds of the test's clock. */
  async runPasses(component: { reconcile(): Promise<unknown> }, count: number): Promise<void> {
    for (let pass = 0; pass < count; pass++) {
      await component.reconcile();
      this.now += 20_000;
    }
  }

  count(pattern: RegExp): number {
    return this.ran.filter((line) => pattern.test(line)).length;
  }

  [Symbol.dispose](): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}

export async function failureOf(promise: Promise<unknown>): Promise<string> {
  return promise.then(
    () => "no failure",
    (error: Error) => error.message,
  );
}
