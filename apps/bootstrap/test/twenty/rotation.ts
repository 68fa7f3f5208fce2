/**
 * The ring key is changed among running members, some times in a row: how soon all seal with the new one, whether any message met a
 * member that could not open it, and how often a member was suspected. The last time one member is frozen until all others hold it
 * failed, and catches up when it runs again. Fails if one is left behind, or if a message was lost to the keys.
 *
 * As root. `npx nx run bootstrap:rotation -- 20 10`: how many machines, and how many keys.
 */
import { waitFor } from "@cluster-os/std/drivers";
import type { Machine } from "./machines.ts";
import { playAlone, say } from "./scene.ts";

const [count = "5", rotations = "3"] = process.argv.slice(2);
await playAlone({ count: Number(count), play: rotate });

async function rotate(machines: readonly Machine[]): Promise<void> {
  const [server] = machines;
  const away = machines.at(-1);
  if (!server || !away || server === away) throw new Error("two machines at least");
  for (const machine of machines) machine.stopLooking();
  const before = await counted(machines);
  const times: number[] = [];
  for (let round = 0; round < Number(rotations); round += 1) times.push(await changeKey(server, machines));
  const after = await counted(machines);
  say(`${times.length} new keys for ${machines.length} members, the slowest`, Math.max(...times));
  const lost = after.unknownKey - before.unknownKey;
  const suspected = after.refutations - before.refutations;
  console.log(
    `messages that a member had no key for: ${lost}; members that were suspected and there: ${suspected}`,
  );
  if (lost > 0) throw new Error("a key was sealed with before all had it");

  away.freeze();
  const others = machines.filter((machine) => machine !== away);
  await waitFor(async () => (await healthOf(away, server)) !== "healthy", {
    what: "the others to miss the member that is frozen",
    timeoutMs: 300_000,
    everyMs: 200,
  });
  say("a new key without it", await changeKey(server, others));
  away.thaw();
  const startedAt = performance.now();
  await waitFor(() => sealWithNewest(machines), {
    what: "the member that was away to have the key",
    timeoutMs: 300_000,
    everyMs: 500,
  });
  say("it runs again, and has it", performance.now() - startedAt);
}

/** How long until all of `machines` seal with a key that `server` made, and say so. */
async function changeKey(server: Machine, machines: readonly Machine[]): Promise<number> {
  const startedAt = performance.now();
  const { number } = await server.api.rotateRingKey();
  await waitFor(() => sealWithNewest(machines, number), {
    what: `all ${machines.length} members to seal with the new key`,
    timeoutMs: 300_000,
    everyMs: 500,
  });
  return performance.now() - startedAt;
}

/** Whether each of them holds `atLeast`'s key or a newer one as active, and hears the same of each other one. */
async function sealWithNewest(machines: readonly Machine[], atLeast = 1): Promise<boolean> {
  const names = new Set(machines.map(({ sight }) => sight?.name));
  const reports = await Promise.all(machines.map(({ api }) => api.ringKeys()));
  const newest = Math.max(atLeast, ...reports.map(({ number }) => number));
  return reports.every(
    ({ number, stage, members }) =>
      number === newest &&
      stage === "active" &&
      members.every(({ name, isNewest, status }) => !names.has(name) || (isNewest && status === "healthy")),
  );
}

async function healthOf(member: Machine, observer: Machine): Promise<string | undefined> {
  const members = await observer.api.members();
  return members.find(({ name }) => name === member.sight?.name)?.status;
}

async function counted(machines: readonly Machine[]) {
  const statuses = await Promise.all(machines.map(({ api }) => api.status()));
  const sum = (name: string) =>
    statuses.reduce((total, { counters }) => total + (counters[`membership.${name}`] ?? 0), 0);
  return { unknownKey: sum("unknownKey"), refutations: sum("refutations") };
}
