import type { ClusterNodeStatus, Condition } from "@cluster-os/api";
import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import * as fc from "fast-check";
import { kubernetesCondition, meshCondition, slurmCondition } from "../src/report/conditions.ts";
import { changedFields, isReported } from "../src/report/difference.ts";
import { meshReach, meshReport } from "../src/report/mesh.ts";
import { planStatus, type ReportObserved } from "../src/report/status.ts";
import { CAPABILITIES, CLOCK, nodeStatus, NOW_MS, peer, VERSIONS } from "./fixtures.ts";

const MINUTE = 60_000;
const fresh = { lastHandshakeMs: NOW_MS - 100_000 };
const old = { lastHandshakeMs: NOW_MS - 4 * MINUTE };

describe("mesh report", () => {
  it("has no changing values for connected peers", () => {
    const mesh = {
      interface: "cos0",
      network: "10.86.0.0/16",
      implementation: "kernel" as const,
      peers: [peer("n-b", fresh), peer("n-a", fresh)],
    };
    const report = meshReport(mesh, NOW_MS);
    expect(report).to.include({
      interface: "cos0",
      implementation: "kernel",
      peerCount: 2,
    });
    expect(report.peers).to.deep.equal([
      { node: "n-a", address: "10.86.0.2", connected: true },
      { node: "n-b", address: "10.86.0.2", connected: true },
    ]);
    const later = mesh.peers.map((one) => ({ ...one, lastHandshakeMs: NOW_MS, rxBytes: 99 }));
    expect(meshReport({ ...mesh, peers: later }, NOW_MS + MINUTE)).to.deep.equal(report);
  });

  it("shows the fixed time of an unreachable peer's last handshake", () => {
    const mesh = {
      interface: "cos0",
      network: "10.86.0.0/16",
      implementation: "kernel" as const,
      peers: [peer("n-a", { lastHandshakeMs: NOW_MS - 4 * MINUTE + 7 }), peer("n-b")],
    };
    const report = meshReport(mesh, NOW_MS);
    expect(report.peers).to.deep.equal([
      { node: "n-a", address: "10.86.0.2", connected: false, lastHandshakeTime: "2025-12-31T23:56:00Z" },
      { node: "n-b", address: "10.86.0.2", connected: false },
    ]);
    expect(meshReport(mesh, NOW_MS + 60 * MINUTE)).to.deep.equal(report);
  });

  it("counts all peers of a large mesh, and lists the unreachable ones first", () => {
    const peers = Array.from({ length: 999 }, (_, index) =>
      peer(`n-${String(index).padStart(4, "0")}`, index >= 997 ? old : fresh),
    );
    const report = meshReport(
      { interface: "cos0", network: "10.86.0.0/16", implementation: "kernel" as const, peers },
      NOW_MS,
    );
    expect(report.peerCount).to.equal(999);
    expect(report.peers).to.have.length(64);
    expect(report.peers?.slice(0, 3).map(({ node }) => node)).to.deep.equal(["n-0997", "n-0998", "n-0000"]);
    const turned = meshReport(
      { interface: "cos0", network: "10.86.0.0/16", implementation: "kernel", peers: peers.reverse() },
      NOW_MS,
    );
    expect(turned).to.deep.equal(report);
  });

  it("counts only live peers for connectivity", () => {
    const peers = [peer("n-a", fresh), peer("n-b", old), peer("n-c", { isAlive: false })];
    expect(
      meshReach(
        { interface: "cos0", network: "10.86.0.0/16", implementation: "kernel" as const, peers },
        NOW_MS,
      ),
    ).to.deep.equal({
      expected: 2,
      unreachable: ["n-b"],
    });
  });
});

