/** A cluster with local homes installs cluster-os-storage, one node after the other. */
import { join } from "node:path";
import { findArtifacts } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs } from "../../support/cluster-os.ts";
import { labNodes, type LabNode } from "../../support/machines.ts";
import { installPackages } from "../../support/packages.ts";
import { eventually, MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { jobState, submit, waitForIdle } from "../../support/slurm.ts";
import { hasSharedHome, isRedundant, storageReport, storageStatus } from "../../support/storage.ts";
import { addUser, laptopKey, ssh } from "../../support/users.ts";
import { WriteStream } from "./write-stream.ts";

const REPOSITORY = join(import.meta.dirname, "../../..");
const USER = "ada";
/** An account that Cluster-OS does not manage. */
const LOCAL = "caretaker";

const cluster = scenario({
  nodes: 3,
  capabilities: ["host-files"],
  minutes: 15,
  diskGib: 16,
  group: "cluster",
});

describe("local homes become one shared /home", function () {
  this.timeout(10 * MINUTE_MS);
  // Each test builds on the ones before it.
  this.bail(true);

  const { lab } = cluster;
  let nodes: readonly LabNode[] = [];
  let stream: WriteStream;
  const node = (index: number): LabNode => nodes[index] ?? expect.fail("the cluster has not booted");
  const switched = ({ machine }: LabNode) =>
    timed(`${machine.name} has the shared /home`, () => hasSharedHome(machine), 5 * MINUTE_MS);

  async function install({ machine }: LabNode): Promise<void> {
    const { debs } = await findArtifacts(REPOSITORY, process.env, "nspawn", ["storage"]);
    await installPackages(machine, debs.slice(-1));
  }

  before("three nodes boot without storage", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    nodes = await labNodes(lab);
    await waitForIdle(await lab.machines());
  });

  after(tearDownLab);

  it("each node has its own homes, and one has an unmanaged account", async () => {
    await addUser(lab, USER, await lab.machines());
    for (const { machine } of nodes) {
      const script = `test ! -e notes && echo "notes of ${machine.name}" >notes && echo only >only-${machine.name}`;
      await ssh(lab, USER, machine, script);
    }
    const { machine } = node(1);
    const key = await lab.laptop().run(["cat", `${await laptopKey(lab)}.pub`]);
    await machine.run(["useradd", "--create-home", "--password=*", LOCAL]);
    const setup = "mkdir -m 700 .ssh && cat >.ssh/authorized_keys && echo private >diary";
    await machine.run(["runuser", "--login", LOCAL, "--command", setup], { stdin: Buffer.from(key) });
  });

  it("the first node switches only when its job has ended", async () => {
    const { machine, name } = node(0);
    const job = await submit(machine, `--nodelist=${name}`, "--wrap=sleep 900");
    await timed("the job runs", async () => (await jobState(machine, job)) === "RUNNING");
    await install(node(0));
    const isWaiting = async (): Promise<boolean> => {
      const { mount, home } = await storageReport(machine);
      return mount.state === "Mounted" && home?.state === "Waiting";
    };
    await timed("it waits", isWaiting, 5 * MINUTE_MS);
    expect(await jobState(machine, job)).to.equal("RUNNING");
    await machine.run(["scancel", job]);
    await switched(node(0));
    expect(await ssh(lab, USER, machine, "cat notes")).to.equal("notes of m1\n");
  });

  it("with one replica, drain needs confirmation and leave is rejected", async () => {
    await eventually("one replica", async () => expect(await storageStatus()).to.include({ replicas: 1 }));
    const drain = await clusterOs(["drain", "m1", "--anyway"]);
    expect(drain.stderr).to.include("was not drained").and.include("--yes");
    const leave = await clusterOs(["leave", "m1", "--anyway"]);
    expect(leave.stderr).to.include("last copy");
    expect([drain.exitCode, leave.exitCode]).to.deep.equal([1, 1]);
  });

  it("grows to two replicas, then three, without losing a write", async () => {
    stream = new WriteStream(node(0).machine);
    await stream.start();
    // A user's idle systemd instance must not delay the switch. logind serves only callers in the node's cgroups.
    await node(1).machine.run(["systemd-run", "--wait", "loginctl", "enable-linger", USER]);
    await node(1).machine.run(["sh", "-c", `systemctl start user@$(id --user ${USER}).service`]);
    await install(node(1));
    await switched(node(1));
    await timed("two replicas", async () => (await storageStatus()).replicas === 2, 5 * MINUTE_MS);
    await install(node(2));
    await switched(node(2));
    await timed("three replicas", isRedundant, 5 * MINUTE_MS);
    await stream.expectNoneLost(node(2).machine);
  });

  it("the user finds every file on every node, and all versions of the one that conflicted", async () => {
    for (const { machine } of nodes) {
      expect(await ssh(lab, USER, machine, "cat only-m1 only-m2 only-m3")).to.equal("only\n".repeat(3));
      const versions = await ssh(lab, USER, machine, "grep -rh '^notes of' . | sort");
      expect(versions).to.equal("notes of m1\nnotes of m2\nnotes of m3\n");
    }
  });

  it("the originals are still on the nodes' disks", async () => {
    for (const { machine } of nodes) {
      // A bind mount of / shows what the mounts below it cover.
      const script = `mount --bind / /mnt && cat /mnt/home/${USER}/notes`;
      expect(await machine.run(["unshare", "--mount", "sh", "-c", script])).to.equal(
        `notes of ${machine.name}\n`,
      );
    }
  });

  it("the unmanaged account keeps its local home and its SSH key", async () => {
    expect(await ssh(lab, LOCAL, node(1).machine, "touch new && cat diary")).to.equal("private\n");
    expect((await node(0).machine.exec(["test", "-e", `/home/${LOCAL}/diary`])).exitCode).to.equal(1);
  });

  it("purging the package keeps Ceph's data", async () => {
    const { machine } = node(2);
    await machine.run(["dpkg", "--purge", "cluster-os-storage"]);
    expect(await machine.run(["find", "/var/lib/cluster-os-storage", "-size", "+1G"])).not.to.equal("");
    expect((await machine.exec(["pidof", "ceph-osd", "ceph-mon", "ceph-fuse"])).stdout).to.equal("");
    expect(await machine.run(["cat", `/home/${USER}/notes`])).to.equal("notes of m3\n");
  });
});
