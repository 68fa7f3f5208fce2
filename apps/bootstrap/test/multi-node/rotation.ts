/**
 * Rotates the gossip encryption key of a running cluster several times. Reports how soon all members encrypt with the new key,
 * how many messages could not be decrypted, and how often a member was suspected. In a last rotation, one member is suspended
 * until the others no longer consider it healthy, and must catch up when it resumes. Fails if a member is left behind, or if a
 * message was lost because of a missing key.
 *
 * As root: `npx nx run bootstrap:rotation -- 20 10`, for 20 nodes and 10 rotations.
 */
import { waitFor } from "@cluster-os/std/drivers";
import type { NodeProcess } from "./node-process.ts";
import { runScenario, printDuration } from "./scenario.ts";

const [count = "5", rotations = "3"] = process.argv.slice(2);
await runScenario({ count: Number(count), run: rotate });

async function rotate(nodes: readonly NodeProcess[]): Promise<void> {
  const [server] = nodes;
  const suspended = nodes.at(-1);
  if (!server || !suspended || server === suspended) throw new Error("at least two nodes are needed");
  for (const node of nodes) node.stopPolling();
  const before = await sumCounters(nodes);
  const times: number[] = [];
  for (let rotation = 0; rotation < Number(rotations); rotation += 1)
    times.push(await changeKey(server, nodes));
  const after = await sumCounters(nodes);
  printDuration(`${times.length} new keys for ${nodes.length} members, the slowest`, Math.max(...times));
  const lost = after.unknownKey - before.unknownKey;
  const suspected = after.refutations - before.refutations;
  console.log(`messages with an unknown key: ${lost}; refuted suspicions: ${suspected}`);
  if (lost > 0) throw new Error("a key was used before all members had it");

  suspended.freeze();
  const others = nodes.filter((node) => node !== suspended);
  await waitFor(async () => (await healthOf(suspended, server)) !== "healthy", {
    what: "the other members to notice the suspended member",
    timeoutMs: 300_000,
    everyMs: 200,
  });
  printDuration("a rotation without the suspended member", await changeKey(server, others));
  suspended.thaw();
  const startedAt = performance.now();
  await waitFor(() => useNewestKey(nodes), {
    what: "the resumed member to have the key",
    timeoutMs: 300_000,
    everyMs: 500,
  });
  printDuration("the resumed member has the key", performance.now() - startedAt);
}

/** Rotates the key on `server`, and returns the milliseconds until all `nodes` report that they encrypt with it. */
async function changeKey(server: NodeProcess, nodes: readonly NodeProcess[]): Promise<number> {
  const startedAt = performance.now();
  const { number } = await server.api.rotateRingKey();
  await waitFor(() => useNewestKey(nodes, number), {
    what: `all ${nodes.length} members to encrypt with the new key`,
    timeoutMs: 300_000,
    everyMs: 500,
  });
  return performance.now() - startedAt;
}

/** Returns whether the same newest key, number `atLeast` or later, is active on every node, and each sees that on the others. */
async function useNewestKey(nodes: readonly NodeProcess[], atLeast = 1): Promise<boolean> {
  const names = new Set(nodes.map(({ observation }) => observation?.name));
  const reports = await Promise.all(nodes.map(({ api }) => api.ringKeys()));
  const newest = Math.max(atLeast, ...reports.map(({ number }) => number));
  return reports.every(
    ({ number, stage, members }) =>
      number === newest &&
      stage === "active" &&
      members.every(({ name, isNewest, status }) => !names.has(name) || (isNewest && status === "healthy")),
  );
}

async function healthOf(member: NodeProcess, observer: NodeProcess): Promise<string | undefined> {
  const members = await observer.api.members();
  return members.find(({ name }) => name === member.observation?.name)?.status;
}

async function sumCounters(nodes: readonly NodeProcess[]) {
  const statuses = await Promise.all(nodes.map(({ api }) => api.status()));
  const sum = (name: string) =>
    statuses.reduce((total, { counters }) => total + (counters[`membership.${name}`] ?? 0), 0);
  return { unknownKey: sum("unknownKey"), refutations: sum("refutations") };
}
