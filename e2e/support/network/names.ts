/** Name resolution on hosts and in pods. */
import { LAN, type Machine } from "@cluster-os/lab";
import { expect } from "chai";
import type { LabNode } from "../machines.ts";
import { eventually } from "../scenario.ts";
import { mustProbe } from "./probe.ts";

/** Returns the addresses that a host's resolver finds for a name, or none if the name is unknown. */
export async function resolveOn(machine: Machine, name: string): Promise<readonly string[]> {
  const { stdout } = await machine.exec(["getent", "hosts", name]);
  return [...new Set(stdout.match(/^\S+/gm))];
}

/** Fails unless every node's name, the host's own included, resolves to that node's mesh address only. */
export async function expectNodeNamesOn(host: LabNode, nodes: readonly LabNode[]): Promise<void> {
  for (const { name, meshAddress } of nodes)
    expect(await resolveOn(host.machine, name), `${name} on ${host.machine.name}`).to.deep.equal([
      meshAddress,
    ]);
  const own = await host.machine.run(["hostname", "--ip-address"]);
  expect(own.trim(), `hostname --ip-address on ${host.machine.name}`).to.equal(host.meshAddress);
}

export async function expectNodeNamesOnHosts(nodes: readonly LabNode[]): Promise<void> {
  await eventually("node names on hosts", () =>
    Promise.all(nodes.map((host) => expectNodeNamesOn(host, nodes))),
  );
}

/** Looks up every node's name from a pod on the node `from`. */
export async function expectNodeNamesInPods(from: LabNode, nodes: readonly LabNode[]): Promise<void> {
  // One at a time: a retry must not start new pods while those of the last attempt are still starting.
  for (const { name, meshAddress } of nodes)
    await eventually(`${name} in a pod`, async () => {
      expect(await mustProbe(from.name, ["dns", name])).to.equal(meshAddress);
    });
}

/** A pod on the node resolves the name that only the LAN's name server knows, within a minute. */
export async function expectOutsideNameInPods(from: LabNode): Promise<void> {
  await eventually("the outside name in a pod", async () => {
    expect(await mustProbe(from.name, ["dns", LAN.outsideName])).to.equal(LAN.router);
  });
}
