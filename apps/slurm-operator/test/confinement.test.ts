import { CONFINEMENT_DRAIN, renderConfig } from "@cluster-os/slurm";
import { expect } from "chai";
import { planConfinement, withSwitchDrains, type ConfinementObserved } from "../src/plan/confinement.ts";
import { nodeInfo } from "./fixtures.ts";

const OFF = renderConfig("default", {}, []);
const ON = renderConfig("default", { jobConfinement: "Enabled" }, []);
const OLD_NODE = { name: "n-a", labels: {}, cpus: 2, memoryMib: 4096, gpus: [] };

/** An upgraded cluster of one drained node, whose administrator has opted in. */
function plan(
  change: Partial<ConfinementObserved>,
  { running = 0, available = 0, drained = true, configHash = OFF.hash } = {},
) {
  const controller = {
    epoch: 1,
    running: true,
    jobs: { running, pending: 5 },
    nodes: { total: 1, available, down: 0, drained: 1 - available },
    drains: [{ node: "n-a", drained, reason: CONFINEMENT_DRAIN }],
  };
  return planConfinement({
    desired: "Enabled",
    published: OFF,
    status: { jobConfinement: { mode: "Disabled" } },
    nodeInfos: [nodeInfo("n-a", { configHash, controller })],
    nodes: [{ ...OLD_NODE, topology: { sockets: 1, cores: 2 } }],
    holder: "n-a",
    ...change,
  });
}

describe("the switch of job confinement", () => {
  it("is on in a new cluster", () => {
    expect(plan({ desired: undefined, published: undefined, status: undefined })).to.include({
      render: "Enabled",
      drainsAll: false,
    });
  });

  it("stays off in an upgraded cluster, even without its ConfigMap", () => {
    for (const published of [OFF, undefined])
      expect(plan({ desired: undefined, published, status: { config: { hash: OFF.hash } } })).to.include({
        render: "Disabled",
        drainsAll: false,
      });
  });

  it("waits for older nodes without draining any", () => {
    const { render, status, drainsAll } = plan({ nodes: [OLD_NODE] });
    expect([render, status.waitingFor, drainsAll]).to.deep.equal(["Disabled", "the upgrade of n-a", false]);
  });

  it("waits while a job runs or could start, or the controller does not report", () => {
    const plans = [
      plan({}, { running: 1 }),
      plan({}, { available: 1 }),
      plan({}, { drained: false }),
      plan({ holder: undefined }),
      plan({ nodeInfos: [nodeInfo("n-a")] }),
    ];
    for (const one of plans) expect(one).to.include({ render: "Disabled", drainsAll: true });
  });

  it("then changes the configuration, and keeps the drains until slurmctld has loaded it", () => {
    for (const published of [OFF, ON])
      expect(plan({ published })).to.include({ render: "Enabled", drainsAll: true });
    expect(plan({ published: ON }, { configHash: ON.hash })).to.deep.equal({
      render: "Enabled",
      status: { mode: "Enabled" },
      drainsAll: false,
    });
  });

  it("keeps a node's other drain reason", () => {
    const cordoned = { node: "n-a", reason: "cluster-os: cordoned in Kubernetes" };
    const { drains } = withSwitchDrains(plan({}), [cordoned], [nodeInfo("n-a"), nodeInfo("n-b")]);
    expect(drains).to.deep.equal([cordoned, { node: "n-b", reason: CONFINEMENT_DRAIN }]);
  });
});
