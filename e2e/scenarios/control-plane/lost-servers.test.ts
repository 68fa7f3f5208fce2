import { NAMESPACE, ROLES_OBJECT } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { kubectlOn } from "../../support/local-kubectl.ts";
import { thaw } from "../../support/programs.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import {
  autopilotLeader,
  waitUntilHealthy,
  etcdLeader,
  haveVotersWithout,
  rolesOf,
  statusOf,
} from "../../support/health.ts";

/** How long before its decision the leader is frozen. Another server takes over eight seconds later at the earliest. */
const BEFORE_DECISION_MS = 15_000;

/** The leader must be frozen at least this long before its decision, or it would make the decision itself. */
const LAST_CHANCE_MS = 5_000;

/**
 * Freezes bootstrap, if possible while autopilot probes the failed server's etcd, between reading the roles and deciding. Another
 * loop probes it too, so of two pending connections one is autopilot's. They may never overlap, so $1 limits the wait, in
 * seconds.
 */
const FREEZE = `set -eu
pid=$(systemctl show --property=MainPID --value cluster-os-bootstrap)
timeout "$1" sh -c '
  until [ "$(ss --no-header --tcp --numeric state syn-sent dport = :2379 | wc -l)" -ge 2 ]; do sleep 0.02; done
' || [ $? = 124 ]
kill -STOP "$pid"
echo "$pid"
`;

const cluster = scenario({
  nodes: 5,
  up: ["--failed-server-grace", "30s"],
  minutes: 10,
  diskGib: 5,
  group: "long",
});

describe("two of three servers fail permanently, one after the other, and two workers replace them", function () {
  this.timeout(6 * MINUTE_MS);

  const { lab } = cluster;
  const failed: Machine[] = [];

  before("five machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    await waitUntilHealthy(lab);
  });

  after(tearDownLab);

  it("the autopilot leader freezes before it replaces the first: another leader decides, and the stale one changes nothing", async () => {
    const leader = await autopilotLeader(lab);
    const { servers } = await rolesOf(lab);
    const [victim, observer] = servers.filter(({ number }) => number !== leader.number) as [Machine, Machine];
    const { name } = await statusOf(victim);
    const before = await decisions(observer);
    const since = (await leader.run(["date", "+%s.%N"])).trim();
    failed.push(victim);
    await victim.kill();
    await timed("the replacement is almost due", async () => (await waitMs(leader)) < BEFORE_DECISION_MS);
    const dueAt = performance.now() + (await waitMs(leader));
    const seconds = Math.max(0.1, (dueAt - LAST_CHANCE_MS - performance.now()) / 1000);
    const pid = (await leader.run(["sh", "-c", FREEZE, "freeze", seconds.toFixed(1)])).trim();
    try {
      await timed("another leader has decided", async () => (await decisions(observer)) > before);
      // Wait until the frozen leader's decision would have been due too.
      await delay(Math.max(0, dueAt + 1_000 - performance.now()));
    } finally {
      await thaw(leader, [pid]);
    }
    await timed("the frozen leader has stepped down", async () => {
      const { autopilot } = (await statusOf(leader)).controlPlane;
      return autopilot?.isLeader === false;
    });
    await timed("three voters without it", () => haveVotersWithout(observer, name));
    const log = await leader.run([
      ...["journalctl", "--unit=cluster-os-bootstrap", `--since=@${since}`, "--output=cat", "--quiet"],
    ]);
    // The outcome depends on the exact moment of the freeze.
    console.log(
      `        (its change was ${log.includes("autopilot's change was rejected") ? "rejected" : "not attempted"})`,
    );
    expect(await decisions(observer)).to.equal(before + 1);
  });

  it("then etcd's leader fails: the remaining nodes have three voters again", async () => {
    const victim = await etcdLeader(lab);
    const { name } = await statusOf(victim);
    const observer = (await rolesOf(lab)).servers.find(({ number }) => number !== victim.number);
    failed.push(victim);
    await victim.kill();
    await timed("three voters without it", () => haveVotersWithout(observer, name), 3 * MINUTE_MS);
  });

  it("both return, as workers", async () => {
    for (const machine of failed) await machine.start();
    await waitUntilHealthy(lab);
    const { workers } = await rolesOf(lab);
    expect(workers.map((one) => one.name)).to.have.members(failed.map((one) => one.name));
  });
});

/** Returns how long autopilot still waits before its next role change, in milliseconds. */
async function waitMs(leader: Machine): Promise<number> {
  return (await statusOf(leader)).controlPlane.autopilot?.waitMs ?? Infinity;
}

/** Returns the roles epoch from the API, which counts the role changes. */
async function decisions(server: Machine): Promise<number> {
  const epoch = await kubectlOn(server, [
    ...["get", "configmap", ROLES_OBJECT, `--namespace=${NAMESPACE}`, "--output=jsonpath={.data.epoch}"],
  ]);
  if (epoch === undefined) throw new Error("cannot read the roles from the API");
  return Number(epoch);
}
