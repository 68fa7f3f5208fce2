import type { ClusterNodeStatus, NodeStatus, SlurmNodeStatus } from "@cluster-os/api";
import { silentLogger, Timeouts } from "@cluster-os/std";
import type { ClockObserved } from "@cluster-os/time";
import { expect } from "chai";
import { KubeError } from "@cluster-os/kube";
import type { AgentKube } from "../src/kube.ts";
import { Reporter } from "../src/report/reporter.ts";
import type { RoleReport } from "../src/report/status.ts";
import { CAPABILITIES, nodeStatus, NOW_MS, VERSIONS, CLOCK } from "./fixtures.ts";

/** A fake API that counts requests. */
class InMemoryKube implements Pick<AgentKube, "readNode" | "applyStatus"> {
  status: ClusterNodeStatus | undefined;
  generation = 1;
  reads = 0;
  writes = 0;
  isDown = false;

  async readNode() {
    this.reads += 1;
    return this.#response();
  }

  async applyStatus(status: ClusterNodeStatus) {
    this.#requireUp();
    this.writes += 1;
    this.status = status;
    return this.#response();
  }

  #response() {
    this.#requireUp();
    return { generation: this.generation, status: this.status };
  }

  #requireUp(): void {
    if (this.isDown) throw new KubeError("the API is down", {});
  }
}

