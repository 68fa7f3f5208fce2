import { NAMESPACE, placeholderName } from "@cluster-os/api";
import type { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { kubectl } from "../../support/cluster-os.ts";
import { labNodes, type LabNode } from "../../support/machines.ts";
import { allReady } from "../../support/nodes.ts";
import { createPod, largeShareMib, loansOn, podPhase, waitForPod } from "../../support/pool.ts";
import { eventually, MINUTE_MS, timed } from "../../support/scenario.ts";
import { isFailoverReady } from "../../support/slurm-state.ts";
import { jobState, slurmCluster, submit } from "../../support/slurm.ts";
import { uniqueName } from "../../support/users.ts";

const MARKER = "/root/rival-ran";

/** A pod has most of the controller's node, and a job of the same size waits. No fault may let that job run. */
export function faults(lab: Lab): void {
  let node: LabNode;
  let rival: string;
  const sh = (script: string) => node.machine.run(["sh", "-c", script]);
  const controller = async () => (await slurmCluster()).status?.activeController?.node;
  /** SLURM delays a requeued job by two minutes. */
  const makeRivalEligible = () => sh(`scontrol update JobId=${rival} StartTime=now`);

  async function expectNewLoanAfter(fault: () => Promise<unknown>): Promise<void> {
    await eventually("the job is eligible", makeRivalEligible);
    const before = await loansOn(node, "%i %T");
    await fault();
    await expectLoan(before);
  }

  async function expectLoan(lost: string): Promise<void> {
    const isRestored = async () =>
      expect(await loansOn(node, "%i %T"))
        .to.match(/^\d+ SUSPENDED$/)
        .and.not.equal(lost);
    await eventually("a job holds the loan", isRestored, 8 * MINUTE_MS);
    await timed("the job still waits", async () => (await jobState(node.machine, rival)) === "PENDING");
    expect(await sh(`test -e ${MARKER} || echo no`), "the job has not run").to.equal("no\n");
  }

  before(async () => {
    await timed("SLURM is ready for a failover", isFailoverReady);
    const name = await controller();
    node = (await labNodes(lab)).find((one) => one.name === name) ?? expect.fail("no controller");
    const memoryMib = await largeShareMib(node);
    await sh(`rm -f ${MARKER}`);
    await createPod("holder", node, memoryMib);
    await waitForPod("holder");
    await eventually("one loan", async () => expect(await loansOn(node, "%T")).to.equal("SUSPENDED"));
    const jobName = uniqueName("rival");
    rival = await submit(
      node.machine,
      `--nodelist=${node.name}`,
      `--job-name=${jobName}`,
      `--mem=${memoryMib}M`,
      `--wrap=touch ${MARKER}; sync ${MARKER}`,
    );
    // A failover loses a job that slurmctld has not saved yet.
    await eventually("the job is saved", () =>
      sh(`grep --quiet ${jobName} /var/lib/slurm/slurmctld/job_state`),
    );
  });

  after(() => kubectl("delete", "pod", "holder", "--ignore-not-found"));

  it("the operator restarts, and the placeholder is deleted meanwhile", () =>
    expectNewLoanAfter(async () => {
      const remove = ["delete", "pod", `--namespace=${NAMESPACE}`, "--wait=false"];
      expect(await kubectl(...remove, "--selector=app.kubernetes.io/name=slurm-operator")).to.include(
        "deleted",
      );
      await kubectl(...remove, placeholderName(node.name));
    }));

  it("the loan's job is cancelled while no node can reach the API", async () => {
    const table = "table ip pool_test";
    const everywhere = async (script: string) =>
      Promise.all((await lab.machines()).map((machine) => machine.run(["sh", "-c", script])));
    await everywhere(
      `nft 'add ${table}; add chain ip pool_test out { type filter hook output priority 0; }; add rule ip pool_test out tcp dport { 6443, 7443 } reject with tcp reset'`,
    );
    try {
      await expectNewLoanAfter(() => sh(`scancel --name=pod-loan@${node.name}`));
    } finally {
      await everywhere(`nft delete ${table}`);
    }
    expect(await podPhase("holder")).to.equal("Running");
  });

  it("the node loses power, the controller fails over, and the node returns", async () => {
    await timed("SLURM is ready for a failover", isFailoverReady);
    expect(await controller()).to.equal(node.name);
    await eventually("the job is eligible", makeRivalEligible);
    await node.machine.kill();
    await timed("another controller", async () => ((await controller()) ?? node.name) !== node.name);
    await node.machine.start();
    const runSmallJob = () => sh(`srun --immediate=20 --nodelist=${node.name} --mem=100M true`);
    await eventually("the node runs jobs again", runSmallJob, 8 * MINUTE_MS);
    await timed("all Ready", () => allReady(3));
    await waitForPod("holder");
    // slurmctld may keep a suspended job through the node's reboot.
    await expectLoan("");
  });

  it("the job runs once the pod is gone", async () => {
    await eventually("the job is eligible", makeRivalEligible);
    await kubectl("delete", "pod", "holder");
    await timed("the job has run", async () => (await jobState(node.machine, rival)) === "COMPLETED");
    await sh(`rm ${MARKER}`);
  });
}
