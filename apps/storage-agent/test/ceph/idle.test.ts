import { mkdirSync, promises, readFileSync, statSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { mock } from "node:test";
import { setImmediate } from "node:timers/promises";
import { StorageNodeStatus } from "@cluster-os/api";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { systemRng } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { runAgent } from "../../src/agent.ts";
import { writeOsdRecord } from "../../src/ceph/osd-store.ts";
import { FSID, KEY, TestNode, UUID } from "./node.ts";

const STEP_MS = 250;
const RECORDED = new URL("../../../../libs/storage/test/ceph/golden/three-nodes.json", import.meta.url);
const KEYRING = `[client]\n\tkey = ${KEY}\n`;

/** The whole agent on n1, which runs every daemon of a healthy cluster of three nodes. Its timers are simulated. */
class RunningNode extends TestNode implements AsyncDisposable {
  monitorState = "leader";
  readonly #stopping = new AbortController();
  #running: Promise<void> | undefined;
  #transfers = 0;

  async start(timeouts = Timeouts.DEFAULT): Promise<void> {
    const recorded = readFileSync(RECORDED, "utf8");
    const { fsid } = (JSON.parse(recorded) as { status: { fsid: string } }).status;
    const responses = JSON.parse(recorded.replaceAll(fsid, FSID)) as Record<string, unknown>;
    this.responses = { ...responses, "auth get-or-create": KEYRING };
    const monitors = [1, 2, 3].map((n) => ({ name: `n${n}`, address: `127.0.0.1${n}` }));
    this.desire({ monitors });
    mkdirSync(this.layout.data("mon"));
    writeFileSync(`${this.layout.data("mon")}/keyring`, KEYRING);
    const map = { fsid: FSID, created: "", epoch: 1 };
    await writeOsdRecord(this.layout, { phase: "Ready", uuid: UUID, id: 0, bytes: 2 ** 32, map });
    this.onRun = (line) => {
      const path = /^mount -t ceph \S+ (\S+)/.exec(line)?.[1];
      if (path !== undefined) this.mountinfo += `2 1 0:2 / ${path} rw - ceph x rw\n`;
      if (line.startsWith("umount"))
        this.mountinfo = this.mountinfo.replace(`${line.split(" ").at(-1)} `, "gone ");
    };
    const queryDaemon = async (_socket: string, prefix: string) =>
      prefix === "status"
        ? { state: "active" }
        : { state: this.monitorState, rank: 0, monmap: responses["mon dump"] };
    const component = () => ({ triggers: [], reconcile: async () => 60_000, status: () => undefined });
    mock.timers.enable({ apis: ["setTimeout", "setInterval"] });
    mock.method(performance, "now", () => this.now);
    this.#countTransfers();
    this.#running = runAgent(
      {
        roots: this.roots,
        mountPoint: `${this.directory}/mount`,
        limitBytes: undefined,
        host: { ...this.node.host, queryDaemon },
        queryTimeouts: async () => timeouts,
        openHome: component,
        openDirectories: component,
        clock: this.node.clock,
        rng: systemRng,
        logger: silentLogger,
      },
      this.#stopping.signal,
    );
    await this.pass(60_000);
  }

  /** Node does not list reads and writes of whole files among its active resources. */
  #countTransfers(): void {
    for (const name of ["readFile", "writeFile"] as const) {
      const real = promises[name] as (...args: unknown[]) => Promise<unknown>;
      mock.method(promises, name, (...args: unknown[]) => {
        this.#transfers++;
        return real(...args).finally(() => this.#transfers--);
      });
    }
    syncBuiltinESMExports();
  }

  desire(change: Partial<TestNode["spec"]>): void {
    this.spec = { ...this.spec, ...change };
    writeFileSync(`${this.roots.state}/desired.json`, JSON.stringify(this.spec));
  }

  report(): StorageNodeStatus {
    return StorageNodeStatus.parse(JSON.parse(readFileSync(`${this.roots.run}/report.json`, "utf8")));
  }

  /** Advances the time in steps. File operations are real, and finish between the steps. */
  async pass(ms: number): Promise<void> {
    for (const end = this.now + ms; this.now < end;) {
      for (let quietTicks = 0; quietTicks < 3;) {
        await setImmediate();
        const isBusy = process.getActiveResourcesInfo().some((type) => /^FSReq|CloseReq/.test(type));
        quietTicks = isBusy || this.#transfers > 0 ? 0 : quietTicks + 1;
      }
      this.now += STEP_MS;
      mock.timers.tick(STEP_MS);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort();
    await this.pass(1_000);
    await this.#running;
    mock.reset();
    syncBuiltinESMExports();
    this[Symbol.dispose]();
  }
}

describe("a running agent", function () {
  this.timeout(120_000);

  it("starts no process, opens no connection and sets few timers when idle", async () => {
    await using node = new RunningNode();
    await node.start();
    expect(node.report()).to.nested.include({
      monitor: "InQuorum",
      "mount.state": "Mounted",
      "osd.state": "Up",
    });
    expect(node.report().message).to.equal(undefined);
    expect(node.report().cluster?.quorum).to.have.length(3);
    node.ran.length = node.probed.length = 0;
    const { opened } = node.connections;
    const timers = mock.method(globalThis, "setTimeout");
    await node.pass(120_000);
    timers.mock.restore();
    expect(node.ran).to.deep.equal([]);
    expect(node.connections.opened).to.equal(opened);
    // A pass sets one timer, and a probe another.
    expect(timers.mock.callCount() / 2, "timers a minute").to.be.within(50, 110);
    expect(node.probed.filter((call) => call === `stat ${node.directory}/mount`).length).to.be.at.least(22);
  });

  it("queries Ceph less often on a slow node, but often enough for the safety checks", async () => {
    await using node = new RunningNode();
    await node.start(new Timeouts(10));
    const observations = new Set<string | undefined>();
    for (let step = 0; step < 12; step++) {
      await node.pass(10_000);
      observations.add(node.report().cluster?.observedAt);
    }
    expect(observations.size).to.be.within(4, 6);
  });

  it("rewrites an unchanged report well before node-agent considers it stale", async () => {
    await using node = new RunningNode();
    node.monitorState = "peon";
    await node.start();
    const writtenAt = () => statSync(`${node.roots.run}/report.json`, { bigint: true });
    const before = writtenAt();
    await node.pass(16_000);
    expect(writtenAt()).not.to.deep.equal(before);
  });

  it("reacts within two seconds to a stopped daemon, a lost mount and a new desired state", async () => {
    await using node = new RunningNode();
    await node.start();
    const { id } = node.report().mount;
    node.ran.length = 0;
    node.stopUnit("cluster-os-ceph-mds.service");
    node.mountinfo = "";
    node.mounts.notify();
    await node.pass(2_000);
    expect(node.count(/systemctl start .*ceph-mds/)).to.equal(1);
    expect(node.report().mount.state).to.equal("Mounted");
    expect(node.report().mount.id).not.to.equal(id);

    node.desire({ disabled: true });
    await node.pass(2_000);
    expect(node.report().mount.message).to.equal("shared storage is disabled");
    expect(node.connections.closed).to.equal(node.connections.opened);
    expect(node.count(/systemctl stop .*ceph-(mon|osd)/)).to.equal(0);
    await node.pass(45_000);
    expect(node.count(/systemctl stop .*ceph-(mon|osd)/)).to.equal(2);
  });

  it("follows the leadership, and reconnects after an error", async () => {
    await using node = new RunningNode();
    node.monitorState = "peon";
    await node.start();
    expect(node.report().cluster).to.equal(undefined);
    node.monitorState = "leader";
    await node.pass(7_000);
    expect(node.report().cluster).not.to.equal(undefined);
    expect(node.mountinfo).to.include("admin/root");

    const { responses } = node;
    node.responses = undefined;
    await node.pass(12_000);
    expect(node.report().message).to.include("leader: no quorum");
    node.responses = responses;
    await node.pass(12_000);
    expect(node.report().message).to.equal(undefined);

    node.monitorState = "peon";
    await node.pass(7_000);
    expect(node.report().cluster).to.equal(undefined);
    expect(node.connections.closed).to.equal(node.connections.opened);
    await node.pass(30_000);
    expect(node.mountinfo).not.to.include("admin/root");
  });
});