describe("MeshConnected", () => {
  const names = (count: number): string[] => Array.from({ length: count }, (_, index) => `n-${index}`);
  const cases: readonly {
    readonly name: string;
    readonly reach: Parameters<typeof meshCondition>[0];
    readonly expected: string;
  }[] = [
    { name: "no interface", reach: undefined, expected: "Unknown MeshUnknown" },
    { name: "alone", reach: { expected: 0, unreachable: [] }, expected: "True NoPeers" },
    { name: "all reachable", reach: { expected: 4, unreachable: [] }, expected: "True AllPeersConnected" },
    {
      name: "one of four unreachable",
      reach: { expected: 4, unreachable: names(1) },
      expected: "True SomePeersSilent",
    },
    {
      name: "half unreachable",
      reach: { expected: 4, unreachable: names(2) },
      expected: "True SomePeersSilent",
    },
    {
      name: "most unreachable",
      reach: { expected: 4, unreachable: names(3) },
      expected: "False MostPeersSilent",
    },
    {
      name: "the only peer unreachable",
      reach: { expected: 1, unreachable: names(1) },
      expected: "False MostPeersSilent",
    },
  ];
  for (const { name, reach, expected } of cases) {
    it(`${name}: ${expected}`, () => {
      const { status, reason } = meshCondition(reach);
      expect(`${status} ${reason}`).to.equal(expected);
    });
  }

  it("names at most five", () => {
    expect(meshCondition({ expected: 9, unreachable: names(7) }).message)
      .to.contain("n-4 and 2 more")
      .and.not.contain("n-5");
  });
});

describe("KubernetesReady", () => {
  const cases: readonly {
    readonly name: string;
    readonly state: Parameters<typeof kubernetesCondition>[0];
    readonly kubelet: Parameters<typeof kubernetesCondition>[1];
    readonly expected: string;
  }[] = [
    {
      name: "healthy",
      state: "ready",
      kubelet: { isHealthy: true, unhealthyForMs: 0 },
      expected: "True KubeletHealthy",
    },
    {
      name: "healthy while bootstrap still reports starting",
      state: "starting",
      kubelet: { isHealthy: true, unhealthyForMs: 0 },
      expected: "True KubeletHealthy",
    },
    {
      name: "restarting",
      state: "ready",
      kubelet: { isHealthy: false, unhealthyForMs: 14_000 },
      expected: "as before",
    },
    {
      name: "down",
      state: "ready",
      kubelet: { isHealthy: false, unhealthyForMs: 16_000 },
      expected: "False KubeletNotHealthy",
    },
    {
      name: "never up",
      state: "joining",
      kubelet: { isHealthy: false, unhealthyForMs: Infinity },
      expected: "False KubernetesStarting",
    },
  ];
  for (const { name, state, kubelet, expected } of cases) {
    it(`${name}: ${expected}`, () => {
      const condition = kubernetesCondition(state, kubelet);
      expect(condition ? `${condition.status} ${condition.reason}` : "as before").to.equal(expected);
    });
  }

  it("gives the kubelet of a slow node longer to restart", () => {
    const statusAfter = (unhealthyForMs: number) =>
      kubernetesCondition("ready", { isHealthy: false, unhealthyForMs }, new Timeouts(10))?.status;
    expect([149_000, 150_000].map(statusAfter)).to.deep.equal([undefined, "False"]);
  });
});

