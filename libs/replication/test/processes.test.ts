import { expect } from "chai";
import { fork, type ChildProcess } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { waitFor } from "@cluster-os/std/drivers";
import { Authority, freePort } from "./support/authority.ts";
import type { Command, ReplicaProcessOptions, Report } from "./support/replica-process.ts";
import { scriptOf } from "./support/slurm-writer.ts";

const IDS = ["a", "b", "c"];

/** A replica in a child process. */
class ReplicaProcess {
  readonly directory: string;
  readonly reports: Report[] = [];
  readonly #process: ChildProcess;
  readonly #exited: Promise<void>;

  constructor(options: ReplicaProcessOptions) {
    this.directory = options.directory;
    this.#process = fork(join(import.meta.dirname, "support/replica-process.ts"), [JSON.stringify(options)], {
      execArgv: ["--conditions=@cluster-os/source", "--disable-warning=ExperimentalWarning"],
    });
    this.#process.on("message", (report: Report) => void this.reports.push(report));
    this.#exited = new Promise((resolve) => this.#process.once("exit", () => resolve()));
  }

  send(command: Command): void {
    this.#process.send(command);
  }

  reported(kind: Report["kind"], times = 1): Promise<boolean> {
    return waitFor(() => this.reports.filter((report) => report.kind === kind).length >= times, {
      what: `"${kind}" of a replica`,
      timeoutMs: 100_000,
    });
  }

  async kill(): Promise<void> {
    this.#process.kill("SIGKILL");
    await this.#exited;
  }
}

describe("three processes over TLS", () => {
  it("lose no acknowledged job when the leader gets SIGKILL during a burst", async () => {
    const root = await mkdtemp(join(tmpdir(), "cluster-os-replicas-"));
    using authority = new Authority();
    const hosts = IDS.map((id, at) => [id, `127.0.0.${21 + at}`] as const);
    const addresses = Object.fromEntries(
      await Promise.all(hosts.map(async ([id, host]) => [id, { host, port: await freePort(host) }] as const)),
    );
    const replicas = IDS.map(
      (self) =>
        new ReplicaProcess({
          self,
          directory: join(root, self),
          addresses,
          credentials: authority.issue(`agent:${self}`),
        }),
    );
    const [a, b] = replicas as [ReplicaProcess, ReplicaProcess, ReplicaProcess];
    try {
      await Promise.all(replicas.map((replica) => replica.reported("listening")));
      a.send({ kind: "lead", epoch: 1, mayFound: true });
      await a.reported("leading");
      a.send({ kind: "burst", from: 1 });
      await a.reported("kept", 3);
      await a.kill();
      const replicated = Math.max(...a.reports.map((report) => (report.kind === "kept" ? report.job : 0)));
      b.send({ kind: "lead", epoch: 2, mayFound: false });
      await b.reported("leading");
      const state = join(b.directory, "state");
      const jobs = JSON.parse(await readFile(join(state, "job_state"), "utf8")) as readonly number[];
      expect(jobs.length, "jobs in job_state").to.be.least(replicated);
      for (const job of jobs) {
        const script = await readFile(join(state, `hash.${job % 10}/job.${job}/script`), "utf8");
        expect(script, `job ${job}`).to.equal(scriptOf(job));
      }
    } finally {
      await Promise.all(replicas.map((replica) => replica.kill()));
      await rm(root, { recursive: true });
    }
  }).timeout(180_000);
});
