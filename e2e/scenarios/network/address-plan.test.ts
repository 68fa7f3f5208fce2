import { expect } from "chai";
import { findingKinds, waitForFinding } from "../../support/doctor.ts";
import { labNodes, type LabNode } from "../../support/machines.ts";
import { waitForLeases } from "../../support/network/leases.ts";
import { eventually, MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";

/** Inside 10.86.0.0/16, the mesh network of the default plan. */
const SUBNET = "10.86.5.0/24";
/**
 * Longer than two nodes take to discover each other over link-local addresses, and well within the initial members' wait for a
 * lease. In seconds.
 */
const LEASE_DELAY_S = 6;

const cluster = scenario({
  nodes: 2,
  up: ["--lan-subnet", SUBNET, "--lease-delay", String(LEASE_DELAY_S)],
  minutes: 5,
  diskGib: 3,
  group: "cluster",
});

describe("a LAN inside the default address plan, whose leases arrive late", function () {
  this.timeout(5 * MINUTE_MS);

  const { lab } = cluster;
  let nodes: readonly LabNode[] = [];
  let leases: readonly string[] = [];

  before("two nodes boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    nodes = await labNodes(lab);
    leases = await waitForLeases(await lab.machines());
  });

  after(tearDownLab);

  it("the cluster picks another plan", () => {
    expect(nodes).to.have.length(2);
    for (const lease of leases) expect(lease).to.match(/^10\.86\.5\./);
    for (const { meshAddress } of nodes) expect(meshAddress).to.match(/^(?!10\.86\.)\d+\./);
  });

  it("doctor reports a network that overlaps the plan, for as long as the node is on it", async () => {
    const { machine, meshAddress } = nodes[0] ?? expect.fail("no node");
    const expectNoFinding = async () =>
      expect(await findingKinds(machine.name)).to.not.include("address-plan-overlap");
    await expectNoFinding();
    // A part of the mesh network in which no node has its address.
    const prefix = `${meshAddress.split(".", 2).join(".")}.200`;
    await machine.run(["ip", "address", "add", `${prefix}.7/24`, "dev", "eth0"]);
    try {
      expect((await waitForFinding(machine.name, "address-plan-overlap", MINUTE_MS)).what).to.include(prefix);
    } finally {
      await machine.run(["ip", "address", "delete", `${prefix}.7/24`, "dev", "eth0"]);
    }
    await eventually("the finding clears", expectNoFinding);
  });
});
