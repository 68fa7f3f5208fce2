/** The statements of docs/guides/security.md that need a whole cluster. */
import {
  JUPYTERHUB_NAMESPACE,
  NETBOOT_LOCAL_IMAGE,
  NETBOOT_STORE_UNIT,
  STORAGE_MOUNT_POINT,
} from "@cluster-os/api";
import { expect } from "chai";
import { kubectl, kubectlJson, must } from "../../support/cluster-os.ts";
import { bootWithHub } from "../../support/full-lab.ts";
import { addHubUser, NAMESPACE_FLAG, reachHub } from "../../support/jupyter.ts";
import { machinesByRole, type LabNode } from "../../support/machines.ts";
import { createPod, loansOn, waitForPod } from "../../support/pool.ts";
import { eventually, MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { jobState, withController } from "../../support/slurm.ts";
import { SMALL_INSTALLER } from "../../support/small-installer.ts";
import { addUser, uniqueName } from "../../support/users.ts";

const cluster = scenario({ nodes: 2, features: "all", ...SLOW_NODES, minutes: 15, diskGib: 12 });

const SMALL = "--mem=20M --chdir=/";
const SBATCH = `sbatch --parsable ${SMALL} --output=/dev/null --wrap='exec sleep 900'`;

interface NotebookPod {
  readonly metadata: { readonly annotations: object };
  readonly spec: {
    readonly securityContext: { readonly runAsUser: number; readonly supplementalGroups: readonly number[] };
    readonly containers: readonly [{ readonly command: readonly string[] }];
  };
}

const patch = (object: string, spec: object): Promise<string> =>
  kubectl("patch", object, "--type=merge", `--patch=${JSON.stringify({ spec })}`);

describe("permissions", function () {
  this.timeout(20 * MINUTE_MS);
  const { lab } = cluster;
  const ada = uniqueName("ada");
  let server: LabNode, worker: LabNode;

  /** Skips the login, like a shell that is already open. Returns all output. */
  async function asAda(script: string): Promise<string> {
    const { stdout, stderr } = await worker.machine.exec([
      "setpriv",
      `--reuid=${ada}`,
      `--regid=${ada}`,
      "--clear-groups",
      "sh",
      "-c",
      script,
    ]);
    return (stdout + stderr).trim();
  }
  const reaches = (job: string, state: string): Promise<void> =>
    eventually(`job ${job} is ${state}`, async () =>
      expect(await jobState(worker.machine, job)).to.equal(state),
    );

  before("a server, a worker and a user", async () => {
    await bootWithHub(cluster);
    const nodes = await cluster.findNodes();
    const { number } = (await machinesByRole(lab)).worker;
    worker = nodes.find(({ machine }) => machine.number === number)!;
    server = nodes.find((node) => node !== worker)!;
    await addUser(lab, ada, cluster.machines);
  });

  after(tearDownLab);

  it("neither a Service nor a user's process gets a port of network boot", async () => {
    await kubectl("create", "service", "loadbalancer", "boot", "--tcp=296:8080");
    await eventually("the rejection", async () =>
      expect(
        await kubectl("get", "service/boot", "--output=jsonpath={.status.conditions[*].reason}"),
      ).to.equal("PortReserved"),
    );
    await kubectl("delete", "service/boot");
    expect(
      await asAda(`python3 -c 'import socket; socket.socket(type=socket.SOCK_DGRAM).bind(("", 4011))'`),
    ).to.include("Permission denied");
  });

  it("a worker offers the installer that a server stored, and the server refuses it after a change", async () => {
    await server.machine.run(["sh", "-ec", SMALL_INSTALLER, "sh", NETBOOT_LOCAL_IMAGE]);
    await server.machine.run(["systemctl", "start", NETBOOT_STORE_UNIT]);
    expect(await worker.machine.run(["cluster-os", "netboot", "start"])).to.include("from shared storage");
    await worker.machine.run(["cluster-os", "netboot", "stop"]);
    await worker.machine.run(["truncate", "--size=1", `${STORAGE_MOUNT_POINT}/system/netboot/live/vmlinuz`]);
    expect((await server.machine.exec(["cluster-os", "netboot", "start"])).stderr).to.include("has changed");
  });

  it("the kubelet and etcd reject a client without a certificate", async () => {
    const get = (target: string) =>
      worker.machine.exec([
        "curl",
        "--silent",
        "--show-error",
        "--insecure",
        "--noproxy",
        "*",
        "--max-time",
        "30",
        `https://${server.meshAddress}:${target}`,
      ]);
    expect((await get("10250/pods")).stdout).to.include("Unauthorized");
    expect((await get("2379/version")).stderr).to.match(/certificate|reset by peer|broken pipe/i);
  });

  it("a notebook pod has its user's groups, and no other", async () => {
    const user = await addHubUser(await reachHub(lab, server.machine), uniqueName("hedy"));
    const group = uniqueName("lab");
    await must(["group", "add", group, user.name]);
    await user.start("pod");
    const { items } = await kubectlJson<{ items: [NotebookPod] }>(
      "get",
      "pods",
      NAMESPACE_FLAG,
      "--selector=component=singleuser-server",
    );
    const [{ metadata, spec }] = items;
    const { runAsUser, supplementalGroups } = spec.securityContext;
    const own = [runAsUser, ...supplementalGroups].map(String);
    const code = "import os; print(*os.getgroups())";
    expect((await user.runCell(code)).trim().split(" ")).to.have.members(own);
    await user.stop();

    // containerd passes this further group to runc in the same way as one that an image lists.
    const securityContext = { ...spec.securityContext, supplementalGroups: [...supplementalGroups, 3000] };
    const [container] = spec.containers;
    await cluster.create({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: group, namespace: JUPYTERHUB_NAMESPACE, annotations: metadata.annotations },
      spec: {
        ...spec,
        securityContext,
        containers: [{ ...container, resources: {}, command: [container.command[0], "-c", code] }],
      },
    });
    await eventually("the groups of the copy", async () =>
      expect((await kubectl("logs", NAMESPACE_FLAG, group)).trim().split(" ")).to.have.members(own),
    );
    await kubectl("delete", "pod", NAMESPACE_FLAG, group);
  });

  it("a cancelled loan stays its owner's, while a job waits for its place within her limit", async () => {
    await patch("slurmcluster/default", { userLimits: [{ name: ada, jobs: 1 }] });
    await eventually("the limit", async () => expect(await asAda("scontrol show licenses")).to.include(ada));
    const uid = Number(await asAda("id --user"));
    await createPod("borrower", worker, 600, { securityContext: { runAsUser: uid } });
    await waitForPod("borrower");
    const isCounted = async () =>
      expect(await loansOn(worker, "%t %u %W")).to.include(`S ${ada} user-limit.${ada}.jobs:1`);
    await eventually("her loan", isCounted);
    const job = await asAda(SBATCH);
    const cancelled = await loansOn(worker, "%i %u");
    await asAda(`scancel --me --name=pod-loan@${worker.name}`);
    // Either the job or the new loan can start first. real-lending.test.ts forces the former.
    await eventually("the cancellation", async () =>
      expect(await loansOn(worker, "%i %u")).not.to.deep.equal(cancelled),
    );
    await eventually("her new loan", isCounted);
    await kubectl("delete", "pod", "borrower");
    await asAda(`scancel ${job}`);
  });

  it("a disabled user starts no job, and her running job continues", async () => {
    const job = await asAda(SBATCH);
    await reaches(job, "RUNNING");
    await must(["user", "disable", ada]);
    await eventually("the lock", async () =>
      expect(await asAda(`${SBATCH} --hold`)).to.include("account is disabled"),
    );
    expect(await asAda(`srun --immediate=5 ${SMALL} true`)).to.include("account is disabled");
    expect(await asAda("echo '* * * * * true' | scrontab -")).to.include("permission denied");
    await eventually("no requeue", async () =>
      expect(await asAda(`scontrol show job ${job}`)).to.include("Requeue=0"),
    );
    await reaches(job, "RUNNING");
    await worker.machine.run(["scancel", `--user=${ada}`]);
    await must(["user", "enable", ada]);
    await eventually("a job after enable", async () =>
      expect(await asAda(`srun --quiet --immediate=30 ${SMALL} id --user --name`)).to.equal(ada),
    );
  });

  it("root on a worker runs a job on a server, until the server is kept out of SLURM", async () => {
    const idOn = ({ name }: LabNode): string[] =>
      `srun --immediate=60 ${SMALL} --nodelist=${name} id --user`.split(" ");
    expect(await withController(() => worker.machine.run(idOn(server)))).to.equal("0\n");
    const labels = { use: "batch" };
    await patch(`clusternode/${worker.name}`, {
      roles: ["worker", "slurm-worker", "slurm-controller", "storage"],
      labels,
    });
    await patch("slurmcluster/default", { nodeLabels: labels });
    await eventually(
      "no slurmd on the server",
      async () =>
        expect(
          await server.machine.run(["ss", "--no-header", "--listening", "--tcp", "sport = :6818"]),
        ).to.equal(""),
      5 * MINUTE_MS,
    );
    await eventually("a job on the worker", () => worker.machine.run(idOn(worker)));
    expect((await worker.machine.exec(idOn(server))).exitCode).not.to.equal(0);
  });
});
