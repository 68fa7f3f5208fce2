import type { ClusterConfigurationSpec } from "@cluster-os/api";
import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { clusterNodes, etcdVoters, isReady, meshAddressOf, nodeNameOf } from "../../support/nodes.ts";
import { MINUTE_MS, timed } from "../../support/scenario.ts";

/**
 * Adds a fourth machine with the same config file as the other three, plus a zone. The file admits any host that has the join
 * key.
 */
export function describeLaterMachine(lab: Lab): void {
  let machine: Machine;
  let name = "";

  it("waits for approval while the ClusterConfiguration requires it, regardless of the servers' config files", async () => {
    await setAdmissionMode("Approve");
    const file = await must(["shell", "m1", "--", "cat", "/etc/cluster-os/cluster-os.yaml"]);
    machine = await lab.add(`${file}zone: room-2\n`);
    await timed("it waits", async () => {
      name = await nodeNameOf(machine.number).catch(() => "");
      return name.startsWith("n-") && (await must(["pending"])).includes(name);
    });
    expect(await clusterNodes().then((nodes) => nodes.filter(isReady))).to.have.length(3);
  });

  it("is admitted once the join key suffices again, and becomes a worker", async () => {
    await setAdmissionMode("Open");
    const find = async () => (await clusterNodes()).find(({ metadata }) => metadata.name === name);
    await timed("Ready", async () => isReady(await find()), 3 * MINUTE_MS);
    const node = (await find()) ?? expect.fail("it is gone");
    expect(node.status?.index).to.equal(4);
    expect(node.status?.roles).to.deep.equal(["worker"]);
    expect(meshAddressOf(node)).to.equal("10.86.0.4");
    expect(await etcdVoters(1)).to.have.length(3);
  });

  it("has its zone as a label of its Node", async () => {
    const inZone = ["get", "nodes", "--selector=topology.kubernetes.io/zone=room-2", "--output=name"];
    await timed("the label", async () => (await must(["kubectl", ...inZone])) === `node/${name}\n`);
  });

  it("does not change the control plane, as the ClusterConfiguration reports", async () => {
    const show = ["kubectl", "get", "clusterconfiguration", "--output=wide"];
    const settled = /^cluster +Open +3 +3 +True .*the control plane needs no changes/m;
    await timed("settled", async () => settled.test(await must(show)));
  });
}

async function setAdmissionMode(mode: ClusterConfigurationSpec["admission"]["mode"]): Promise<void> {
  const patch = JSON.stringify({ spec: { admission: { mode } } });
  await must(["kubectl", "patch", "clusterconfiguration", "cluster", "--type=merge", `--patch=${patch}`]);
}
