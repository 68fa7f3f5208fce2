/** Each of three servers is drained and rebooted while jobs run. */
import { NAMESPACE, ROLES_OBJECT } from "@cluster-os/api";
import type { LabNode } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { etcdVoters } from "../../support/nodes.ts";
import { MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { withController } from "../../support/slurm.ts";
import { ServerCluster } from "./servers.ts";

const cluster = scenario(
  { nodes: 3, features: "all", capabilities: ["own-kernel"], minutes: 45, diskGib: 16, ...SLOW_NODES },
  ServerCluster,
);

interface GatedJob {
  readonly id: string;
  /** Lets the job end. */
  readonly release: () => Promise<unknown>;
}

/** The gate is on the node's own disk, so the job does not depend on /home while another node is off. */
async function startJob(node: LabNode): Promise<GatedJob> {
  const gate = "/run/maintenance-gate";
  await node.machine.run(["touch", gate]);
  const id = await cluster.submit(node, `while [ -e ${gate} ]; do sleep 2; done`, "--chdir=/");
  await cluster.awaitState(id, "RUNNING");
  await cluster.awaitGated(node);
  return { id, release: () => node.machine.run(["rm", "--force", gate]) };
}

async function expectThreeVoters({ machine }: LabNode): Promise<void> {
  expect(await etcdVoters(machine.number)).to.have.members(cluster.nodes.map(({ name }) => name));
}

/** It changes whenever autopilot promotes or demotes a node. */
function rolesEpoch(): Promise<string> {
  return cluster.kubectl(
    "get",
    "configmap",
    ROLES_OBJECT,
    `--namespace=${NAMESPACE}`,
    "--output=jsonpath={.data.epoch}",
  );
}

/** Starts `drain`, and returns once it waits for the job. `finished` resolves to its output. */
async function startDrain({ name }: LabNode, job: GatedJob): Promise<{ readonly finished: Promise<string> }> {
  const { promise: waits, resolve } = Promise.withResolvers<undefined>();
  const onLine = (line: string): void => {
    console.log(`        ${line}`);
    if (line.includes(`waiting for job ${job.id} (${cluster.user})`)) resolve(undefined);
  };
  const finished = cluster.must(["drain", name], { onLine });
  expect(await Promise.race([waits, finished]), "the output of a drain that did not wait").to.equal(
    undefined,
  );
  return { finished };
}

describe("maintenance of three servers", function () {
  this.timeout(30 * MINUTE_MS);
  before(() => cluster.form());
  after(tearDownLab);

  for (const number of [3, 2, 1])
    it(`a drain and reboot of node ${number} kills no job and keeps three etcd members`, async () => {
      const [drained, second, third] = cluster.three(cluster.nodes[number - 1]);
      const epoch = await rolesEpoch();
      try {
        const own = await startJob(drained);
        const other = await startJob(second);
        const { finished } = await startDrain(drained, own);

        const refused = await cluster.clusterOs(["drain", third.name, "--yes"]);
        expect(refused.stderr).to.include(`${drained.name} is drained already`);
        expect(refused.exitCode).to.equal(1);
        expect(await cluster.jobField(own.id, "State")).to.equal("RUNNING");

        await own.release();
        await cluster.awaitState(own.id, "COMPLETED");
        expect(await finished)
          .to.include("it stays an etcd member")
          .and.include(`${drained.name} can be powered off;`);
        await drained.machine.stop();
        await expectThreeVoters(second);
        await drained.machine.start();
        await cluster.must(["uncordon", drained.name]);
        await cluster.recover();

        expect(await cluster.jobField(other.id, "State")).to.equal("RUNNING");
        await other.release();
        await cluster.awaitState(other.id, "COMPLETED");
        await expectThreeVoters(drained);
        expect(await rolesEpoch()).to.equal(epoch);
      } finally {
        await cluster.startAll();
        // This also ends a drain that still waits.
        await cluster.must(["uncordon", drained.name]);
        await withController(() => second.machine.run(["scancel", `--user=${cluster.user}`]));
      }
    });
});