describe("SlurmRegistered", () => {
  const slurmd = { state: "Running" } as const;
  const cases: readonly {
    readonly name: string;
    readonly slurm: Parameters<typeof slurmCondition>[0];
    readonly expected: string;
  }[] = [
    { name: "does not participate in SLURM", slurm: undefined, expected: "as before" },
    { name: "no state from slurmctld", slurm: { slurmd }, expected: "as before" },
    {
      name: "slurmd cannot run",
      slurm: { slurmd: { state: "Stopped", message: "no key yet" } },
      expected: "False SlurmdNotRunning: no key yet",
    },
    {
      name: "running, with a message",
      slurm: { slurmd: { ...slurmd, message: "user ada: no" }, view: { states: ["MIXED"] } },
      expected: "True Registered: the node is registered with slurmctld and accepts jobs",
    },
    {
      name: "marked as down",
      slurm: { slurmd, view: { states: ["DOWN", "DRAIN"], reason: "Not responding" } },
      expected: "False SlurmNodeDown: SLURM reports the node as DOWN+DRAIN: Not responding",
    },
    {
      name: "long controller outage",
      slurm: { slurmd, view: { states: [], reason: "slurmctld has not responded for a minute" } },
      expected: "Unknown NoAnswer: slurmctld has not responded for a minute",
    },
    {
      name: "drained",
      slurm: { slurmd, view: { states: ["IDLE", "DRAIN"], reason: "bad disk" } },
      expected: "True Drained: the node is drained in SLURM: bad disk",
    },
  ];
  for (const { name, slurm, expected } of cases) {
    it(`${name}: ${expected}`, () => {
      const condition = slurmCondition(slurm);
      expect(
        condition ? `${condition.status} ${condition.reason}: ${condition.message}` : "as before",
      ).to.equal(expected);
    });
  }
});

function observed(changes: Partial<ReportObserved> = {}): ReportObserved {
  return {
    capabilities: CAPABILITIES,
    versions: VERSIONS,
    node: nodeStatus(),
    isStale: false,
    kubelet: { isHealthy: true, unhealthyForMs: 0 },
    clock: CLOCK,
    roles: [],
    generation: 1,
    current: undefined,
    ...changes,
  };
}

