/** What the remaining nodes of a cluster know of a revoked one. */
import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { must } from "./cluster-os.ts";
import { waitForValue, timed } from "./scenario.ts";

const MUNGE_KEY = "/etc/munge/munge.key";

interface Member {
  readonly name: string;
  readonly status: string;
}

interface KeyStatus {
  readonly number: number;
  readonly stage: string;
  readonly members: readonly { readonly name: string; readonly isNewest: boolean }[];
}

/** Whether any of these machines counts the node as a gossip member. */
export async function isMember(machines: readonly Machine[], name: string): Promise<boolean> {
  const views = await Promise.all(machines.map(membersOf));
  return views.some((members) => members.some((one) => one.name === name && one.status !== "removed"));
}

/** Whether any of these machines has a WireGuard peer with this public key. */
export async function isPeer(machines: readonly Machine[], key: string): Promise<boolean> {
  const peers = await Promise.all(machines.map((machine) => machine.run(["wg", "show", "cos0", "peers"])));
  return peers.some((list) => list.includes(key));
}

/** Waits until every member uses a gossip key that is newer than the first, and which the revoked node does not have. */
export async function expectNewGossipKey(revoked: string): Promise<void> {
  await timed("a new gossip key", async () => {
    const { number, stage, members } = await keyStatus();
    return number > 1 && stage === "active" && members.length > 0 && members.every((one) => one.isNewest);
  });
  expect(
    (await waitForValue("the gossip keyring", keyStatus)).members.map(({ name }) => name),
  ).to.not.include(revoked);
}

/** Waits until the remaining machines share a munge key that the revoked one does not have. */
export async function expectNewMungeKey(remaining: readonly Machine[], revoked: Machine): Promise<void> {
  const keyOf = async (machine: Machine) => (await machine.exec(["sha256sum", MUNGE_KEY])).stdout.trim();
  const old = await keyOf(revoked);
  await timed("a new munge key", async () => {
    const keys = new Set(await Promise.all(remaining.map(keyOf)));
    return keys.size === 1 && !keys.has("") && !keys.has(old);
  });
  expect(await keyOf(revoked)).to.equal(old);
}

async function membersOf(machine: Machine): Promise<readonly Member[]> {
  const { exitCode, stdout } = await machine.exec(["cluster-os", "members", "-o", "json"]);
  return exitCode === 0 ? (JSON.parse(stdout) as Member[]) : [];
}

async function keyStatus(): Promise<KeyStatus> {
  return JSON.parse(await must(["key", "status", "-o", "json"])) as KeyStatus;
}
