/** A node whose files are real, in a temporary directory. Its programs, Ceph's answers and its clock are the test's. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import type { StorageNodeSpec } from "@cluster-os/api";
import { silentLogger } from "@cluster-os/std";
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
  /** Ceph's output by command. Undefined: no quorum. */
  answers: Record<string, unknown> | undefined = {};
  daemonAnswer: unknown;
  /** Every program that was run, as a line. */
  readonly ran: string[] = [];
  onRun: (line: string) => string | void = () => {};
  readonly roots = { state: `${this.directory}/state`, run: `${this.directory}/run` };
  readonly layout = cephLayout(this.roots, FSID);

  readonly node: CephNode = {
    desired: () => this.spec,
    roots: this.roots,
    layout: this.layout,
    patience: 1,
    clock: { now: () => this.now, wallTime: () => this.now },
    logger: silentLogger,
    host: {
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
      withCeph: async ({ entity }, use) => {
        const { answers } = this;
        if (answers === undefined) throw new CephConnectError(entity, false);
        return use(async (command) => {
          const output = Buffer.from(JSON.stringify(answers[command.arguments.prefix] ?? ""));
          return { code: 0, output, message: "" };
        });
      },
      askDaemon: async () => this.daemonAnswer,
      hasAddress: () => true,
      readProc: async (name) => (name === "filesystems" ? "nodev\tceph\n" : this.mountinfo),
      diskSpace: async () => ({ totalBytes: 100 * 2 ** 30, freeBytes: 90 * 2 ** 30 }),
    },
  };

  constructor() {
    for (const path of [this.layout.keys, this.roots.run]) mkdirSync(path, { recursive: true });
  }

  /** Runs a round every 20 seconds of the test's clock. */
  async rounds(part: { round(): Promise<unknown> }, count: number): Promise<void> {
    for (let round = 0; round < count; round++) {
      await part.round();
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
