import { NAMESPACE, ROLES_OBJECT } from "@cluster-os/api";
import { Lab, type Machine } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { LAB } from "../../support/cluster-os.ts";
import { kubectlOn } from "../../support/own-api.ts";
import { thaw } from "../../support/programs.ts";
import { bootAnew, endLab, MINUTE_MS, timed } from "../../support/scenario.ts";
import {
  autopilotLeader,
  becomeWell,
  etcdLeader,
  haveVotersWithout,
  rolesOf,
  statusOf,
} from "../../support/well.ts";

/** How long before its decision the leader is frozen: another one leads eight seconds later at the earliest. */
const BEFORE_DECISION_MS = 15_000;

/** The leader is frozen no later than this before its decision, or it would decide itself. */
const LAST_CHANCE_MS = 5_000;

/**
 * Freezes bootstrap, if possible between autopilot's reading of the roles and its decision, while it probes the lost server's etcd.
 * Another loop probes it too, so of two pending connections one is autopilot's. They may never overlap, so $1 limits the wait, in seconds.
 */
const FREEZE = `set -eu
pid=$(systemctl show --property=MainPID --value cluster-os-bootstrap)
timeout "$1" sh -c '
  until [ "$(ss --no-header --tcp --numeric state syn-sent dport = :2379 | wc -l)" -ge 2 ]; do sleep 0.02; done
' || [ $? = 124 ]
kill -STOP "$pid"
echo "$pid"
`;

describe("two servers of three are lost for good, one after the other, and two workers take their places", function () {
  this.timeout(6 * MINUTE_MS);

  const lab = new Lab({ name: LAB });
  const lost: Machine[] = [];

  before("five machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await bootAnew(5, "--failed-server-grace", "30s");
    await becomeWell(lab);
  });

  after(endLab);

  it("one is lost, and who is to replace it is frozen: another decides, and what the first one does later changes nothing", async () => {
    const leader = await autopilotLeader(lab);
    const { servers } = await rolesOf(lab);
    const [gone, witness] = servers.filter(({ number }) => number !== leader.number) as [Machine, Machine];
    const { name } = await statusOf(gone);
    const before = await decisions(witness);
    const since = (await leader.run(["date", "+%s.%N"])).trim();
    lost.push(gone);
    await gone.kill();
    await timed("it is soon replaced", async () => (await waitMs(leader)) < BEFORE_DECISION_MS);
    const dueAt = performance.now() + (await waitMs(leader));
    const seconds = Math.max(0.1, (dueAt - LAST_CHANCE_MS - performance.now()) / 1000);
    const pid = (await leader.run(["sh", "-c", FREEZE, "freeze", seconds.toFixed(1)])).trim();
    try {
      await timed("another has decided", async () => (await decisions(witness)) > before);
      // The frozen one would have done so too by then.
      await delay(Math.max(0, dueAt + 1_000 - performance.now()));
    } finally {
      await thaw(leader, [pid]);
    }
    await timed("the frozen one leads no more", async () => {
      const { autopilot } = (await statusOf(leader)).controlPlane;
      return autopilot?.isLeader === false;
    });
    await timed("three voters without it", () => haveVotersWithout(witness, name));
    const log = await leader.run([
      ...["journalctl", "--unit=cluster-os-bootstrap", `--since=@${since}`, "--output=cat", "--quiet"],
    ]);
    // It depends on the moment at which it was frozen.
    console.log(
      `        (its act was ${log.includes("autopilot's change was rejected") ? "refused" : "not tried"})`,
    );
    expect(await decisions(witness)).to.equal(before + 1);
  });

  it("then etcd's leader is lost: there are three voters again, on the machines that are left", async () => {
    const gone = await etcdLeader(lab);
    const { name } = await statusOf(gone);
    const witness = (await rolesOf(lab)).servers.find(({ number }) => number !== gone.number);
    lost.push(gone);
    await gone.kill();
    await timed("three voters without it", () => haveVotersWithout(witness, name), 3 * MINUTE_MS);
  });

  it("both return, as workers", async () => {
    for (const machine of lost) await machine.start();
    await becomeWell(lab);
    const { workers } = await rolesOf(lab);
    expect(workers.map((one) => one.name)).to.have.members(lost.map((one) => one.name));
  });
});

/** For how much longer the next decision about roles waits, in milliseconds. */
async function waitMs(leader: Machine): Promise<number> {
  return (await statusOf(leader)).controlPlane.autopilot?.waitMs ?? Infinity;
}

/** How many decisions about roles there are, as etcd has it. */
async function decisions(server: Machine): Promise<number> {
  const epoch = await kubectlOn(server, [
    ...["get", "configmap", ROLES_OBJECT, `--namespace=${NAMESPACE}`, "--output=jsonpath={.data.epoch}"],
  ]);
  if (epoch === undefined) throw new Error("the API does not say who is to serve");
  return Number(epoch);
}