describe("reporter", () => {
  const signal = new AbortController().signal;
  let kube: InMemoryKube;
  let now: number;
  let node: NodeStatus | undefined;
  let slurm: SlurmNodeStatus | undefined;
  let others: RoleReport[];
  let chrony: ClockObserved;
  let reporter: Reporter;

  beforeEach(() => {
    kube = new InMemoryKube();
    now = 0;
    node = nodeStatus();
    slurm = undefined;
    others = [];
    chrony = CLOCK;
    reporter = start();
  });

  /** Creates a reporter, as node-agent does at its start. */
  function start(overrides = {}): Reporter {
    return new Reporter({
      host: {
        capabilities: async () => CAPABILITIES,
        versions: async () => VERSIONS,
        isKubeletHealthy: async () => true,
        clock: async () => chrony,
        ...overrides,
      },
      bootstrapStatus: async () => {
        if (!node) throw new Error("bootstrap is not running");
        return node;
      },
      roles: () => [{ name: "slurm", status: slurm && { slurm }, conditions: undefined }, ...others],
      pollMs: 5000,
      rereadMs: 30_000,
      timeouts: Timeouts.DEFAULT,
      clock: { now: () => now, wallTime: () => NOW_MS },
      logger: silentLogger,
    });
  }

  async function runPasses(count: number): Promise<void> {
    for (let pass = 0; pass < count; pass += 1) {
      await reporter.reconcile(kube, signal);
      now += 5000;
    }
  }

  it("leaves the CPU topology out until the CRD declares it", async () => {
    const capabilities = { ...CAPABILITIES, cpuTopology: { sockets: 1, cores: 8 } };
    const older = {
      readNode: () => kube.readNode(),
      applyStatus: async (status: ClusterNodeStatus) => {
        if (!status.capabilities?.cpuTopology) return kube.applyStatus(status);
        throw new KubeError(".status.capabilities.cpuTopology: field not declared in schema", {
          status: 500,
        });
      },
    };
    reporter = start({ capabilities: async () => capabilities });
    await reporter.reconcile(older, signal);
    expect(kube.status?.capabilities).to.deep.equal(CAPABILITIES);
    now += 60_000;
    await reporter.reconcile(kube, signal);
    expect(kube.status?.capabilities).to.deep.equal(capabilities);
  });

  it("leaves only the architecture out until the CRD declares it", async () => {
    const released = { ...CAPABILITIES, cpuTopology: { sockets: 1, cores: 8 } };
    const capabilities = { ...released, architecture: "amd64" } as const;
    const older = {
      readNode: () => kube.readNode(),
      applyStatus: async (status: ClusterNodeStatus) => {
        if (!status.capabilities?.architecture) return kube.applyStatus(status);
        throw new KubeError(".status.capabilities.architecture: field not declared in schema", {
          status: 500,
        });
      },
    };
    reporter = start({ capabilities: async () => capabilities });
    await reporter.reconcile(older, signal);
    expect(kube.status?.capabilities).to.deep.equal(released);
    now += 60_000;
    await reporter.reconcile(kube, signal);
    expect(kube.status?.capabilities).to.deep.equal(capabilities);
  });

  it("leaves the time zone out until the CRD declares it", async () => {
    node = { ...nodeStatus(), timeZone: "Asia/Kolkata" };
    const older = {
      readNode: () => kube.readNode(),
      applyStatus: async (status: ClusterNodeStatus) => {
        if (!status.timeZone) return kube.applyStatus(status);
        throw new KubeError(".status.timeZone: field not declared in schema", { status: 500 });
      },
    };
    await reporter.reconcile(older, signal);
    expect(kube.status).to.include.keys("nodeID").and.not.include.keys("timeZone");
    now += 60_000;
    await reporter.reconcile(kube, signal);
    expect(kube.status?.timeZone).to.equal("Asia/Kolkata");
  });

  it("leaves only the temporary disk out until the CRD declares it", async () => {
    const released = {
      ...CAPABILITIES,
      cpuTopology: { sockets: 1, cores: 8 },
      architecture: "amd64",
    } as const;
    const older = {
      readNode: () => kube.readNode(),
      applyStatus: async (status: ClusterNodeStatus) => {
        if (status.capabilities?.tmpDiskMib === undefined) return kube.applyStatus(status);
        throw new KubeError(".status.capabilities.tmpDiskMib: field not declared in schema", { status: 500 });
      },
    };
    reporter = start({ capabilities: async () => ({ ...released, tmpDiskMib: 1024 }) });
    await reporter.reconcile(older, signal);
    expect(kube.status?.capabilities).to.deep.equal(released);
  });

  it("leaves only the newer fields of storage out until the CRD declares them", async () => {
    const released = { mount: { state: "Mounted" }, cluster: { health: "HEALTH_ERR" } };
    const storage = { ...released, disks: [], cluster: { ...released.cluster, damaged: true } };
    others = [{ name: "storage", status: { storage }, conditions: [] } as unknown as RoleReport];
    const older = {
      readNode: () => kube.readNode(),
      applyStatus: async (status: ClusterNodeStatus) => {
        if (!status.storage?.disks && !status.storage?.cluster?.damaged) return kube.applyStatus(status);
        throw new KubeError(".status.storage.disks: field not declared in schema", { status: 500 });
      },
    };
    await reporter.reconcile(older, signal);
    expect(kube.status?.storage).to.deep.equal(released);
    now += 60_000;
    await reporter.reconcile(kube, signal);
    expect(kube.status?.storage).to.deep.equal(storage);
  });

  it("still reports the mounted environments to a CRD that lacks buildsSources", async () => {
    const environments = { images: [], buildsSources: true };
    others = [{ name: "environments", status: { environments }, conditions: [] }];
    const older = {
      readNode: () => kube.readNode(),
      applyStatus: async (status: ClusterNodeStatus) => {
        if (!status.environments?.buildsSources) return kube.applyStatus(status);
        throw new KubeError(".status.environments.buildsSources: field not declared", { status: 500 });
      },
    };
    await reporter.reconcile(older, signal);
    expect(kube.status?.environments).to.deep.equal({ images: [] });
    now += 60_000;
    await reporter.reconcile(kube, signal);
    expect(kube.status?.environments).to.deep.equal(environments);
  });

  it("shows the condition Ready in the pass after it is set", async () => {
    const shown: unknown[] = [];
    reporter = start({ showReady: async (ready?: { status: string }) => shown.push(ready?.status) });
    await runPasses(1);
    const lastTransitionTime = new Date(NOW_MS).toISOString();
    const ready = {
      type: "Ready",
      status: "True",
      reason: "NodeReady",
      message: "",
      lastTransitionTime,
    } as const;
    await runPasses(1);
    kube.status = { ...kube.status, conditions: [...(kube.status?.conditions ?? []), ready] };
    await runPasses(1);
    expect(shown).to.deep.equal([undefined, undefined, "True"]);
  });

  it("writes once, and reads twice a minute", async () => {
    await runPasses(24);
    expect({ writes: kube.writes, reads: kube.reads }).to.deep.equal({ writes: 1, reads: 4 });
  });

  for (const { what, tracking } of [
    { what: "does not respond", tracking: undefined },
    { what: "has no source", tracking: { source: undefined, isOwnClock: false, stratum: 0, offsetMs: 0 } },
  ]) {
    it(`reports a chrony that ${what} in two queries, but not one that restarts`, async () => {
      // Seven passes include one query.
      await runPasses(7);
      chrony = { ...CLOCK, tracking };
      await runPasses(7);
      chrony = CLOCK;
      await runPasses(7);
      expect(kube.writes).to.equal(1);
      chrony = { ...CLOCK, tracking };
      await runPasses(14);
      expect(kube.writes).to.equal(2);
    });
  }

  it("does not query bootstrap or the kubelet in a pass between two polls", async () => {
    let polls = 0;
    reporter = start({ isKubeletHealthy: async () => ++polls > 0 });
    await reporter.reconcile(kube, signal);
    now += 1000;
    slurm = { slurmd: { state: "Running" } };
    expect(await reporter.reconcile(kube, signal)).to.equal(4000);
    expect([polls, kube.status?.slurm]).to.deep.equal([1, slurm]);
  });

  it("keeps the reported SLURM status until the role has observed the node", async () => {
    slurm = { slurmd: { state: "Running" } };
    await runPasses(1);
    slurm = undefined;
    reporter = start();
    await runPasses(8);
    expect(kube.writes).to.equal(1);
    expect(kube.status?.slurm).to.deep.equal({ slurmd: { state: "Running" } });
  });

  describe("with the storage role", () => {
    const osd = { uuid: "u", state: "Running", bytes: 1, device: "file" } as const;
    const mounted = { type: "StorageMounted", status: "True", reason: "Mounted", message: "" } as const;
    const storage = { mount: { state: "Mounted" }, osd } as const;
    const types = () => kube.status?.conditions?.map(({ type }) => type);

    beforeEach(async () => {
      others = [{ name: "storage", status: { storage }, conditions: [mounted] }];
      await runPasses(1);
    });

    it("reports its status and condition, and the role storage last", () => {
      expect(kube.status).to.deep.include({ storage, rolesText: "control-plane,worker,storage" });
      expect(types()).to.include("StorageMounted");
    });

    it("keeps them while the role has not observed the node", async () => {
      others = [{ name: "storage", status: undefined, conditions: undefined }];
      await runPasses(2);
      expect(kube.writes).to.equal(1);
    });

    for (const [when, roles] of [
      ["the role leaves them out", [{ name: "storage", status: {}, conditions: [] }]],
      ["the package is removed", []],
    ] as const) {
      it(`removes them when ${when}`, async () => {
        others = [...roles];
        await runPasses(1);
        expect(kube.status).to.not.have.property("storage");
        expect(kube.status?.roles).to.not.include("storage");
        expect(types()).to.not.include("StorageMounted");
      });
    }
  });

  it("restores a field that was removed, and follows the spec", async () => {
    await runPasses(1);
    kube.status = undefined;
    kube.generation = 2;
    await runPasses(8);
    expect(kube.writes).to.equal(2);
    expect(kube.status).to.include({ observedGeneration: 2 });
  });

  it("fails while the API is down, and reads the ClusterNode again afterwards", async () => {
    await runPasses(1);
    node = nodeStatus({ label: "rack4" });
    kube.isDown = true;
    expect(await reporter.reconcile(kube, signal).catch((error: unknown) => error)).to.be.instanceOf(
      KubeError,
    );
    kube.isDown = false;
    const { reads } = kube;
    await runPasses(1);
    expect(kube.reads).to.equal(reads + 1);
    expect(kube.status?.label).to.equal("rack4");
  });

  it("keeps the mesh status while bootstrap has none yet, but not forever", async () => {
    await runPasses(1);
    const { mesh: _, ...starting } = nodeStatus();
    node = starting;
    await runPasses(5);
    expect(kube.writes).to.equal(1);
    await runPasses(3);
    expect(kube.status?.conditions?.[0]).to.include({ type: "MeshConnected", status: "Unknown" });
  });

  const { mesh = expect.fail("no mesh"), ...meshless } = nodeStatus();
  for (const [what, without, reason] of [
    [
      "is lost",
      { ...meshless, problems: [{ kind: "mesh-down", message: "it is not there" }] },
      "MeshUnknown",
    ],
    ["has no peers any more", { ...meshless, mesh: { ...mesh, peers: [] } }, "NoPeers"],
  ] satisfies [string, NodeStatus, string][])
    it(`reports a mesh that ${what} at the second poll in a row, and ignores a restart of WireGuard`, async () => {
      for (node of [nodeStatus(), without, nodeStatus(), without]) await runPasses(1);
      expect(kube.writes).to.equal(1);
      await runPasses(1);
      expect(kube.status?.conditions?.[0]).to.include({ type: "MeshConnected", reason });
    });

  it("ignores a restart of bootstrap, and reports a long outage", async () => {
    await runPasses(1);
    node = undefined;
    await runPasses(5);
    expect(kube.writes).to.equal(1);
    await runPasses(3);
    expect(kube.status?.conditions?.[0]).to.include({ type: "MeshConnected", status: "Unknown" });
    node = nodeStatus();
    await runPasses(1);
    expect(kube.status?.conditions?.[0]).to.include({ status: "True" });
  });

  it("reports nothing before bootstrap has responded", async () => {
    node = undefined;
    expect(await reporter.reconcile(kube, signal).catch((error: unknown) => error)).to.be.instanceOf(Error);
    expect(kube.writes).to.equal(0);
  });
});