describe("status", () => {
  it("contains node-agent's fields and none of the control plane's", () => {
    const ready: Condition = {
      type: "Ready",
      status: "True",
      reason: "x",
      message: "",
      lastTransitionTime: "2026-01-01T00:00:00Z",
    };
    const status = planStatus(observed({ current: { conditions: [ready] } }), NOW_MS);
    expect(status.conditions?.map(({ type }) => type)).to.deep.equal([
      "MeshConnected",
      "KubernetesReady",
      "ClockSynchronized",
    ]);
    expect(status.addresses).to.deep.equal([
      { type: "Mesh", address: "10.86.0.1" },
      { type: "Underlay", address: "fe80::1" },
    ]);
    expect(status.versions).to.deep.equal({ clusterOs: "0.1.0", ...VERSIONS });
  });

  it("is stable over time and under any order of the stored lists", async () => {
    const arbitrary = fc.record({
      peers: fc.uniqueArray(
        fc.record({ name: fc.stringMatching(/^n-[a-z]{3}$/), ago: fc.nat(400_000), isAlive: fc.boolean() }),
        {
          selector: ({ name }) => name,
        },
      ),
      roles: fc.uniqueArray(fc.constantFrom("control-plane", "worker", "gpu")),
      isHealthy: fc.boolean(),
      generation: fc.integer({ min: 1, max: 5 }),
      laterMs: fc.nat(1000),
    });
    await fc.assert(
      fc.property(arbitrary, ({ peers, roles, isHealthy, generation, laterMs }) => {
        const mesh = {
          interface: "cos0",
          network: "10.86.0.0/16",
          implementation: "kernel" as const,
          peers: peers.map(({ name, ago, isAlive }) =>
            peer(name, { lastHandshakeMs: NOW_MS - ago, isAlive }),
          ),
        };
        const kubelet = { isHealthy, unhealthyForMs: isHealthy ? 0 : 60_000 };
        const before = observed({ node: nodeStatus({ mesh, roles }), kubelet, generation });
        const first = planStatus(before, NOW_MS);
        const kept: ClusterNodeStatus = {
          ...first,
          roles: [...(first.roles ?? [])].reverse(),
          conditions: [...(first.conditions ?? [])].reverse(),
        };
        // A handshake may expire in between, which is a real change.
        const turned = mesh.peers.some(
          ({ lastHandshakeMs = 0 }) =>
            NOW_MS - lastHandshakeMs < 180_000 && NOW_MS + laterMs - lastHandshakeMs >= 180_000,
        );
        const second = planStatus({ ...before, current: kept }, NOW_MS + laterMs);
        if (!turned) expect(isReported(second, kept)).to.equal(true);
      }),
    );
  });

  const changes: readonly { readonly name: string; readonly change: Partial<ReportObserved> }[] = [
    { name: "a role", change: { node: nodeStatus({ roles: ["worker"] }) } },
    { name: "an address", change: { node: nodeStatus({ underlayAddresses: ["fe80::2"] }) } },
    { name: "a CPU", change: { capabilities: { ...CAPABILITIES, cpu: 15 } } },
    {
      name: "a peer",
      change: {
        node: nodeStatus({
          mesh: { interface: "cos0", network: "10.86.0.0/16", implementation: "kernel" as const, peers: [] },
        }),
      },
    },
    { name: "a version", change: { node: nodeStatus({ version: "0.2.0" }) } },
    { name: "a generation", change: { generation: 2 } },
    {
      name: "a clock",
      change: { clock: { tracking: undefined, canSetClock: true } },
    },
    { name: "a kubelet", change: { kubelet: { isHealthy: false, unhealthyForMs: 60_000 } } },
    { name: "a label", change: { node: nodeStatus({ label: "rack4" }) } },
  ];
  for (const { name, change } of changes) {
    it(`another ${name.split(" ").at(-1)} is reported`, () => {
      const current = planStatus(observed(), NOW_MS);
      expect(isReported(planStatus(observed({ ...change, current }), NOW_MS), current)).to.equal(false);
    });
  }

  it("detects extra fields in the stored status", () => {
    const wanted = planStatus(observed(), NOW_MS);
    expect(isReported(wanted, { ...wanted, label: "old" })).to.equal(false);
    expect(isReported(wanted, undefined)).to.equal(false);
  });

  it("ignores an empty list that the API server keeps, unless it is reported", () => {
    const { mesh, ...others } = planStatus(observed(), NOW_MS);
    const { peers: _, ...rest } = mesh ?? expect.fail("no mesh");
    const wanted = { ...others, mesh: rest };
    const kept = { ...others, mesh: { ...rest, peers: [] } };
    expect(isReported(wanted, kept)).to.equal(true);
    expect(changedFields(wanted, kept)).to.deep.equal([]);
    expect(isReported(kept, wanted)).to.equal(false);
  });

  it("the log names the parts that changed, conditions by their type", () => {
    const before = planStatus(observed({}), NOW_MS);
    const [first, ...others] = before.conditions ?? [];
    const after = { ...before, roles: ["server"], conditions: others };
    expect(changedFields(after, before)).to.have.members(["roles", first?.type]);
    expect(changedFields(before, before)).to.deep.equal([]);
  });

  it("keeps transition times, and the condition of a restarting kubelet", () => {
    const current = planStatus(observed(), NOW_MS);
    const later = planStatus(
      observed({ current, kubelet: { isHealthy: false, unhealthyForMs: 5000 } }),
      NOW_MS + MINUTE,
    );
    expect(later.conditions).to.deep.equal(current.conditions);
    const down = planStatus(
      observed({ current, kubelet: { isHealthy: false, unhealthyForMs: 20_000 } }),
      NOW_MS + MINUTE,
    );
    expect(down.conditions?.[1]).to.include({ status: "False", lastTransitionTime: "2026-01-01T00:01:00Z" });
    expect(down.conditions?.[0]).to.include({ status: "True", lastTransitionTime: "2026-01-01T00:00:00Z" });
  });

  it("reports the mesh as unknown after a long outage of bootstrap", () => {
    const status = planStatus(observed({ isStale: true }), NOW_MS);
    expect(status.conditions?.[0]).to.include({ status: "Unknown", reason: "MeshUnknown" });
  });
});
