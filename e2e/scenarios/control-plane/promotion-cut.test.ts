import { Lab, type Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { LAB } from "../../support/cluster-os.ts";
import { bootAnew, endLab, MINUTE_MS, timed } from "../../support/scenario.ts";
import { becomeWell, haveVotersWithout, rolesOf, statusOf } from "../../support/well.ts";

const KEYS = "/etc/kubernetes/pki/etcd";
const MANIFESTS = "/etc/kubernetes/manifests";
const ACT = "/var/lib/cluster-os/kubernetes/act.json";
/** What this machine's etcd says of itself; "isLearner" is there only while it has no vote. */
const ETCD = [
  `curl --silent --fail --cacert ${KEYS}/ca.crt --cert ${KEYS}/healthcheck-client.crt`,
  `--key ${KEYS}/healthcheck-client.key --data '{}' https://127.0.0.1:2379/v3/maintenance/status`,
].join(" ");

/** What a promotion leaves on its machine, in its order: a shell's condition for each. */
const POINTS = [
  ["begun, by its record", `grep --quiet '"act":"promote".*"isComplete":false' ${ACT}`],
  ["keys of a server", `test -e ${KEYS}/ca.crt`],
  ["manifests", `test -e ${MANIFESTS}/kube-scheduler.yaml`],
  ["data of etcd", "test -e /var/lib/etcd/member"],
  ["etcd as a pod", `test -e ${MANIFESTS}/etcd.yaml`],
  ["a vote", `${ETCD} | grep --invert-match isLearner | grep --quiet leader`],
  ["through, by its record", `grep --quiet '"act":"promote".*"isComplete":true' ${ACT}`],
] as const;

describe("a worker takes a lost server's place, and its bootstrap is killed at every point of it", function () {
  this.timeout(4 * MINUTE_MS);

  const lab = new Lab({ name: LAB });
  let lost: Machine;

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await bootAnew(4, "--failed-server-grace", "20s");
    await becomeWell(lab);
  });

  after(endLab);

  it("it is a server in the end, and has a vote", async function () {
    this.timeout(12 * MINUTE_MS);
    const { servers, workers } = await rolesOf(lab);
    const [gone, witness] = servers as [Machine, Machine];
    const [worker] = workers as [Machine];
    lost = gone;
    const { name } = await statusOf(lost);
    const killing = killAtEach(worker);
    await lost.kill();
    await killing;
    await timed("three voters without the lost one", () => haveVotersWithout(witness, name));
    expect((await statusOf(worker)).role).to.equal("server");
  });

  it("the lost one returns as a worker", async () => {
    await lost.start();
    await becomeWell(lab);
    expect((await statusOf(lost)).role).to.equal("worker");
  });
});

/** Kills the machine's bootstrap, and with it what it runs, once at each point: it begins again, and gets as far as the next. */
async function killAtEach(machine: Machine): Promise<void> {
  for (const [point, condition] of POINTS) {
    // What the last try left of it goes first.
    const cleared = `while ${condition}; do sleep 0.1; done`;
    const reached = `until ${condition}; do sleep 0.02; done`;
    const script = `exec 2>/dev/null; ${cleared}; ${reached}; systemctl kill --signal=KILL cluster-os-bootstrap`;
    await timed(`killed with ${point}`, async () => {
      await machine.run(["timeout", "240", "sh", "-c", script]);
      return true;
    });
  }
}
