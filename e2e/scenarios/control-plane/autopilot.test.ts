import { findCondition, type AutopilotStatus } from "@cluster-os/api";
import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, kubectlJson, must } from "../../support/cluster-os.ts";
import { machinesByRole, machineOf, type MachinesByRole } from "../../support/machines.ts";
import { allReady, clusterNodes, etcdVoters, nodeNameOf } from "../../support/nodes.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { isReplicated, isStartSaved } from "../../support/slurm-state.ts";
import { jobState, nodeStates, onMachine, slurmCluster, submit } from "../../support/slurm.ts";
import { statusOf } from "../../support/health.ts";

/** The grace period before a failed server is replaced, in seconds. */
const GRACE_S = 20;
/** The time that the replacement may take after the grace period, in seconds. */
const REPLACEMENT_S = 30;

const cluster = scenario({
  nodes: 4,
  up: ["--failed-server-grace", `${GRACE_S}s`],
  minutes: 8,
  diskGib: 4,
  group: "lab",
});

describe("a permanently failed server", function () {
  this.timeout(5 * MINUTE_MS);

  const { lab } = cluster;
  let machines: MachinesByRole;
  let failed: Machine;
  let failedName = "";
  let survivor: Machine;

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    machines = await machinesByRole(lab);
    failedName = (await plan()).servers[0] ?? expect.fail("autopilot lists no server");
    failed = await machineOf(lab, failedName);
    survivor =
      machines.servers.find(({ number }) => number !== failed.number) ?? expect.fail("one server only");
  });

  after(tearDownLab);

  it("is replaced by the worker without disturbing its workloads, and etcd has three voters again", async () => {
    const workerName = await nodeNameOf(machines.worker.number);
    await must(["kubectl", "run", "goes-on", ...pod(workerName)]);
    await timed("a pod on the worker", async () => (await state("goes-on")).isReady);
    const before = await state("goes-on");
    const job = await startJob(lab, survivor, workerName);
    await failed.kill();
    await timed(
      "three voters again",
      async () => {
        const voters = await etcdVoters(survivor.number).catch((): readonly string[] => []);
        return voters.length === 3 && voters.includes(workerName) && !voters.includes(failedName);
      },
      (GRACE_S + REPLACEMENT_S) * 1000,
    );
    await timed("the new server's API is ready", async () => (await isApiReadyOn(machines.worker)) === true);
    expect(await state("goes-on")).to.deep.equal(before);
    // SLURM's controller may have run on the failed server too.
    await timed("the job is still running", async () => (await jobState(survivor, job)) === "RUNNING");
    expect(await onMachine(survivor.number, "scontrol", "show", "job", job)).to.include(" Restarts=0 ");
    await onMachine(survivor.number, "scancel", job);
  });

  it("is removed from Kubernetes, and its failure is reported in events and the audit log", async () => {
    await timed("no Node", async () => !(await nodes()).includes(failedName));
    const { items } = await kubectlJson<{ items: { reason: string; regarding?: { name: string } }[] }>(
      ...["get", "events.events.k8s.io", "--namespace=default"],
    );
    expect(items.map(({ reason }) => reason)).to.include.members(["ServerLost", "ServerChosen"]);
    expect(await plan()).to.include({ epoch: 1, action: "nothing" });
    await timed("the audit log entry", async () =>
      (await must(["audit"])).includes(`replace ${failedName} by `),
    );
  });

  it("rejoins the same cluster as a worker, and archives its server state", async () => {
    const { clusterId } = await statusOf(survivor);
    await failed.start();
    await timed("a worker", async () => {
      const { exitCode, stdout } = await failed.exec(["cluster-os", "status", "-o", "json"]);
      const status =
        exitCode === 0 ? (JSON.parse(stdout) as { nodes: { name: string; roles: string[] }[] }) : undefined;
      return status?.nodes.find(({ name }) => name === failedName)?.roles.includes("worker") ?? false;
    });
    expect((await statusOf(failed)).clusterId).to.equal(clusterId);
    await timed("its Node exists", async () => (await nodes()).includes(failedName));
    await timed("all are Ready", () => allReady(4));
    expect(await etcdVoters(survivor.number))
      .to.have.length(3)
      .and.not.include(failedName);
    // Its kubelet runs as a worker's before the last control-plane pod has stopped. The data is archived only after that.
    await timed("its server state is archived", async () => {
      const { exitCode, stdout } = await failed.exec(["ls", "/var/lib/cluster-os/set-aside"]);
      return exitCode === 0 && stdout.trim() !== "";
    });
  });

  it("autopilot can be paused and resumed, and reports the reason", async () => {
    await must(["pause", "disks are being moved"]);
    await timed("paused", async () => (await plan()).pause === "disks are being moved");
    await must(["resume"]);
    await timed("resumed", async () => (await plan()).pause === undefined);
  });

  it("is revoked as a worker, and the root keys that it had as a server are reported as exposed", async () => {
    await must(["revoke", failedName]);
    await timed("the servers report RootKeysExposed", async () => {
      const conditions = (await clusterNodes()).map(({ status }) =>
        findCondition(status?.conditions, "RootKeysExposed"),
      );
      return conditions.filter((condition) => condition?.message.includes(failedName)).length === 3;
    });
  });
});

