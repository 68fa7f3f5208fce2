/** Nodes that leave and return automatically, and MPI on the LAN. The storage scenario covers a failed /home mount. */
import { MPI_NETWORK_PATH, MPI_PORTS } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { must, patch } from "../../support/cluster-os.ts";
import { findingKinds, waitForFinding } from "../../support/doctor.ts";
import type { LabNode } from "../../support/machines.ts";
import { eventually, MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { isReplicated, isStartSaved } from "../../support/slurm-state.ts";
import { jobState, slurmCluster, submit } from "../../support/slurm.ts";
import { metadataNode } from "../../support/storage.ts";
import { addUser, runAs, uniqueName } from "../../support/users.ts";
import { STORAGE_NODES, StorageCluster } from "../storage/cluster.ts";

const SPOOL = "/var/lib/slurm/slurmd";
const FULL = `the disk of ${SPOOL} is full`;
const WAIT_MS = 2 * MINUTE_MS;

/** Rank 0 prints the local address of the connection that carried the most data. */
const BUSIEST_ADDRESS = `
import os, re, subprocess
from mpi4py import MPI
world = MPI.COMM_WORLD
world.alltoall([bytes(2**22)] * world.size)
if world.rank == 0:
    lines = subprocess.check_output(["ss", "-HOtnpi"], text=True).splitlines()
    own = [line for line in lines if f"pid={os.getpid()}," in line and "bytes_sent" in line]
    print(max(own, key=lambda line: int(re.search(r"bytes_sent:(\\d+)", line)[1])).split()[3].split(":")[0])
world.barrier()
`;

const cluster = scenario({ ...STORAGE_NODES, minutes: 20, diskGib: 16, group: "cluster" }, StorageCluster);

describe("node health and the MPI network (disruptive)", function () {
  this.timeout(15 * MINUTE_MS);
  const user = uniqueName("health");
  let controller: LabNode, node: LabNode, other: LabNode;

  const scontrol = (...args: readonly string[]) => controller.machine.run(["scontrol", ...args]);
  const reasonOf = async ({ name }: LabNode) =>
    /DRAIN[^]*Reason=(.*) \[/.exec(await scontrol("show", "node", name))?.[1];
  const waitForReason = (one: LabNode, reason: string | undefined) =>
    eventually(reason ?? "resumed", async () => expect(await reasonOf(one)).to.equal(reason), WAIT_MS);
  async function asUser(script: string): Promise<string> {
    const { exitCode, stdout, stderr } = await runAs(controller.machine, user, script);
    expect(exitCode, stderr).to.equal(0);
    return stdout.trim();
  }

  before("three nodes and a user", async () => {
    await cluster.boot();
    await cluster.becomeHealthy();
    await addUser(cluster.lab, user, cluster.machines);
  });
  beforeEach("the cluster is healthy", async () => {
    await cluster.becomeHealthy();
    const active = (await slurmCluster()).status?.activeController?.node;
    [controller, node, other] = cluster.three(cluster.nodes.find(({ name }) => name === active));
  });
  after(() => must(["kubectl", "delete", "clusteruser", user, "--ignore-not-found", "--wait=false"]));
  after(tearDownLab);

  it("a full spool drains a node until there is room, its job then runs, and an administrator's drain stays", async () => {
    await using undo = new AsyncDisposableStack();
    await scontrol("update", `NodeName=${other.name}`, "State=DRAIN", "Reason=new fan");
    undo.defer(async () => void (await scontrol("update", `NodeName=${other.name}`, "State=RESUME")));
    const job = await submit(controller.machine, "--hold", `--nodelist=${node.name}`, "--wrap=true");
    undo.defer(async () => void (await controller.machine.exec(["scancel", job])));
    for (const { machine } of [other, node]) undo.use(await fillSpool(machine));
    // The job normally arrives before the health check's drain, and is held.
    await scontrol("release", job);
    await waitForReason(node, `cluster-os: ${FULL}`);
    expect(await jobState(controller.machine, job)).to.equal("PENDING");
    expect((await waitForFinding(node.machine.name, "slurm-node-unhealthy", WAIT_MS)).what).to.equal(FULL);
    expect((await slurmCluster()).status?.drains?.map((drain) => drain.node)).to.include(other.name);

    for (const { machine } of [other, node]) await machine.run(["rm", `${SPOOL}/filler`]);
    await waitForReason(node, undefined);
    expect(await findingKinds(node.machine.name)).not.to.include("slurm-node-unhealthy");
    // SLURM delays a requeued job by two minutes.
    const hasRun = async () => (await jobState(controller.machine, job)) === "COMPLETED";
    await timed("the job has run", hasRun, 3 * MINUTE_MS);
    expect(await reasonOf(other)).to.equal("new fan");
  });

  it("Direct moves MPI to the LAN, whose ports only members reach, and Mesh closes them", async () => {
    await using undo = new AsyncDisposableStack();
    const [address = "", ...others] = await Promise.all(
      [node, controller, other].map(({ machine }) => machine.lanAddress()),
    );
    const [inside, outside] = [MPI_PORTS.last, MPI_PORTS.last + 1];
    const listen = [inside, outside].map((port) => `--socket-property=ListenStream=0.0.0.0:${port}`);
    await node.machine.run(["systemd-run", `--unit=${user}`, ...listen, "sleep", "600"]);
    undo.defer(async () => void (await node.machine.exec(["systemctl", "stop", `${user}.socket`, user])));
    const reaches = async (from: Pick<Machine, "exec">, port: number) =>
      (await from.exec(["timeout", "3", "bash", "-c", `: </dev/tcp/${address}/${port}`])).exitCode === 0;
    const mpi = (launcher: string) => asUser(`${launcher} python3 -c '${BUSIEST_ADDRESS}'`);
    const job = "--quiet --nodes=3 --time=2";
    const switchTo = async (mpiNetwork: "Direct" | null) => {
      await patch("slurmcluster", "default", { spec: { mpiNetwork } });
      await eventually(
        mpiNetwork ?? "Mesh",
        async () => {
          for (const machine of cluster.machines)
            expect((await machine.run(["cat", MPI_NETWORK_PATH])) !== "").to.equal(mpiNetwork !== null);
          expect(await reaches(other.machine, inside), "the port is open").to.equal(mpiNetwork !== null);
        },
        WAIT_MS,
      );
    };

    try {
      await switchTo("Direct");
      expect(await mpi(`srun ${job}`)).to.be.oneOf([address, ...others]);
      expect(await mpi(`salloc ${job} mpirun`)).to.be.oneOf([address, ...others]);
      expect(await reaches(cluster.lab.laptop(), 22), "the laptop, to SSH").to.equal(true);
      expect(await reaches(cluster.lab.laptop(), inside), "the laptop").to.equal(false);
      expect(await reaches(other.machine, outside), "a member, to another port").to.equal(false);
    } finally {
      await switchTo(null);
    }
    expect(await mpi(`srun ${job}`)).to.be.oneOf(cluster.nodes.map(({ meshAddress }) => meshAddress));
  });

  /** Cuts `cut` off for at least two minutes, during a job on it and on another node. Returns SLURM's record of the job. */
  async function runThroughOutage(cut: LabNode, ...options: readonly string[]): Promise<string> {
    await using undo = new AsyncDisposableStack();
    const [, second, observer] = cluster.three(cut);
    const name = uniqueName("outage");
    const step = `until [ -e /run/${name} ]; do echo running; sleep 2; done; echo finished`;
    const where = `--nodes=2 --nodelist=${cut.name},${second.name} --output=${name} ${options.join(" ")}`;
    // Each node writes a file of its own.
    const wrap = `srun --output=${name}.%N sh -ec "${step}"`;
    const job = await asUser(`sbatch --parsable ${where} --wrap='${wrap}'`);
    undo.defer(async () => void (await observer.machine.exec(["scancel", job])));
    undo.defer(() => cluster.lab.heal());
    // Read on another node, the file would be shared at the cut, and Ceph would evict `cut` to get it back.
    await eventually("the job runs", () =>
      cut.machine.run(["grep", "-q", "running", `/home/${user}/${name}.${cut.name}`]),
    );
    // `cut` may run the controller too, and the next one would repeat a start that it does not know of.
    await timed("its start is saved", () => isStartSaved(controller.machine, job));
    await timed("and replicated", () => isReplicated(controller.machine, node.machine));
    await cluster.lab.unplug(cut.machine.number);
    await delay(2 * MINUTE_MS);
    // A new metadata server becomes active only after it has evicted the clients that did not reconnect, which can take longer.
    await eventually("an active metadata server", () => metadataNode([second, observer]));
    await cluster.lab.heal();
    await eventually(
      "the node is back in service",
      async () =>
        expect(await cut.machine.run(["scontrol", "show", "node", cut.name])).not.to.match(
          /DRAIN|DOWN|NOT_RESPONDING/,
        ),
      3 * MINUTE_MS,
    );
    for (const { machine } of [cut, second]) await machine.run(["touch", `/run/${name}`]);
    await eventually(
      "the job has ended with all of its output",
      async () => {
        expect(await jobState(observer.machine, job)).to.equal("COMPLETED");
        expect(await asUser(`cat ${name}.* | grep -c finished`)).to.equal("2");
      },
      5 * MINUTE_MS,
    );
    return scontrol("show", "job", job);
  }

  it("a job that writes to /home survives a network outage of two minutes", async () => {
    const metadata = await metadataNode(cluster.nodes);
    const cut = node.name === metadata.name ? other : node;
    expect(await runThroughOutage(cut, "--no-requeue"))
      .to.include("Restarts=0")
      .and.not.include("AdminComment");
  });

  it("a job is requeued if the outage costs its node the metadata server, and with it the open files", async () => {
    await using undo = new AsyncDisposableStack();
    const cut = await metadataNode(cluster.nodes);
    const holder = uniqueName("lock");
    const file = `/home/${user}/${holder}`;
    const tryLock = () => cut.machine.exec(["flock", "--nonblock", "--conflict-exit-code=100", file, "true"]);
    await cut.machine.run(["systemd-run", `--unit=${holder}`, "flock", file, "sleep", "infinity"]);
    undo.defer(async () => void (await cut.machine.exec(["systemctl", "stop", holder])));
    await eventually("the file is locked", async () => expect((await tryLock()).exitCode).to.equal(100));

    expect(await runThroughOutage(cut))
      .to.include("Restarts=1")
      .and.include("lost its open files on shared storage; the job was requeued");

    await cut.machine.run(["systemctl", "stop", holder]);
    await eventually(
      "a file that was locked during the eviction can be locked there again",
      async () => {
        // ceph-fuse cannot drop a file that is opened every second.
        await delay(3_000);
        const { exitCode, stderr } = await tryLock();
        expect(exitCode, stderr).to.equal(0);
      },
      WAIT_MS,
    );
  });
});

/** Moves slurmd's spool to a small file system, and fills that. */
async function fillSpool(machine: Machine): Promise<AsyncDisposable> {
  const script = `
    copy=$(mktemp -d) && cp -a ${SPOOL}/. "$copy"
    mount -t tmpfs -o size=8m,mode=755 spool ${SPOOL}
    cp -a "$copy/." ${SPOOL} && rm -r "$copy"
    cat /dev/zero >${SPOOL}/filler || true`;
  await machine.run(["sh", "-ec", script]);
  return { [Symbol.asyncDispose]: async () => void (await machine.run(["umount", "--lazy", SPOOL])) };
}
