import { findCondition, STORAGE_LABEL, STORAGE_MOUNT_POINT } from "@cluster-os/api";
import { expect } from "chai";
import { namesOf } from "../../support/cluster-os.ts";
import { signalProgram, thaw } from "../../support/programs.ts";
import { eventually, MINUTE_MS, timed } from "../../support/scenario.ts";
import { SlurmUse } from "../../support/slurm-use.ts";
import { metadataNode, queryCeph, storageReport, storageStatus } from "../../support/storage.ts";
import { addUser, laptopKey, runAs, ssh, uniqueName } from "../../support/users.ts";
import type { StorageCluster } from "./cluster.ts";
import { expectFile, writeFile } from "./files.ts";
import { WriteStream } from "./write-stream.ts";

/** Several times the deadline at which slurmctld is fenced. */
const STALL_MS = 90_000;
const MOUNT_HELPER = "/usr/sbin/mount.ceph";

export function faults(cluster: StorageCluster): void {
  const { lab } = cluster;
  const everywhere = (...argv: readonly string[]) =>
    Promise.all(cluster.machines.map((machine) => machine.run(argv)));
  const labelled = () => namesOf("nodes", `--selector=${STORAGE_LABEL}`);

  it("a power cut of the active metadata server loses no flushed write", async () => {
    const [failed, writer, reader] = cluster.three(await metadataNode(cluster.nodes));
    const stream = new WriteStream(writer.machine);
    await stream.start();
    await failed.machine.kill();
    try {
      await stream.advance();
      await stream.expectNoneLost(reader.machine);
    } finally {
      await failed.machine.start();
    }
  });

  it("after all nodes were off, /home returns while the Kubernetes API is down", async () => {
    const [{ machine }] = cluster.three();
    const user = uniqueName("blackout");
    await addUser(lab, user, cluster.machines);
    await ssh(lab, user, machine, "echo saved | dd of=notes conv=fsync status=none && sync .");
    await everywhere("systemctl", "mask", "kubelet");
    await everywhere("sync", "/etc/systemd/system");
    try {
      await Promise.all(cluster.machines.map((one) => one.kill()));
      await Promise.all(cluster.machines.map((one) => one.start()));
      for (const one of cluster.machines) {
        const read = async () =>
          expect(await ssh(lab, user, one, "touch new && cat notes")).to.equal("saved\n");
        await eventually(`a login to ${one.name}`, read, 4 * MINUTE_MS);
        expect((await one.exec(["pidof", "kube-apiserver"])).stdout).to.equal("");
      }
    } finally {
      await everywhere("systemctl", "unmask", "kubelet");
    }
  });

  it("a partitioned node returns after its eviction and mounts again", async () => {
    const [metadata, isolated, other] = cluster.three(await metadataNode(cluster.nodes));
    const hasSession = async (): Promise<boolean> =>
      JSON.stringify(await queryCeph([metadata, other], "tell", "mds.home:0", "session", "ls")).includes(
        isolated.name,
      );
    expect(await hasSession(), "a session before").to.equal(true);
    await lab.unplug(isolated.machine.number);
    let path: string;
    try {
      await timed("it is evicted", async () => !(await hasSession()), 6 * MINUTE_MS);
      path = await writeFile(other.machine);
    } finally {
      await lab.heal();
    }
    await expectFile([isolated.machine], path);
    await expectFile([other.machine], await writeFile(isolated.machine));
  });

  it("while storage stalls, slurmctld is not fenced, root logs in and no node is drained", async () => {
    const [{ machine }] = cluster.three();
    const key = await lab.laptop().run(["cat", `${await laptopKey(lab)}.pub`]);
    await machine.run(["sh", "-c", "umask 077; mkdir -p /root/.ssh; cat >>/root/.ssh/authorized_keys"], {
      stdin: Buffer.from(key),
    });
    const use = await SlurmUse.start(lab);
    const stream = new WriteStream(machine);
    await stream.start();
    const freeze = async (one: typeof machine) => [
      ...(await signalProgram(one, "cluster-os-ceph-mds", "STOP")),
      ...(await signalProgram(one, "cluster-os-ceph-osd", "STOP")),
    ];
    const frozen = await Promise.all(cluster.machines.map(freeze));
    let jobs: readonly string[];
    try {
      const before = await stream.count();
      jobs = await use.queueFor(STALL_MS);
      // With the kernel's client, a job ends only after its flush.
      if (!cluster.has("own-kernel")) await use.expectCompleted(jobs);
      expect(await ssh(lab, "root", machine, "id -u")).to.equal("0\n");
      expect(await stream.count(), "writes during the stall").to.be.at.most(before + 1);
      expect(await machine.run(["sinfo", "--noheader", "--states=drain", "--format=%N"])).to.match(/^\s*$/);
      expect(await labelled()).to.include.members(cluster.nodes.map(({ name }) => name));
      await use.expectSameController();
      await machine.run(["systemctl", "restart", "kubelet", "chrony"]);
      await eventually("the kubelet restarts", () =>
        machine.run(["curl", "--fail", "--max-time", "5", "http://127.0.0.1:10248/healthz"]),
      );
    } finally {
      await Promise.all(cluster.machines.map((one, index) => thaw(one, frozen[index] ?? [])));
    }
    await stream.advance();
    await stream.expectNoneLost(machine);
    if (cluster.has("own-kernel")) await use.expectCompleted(jobs);
  });

  it("a node whose mount fails takes no work, and nothing is written below the mount point", async () => {
    const [other, broken] = cluster.three(await metadataNode(cluster.nodes));
    const user = uniqueName("unmounted");
    await addUser(lab, user, [broken.machine]);
    const usesKernel = (await storageReport(broken.machine)).mount.client === "kernel";
    const client = "cluster-os-ceph-fuse@.service";
    await broken.machine.run(["systemctl", "mask", "--runtime", client]);
    try {
      await broken.machine.run(["systemctl", "stop", "cluster-os-ceph-fuse@*"]);
      if (usesKernel) {
        await broken.machine.run(["mount", "--bind", "/usr/bin/false", MOUNT_HELPER]);
        await broken.machine.run(["umount", "--lazy", STORAGE_MOUNT_POINT]);
      }
      await timed("no label", async () => !(await labelled()).includes(broken.name), 4 * MINUTE_MS);
      await eventually("drained", async () => {
        const drained = await other.machine.run(["sinfo", "--noheader", "--states=drain", "--format=%N"]);
        expect(drained.trim()).to.equal(broken.name);
      });
      for (const path of [`/home/${user}/file`, "/shared/file"])
        expect((await runAs(broken.machine, user, `touch ${path}`)).exitCode, path).not.to.equal(0);
    } finally {
      await broken.machine.run(["systemctl", "unmask", "--runtime", client]);
      if (usesKernel) await broken.machine.run(["umount", "--lazy", MOUNT_HELPER]);
    }
    await expectFile([broken.machine], await writeFile(other.machine));
  });

  it("a full file system gives No space left, deleting files fixes it, and no daemon crashes", async () => {
    const [{ machine }, other] = cluster.three();
    const daemons = () =>
      everywhere(
        "systemctl",
        "show",
        "--property=MainPID",
        ...["mon", "mds", "osd"].map((one) => `cluster-os-ceph-${one}`),
      );
    const before = await daemons();
    const kept = await writeFile(machine);
    const directory = `/shared/${uniqueName("fill")}`;
    // 6 GiB, twice the space of a lab node. The files come first, because a full Ceph rejects a new one with "Permission denied".
    const fill =
      'mkdir "$1"; cd "$1"; touch $(seq 96); for n in *; do dd if=/dev/zero of=$n bs=4M count=16 conv=nocreat,fsync status=none; done';
    try {
      expect((await machine.exec(["sh", "-ec", fill, "fill", directory])).stderr).to.include("No space left");
      await timed(
        "NearFull",
        async () => findCondition((await storageStatus()).conditions, "NearFull")?.status === "True",
      );
      await eventually("status explains the error of a new file", async () => {
        const { stderr } = await machine.exec(["touch", `${directory}/${uniqueName("new")}`]);
        expect(stderr).to.include("Permission denied");
        const { stdout } = await machine.exec(["cluster-os", "status"]);
        expect(stdout).to.include("used, full,").and.include('new files get "Permission denied"');
      });
      await expectFile([other.machine], kept);
    } finally {
      await machine.run(["rm", "-rf", directory]);
    }
    await eventually("writing works again", () => writeFile(machine), 4 * MINUTE_MS);
    expect(await daemons()).to.deep.equal(before);
  });
}
