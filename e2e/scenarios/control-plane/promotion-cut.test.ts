import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { waitUntilHealthy, haveVotersWithout, rolesOf, statusOf } from "../../support/health.ts";

const KEYS = "/etc/kubernetes/pki/etcd";
const MANIFESTS = "/etc/kubernetes/manifests";
const ACTION_RECORD = "/var/lib/cluster-os/kubernetes/act.json";
/** Queries the status of the local etcd. "isLearner" is present only while it is not a voter. */
const ETCD = [
  `curl --silent --fail --cacert ${KEYS}/ca.crt --cert ${KEYS}/healthcheck-client.crt`,
  `--key ${KEYS}/healthcheck-client.key --data '{}' https://127.0.0.1:2379/v3/maintenance/status`,
].join(" ");

/** The steps of a promotion in order, each with a shell condition that detects it. */
const STEPS = [
  ["an incomplete record", `grep --quiet '"act":"promote".*"isComplete":false' ${ACTION_RECORD}`],
  ["the server's keys", `test -e ${KEYS}/ca.crt`],
  ["manifests", `test -e ${MANIFESTS}/kube-scheduler.yaml`],
  ["etcd's data", "test -e /var/lib/etcd/member"],
  ["etcd's manifest", `test -e ${MANIFESTS}/etcd.yaml`],
  ["a vote", `${ETCD} | grep --invert-match isLearner | grep --quiet leader`],
  ["a complete record", `grep --quiet '"act":"promote".*"isComplete":true' ${ACTION_RECORD}`],
] as const;

const cluster = scenario({
  nodes: 4,
  up: ["--failed-server-grace", "20s"],
  minutes: 10,
  diskGib: 4,
  group: "long",
});

describe("a worker replaces a failed server, and its bootstrap is killed at every step of the promotion", function () {
  this.timeout(4 * MINUTE_MS);

  const { lab } = cluster;
  let failed: Machine;

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    await waitUntilHealthy(lab);
  });

  after(tearDownLab);

  it("the worker still becomes a server and a voter", async function () {
    this.timeout(12 * MINUTE_MS);
    const { servers, workers } = await rolesOf(lab);
    const [victim, observer] = servers as [Machine, Machine];
    const [worker] = workers as [Machine];
    failed = victim;
    const { name } = await statusOf(failed);
    const killing = killAtEach(worker);
    await failed.kill();
    await killing;
    await timed("three voters without the failed server", () => haveVotersWithout(observer, name));
    expect((await statusOf(worker)).role).to.equal("server");
  });

  it("the failed server returns as a worker", async () => {
    await failed.start();
    await waitUntilHealthy(lab);
    expect((await statusOf(failed)).role).to.equal("worker");
  });
});

/** Kills bootstrap and its child processes once at each step. After each restart, it gets one step further. */
async function killAtEach(machine: Machine): Promise<void> {
  for (const [step, condition] of STEPS) {
    // First wait until the previous attempt's leftovers are removed.
    const cleared = `while ${condition}; do sleep 0.1; done`;
    const reached = `until ${condition}; do sleep 0.02; done`;
    const script = `exec 2>/dev/null; ${cleared}; ${reached}; systemctl kill --signal=KILL cluster-os-bootstrap`;
    await timed(`killed with ${step}`, async () => {
      await machine.run(["timeout", "240", "sh", "-c", script]);
      return true;
    });
  }
}