/** Starts a job on a node, and waits until its start is replicated, so that the next slurmctld knows that it runs. */
async function startJob(lab: Lab, user: Machine, node: string): Promise<string> {
  await timed("SLURM's nodes", async () => (await nodeStates(user.number))?.["idle"] === 4);
  const job = await submit(user, `--nodelist=${node}`, "--wrap=sleep 900");
  await timed("a job on the worker", async () => (await jobState(user, job)) === "RUNNING");
  const controller = await machineOf(lab, (await slurmCluster()).status?.activeController?.node ?? "");
  await timed("its start is saved", () => isStartSaved(controller, job));
  await timed("its start is replicated", async () => {
    const others = (await lab.machines()).filter(({ number }) => number !== controller.number);
    const replicated = await Promise.all(others.map((machine) => isReplicated(controller, machine)));
    return replicated.filter(Boolean).length === 2;
  });
  return job;
}

async function plan(): Promise<AutopilotStatus> {
  return JSON.parse(await must(["plan", "-o", "json"])) as AutopilotStatus;
}

async function nodes(): Promise<readonly string[]> {
  const { items } = await kubectlJson<{ items: { metadata: { name: string } }[] }>("get", "nodes");
  return items.map(({ metadata }) => metadata.name);
}

/** Options for a pod on this node that uses the image that every node has. */
function pod(node: string): readonly string[] {
  const spec = { nodeName: node, tolerations: [{ operator: "Exists" }], terminationGracePeriodSeconds: 0 };
  return [
    "--image=registry.local/pause:3.10.1",
    "--image-pull-policy=Never",
    `--overrides=${JSON.stringify({ spec })}`,
  ];
}

interface PodState {
  readonly isReady: boolean;
  readonly restarts: number;
  readonly startedAt: string | undefined;
}

async function state(name: string): Promise<PodState> {
  const { exitCode, stdout } = await clusterOs(["kubectl", "get", "pod", name, "--output=json"]);
  if (exitCode !== 0) return { isReady: false, restarts: 0, startedAt: undefined };
  const { status } = JSON.parse(stdout) as {
    status: {
      containerStatuses?: {
        ready: boolean;
        restartCount: number;
        state: { running?: { startedAt: string } };
      }[];
    };
  };
  const [container] = status.containerStatuses ?? [];
  return {
    isReady: container?.ready ?? false,
    restarts: container?.restartCount ?? 0,
    startedAt: container?.state.running?.startedAt,
  };
}

async function isApiReadyOn(machine: Machine): Promise<boolean> {
  const { exitCode } = await machine.exec([
    ...["kubectl", "--kubeconfig=/etc/kubernetes/admin.conf", "--request-timeout=5s", "get", "--raw=/readyz"],
  ]);
  return exitCode === 0;
}
