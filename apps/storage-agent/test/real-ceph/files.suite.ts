/** `SUITE=files run.sh` runs this. The tests build on each other. */
import { setTimeout } from "node:timers/promises";
import {
  fileSnapshotEntry,
  fileSnapshotName,
  FileSnapshotSchedule,
  STORAGE_SNAPSHOT_PROGRAM,
} from "@cluster-os/api";
import { runProgram } from "@cluster-os/host";
import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { createGroupFolder } from "../../src/directories/group-folder.ts";
import { Cluster } from "./cluster.ts";
import type { TestNode } from "./test-node.ts";

describe("the files of one node", function () {
  this.timeout(1_200_000);
  let cluster: Cluster, node: TestNode;
  const snapshots = (...args: string[]) =>
    runProgram(STORAGE_SNAPSHOT_PROGRAM, ["--state", node.roots.state, ...args]);
  const runAs = (uid: number, script: string, group = uid) =>
    node
      .shell(`cd shared; setpriv --reuid=${uid} --regid=${uid} --groups=${group} sh -ec '${script}'`)
      .catch(String);
  const take = async (): Promise<string> => {
    const name = fileSnapshotName("manual", Date.now());
    await snapshots("create", name);
    return name;
  };

  before(async () => {
    cluster = new Cluster();
    node = cluster.add("a");
    await cluster.settle(1, 1);
    await node.shell("mkdir -m 1777 shared");
  });
  after(() => cluster.destroy());

  it("accept writes after a pause that outlasts the OSD's read lease", async () => {
    node.signalOsd("SIGSTOP");
    const written = node.shell(
      "dd if=/dev/zero of=paused bs=1M count=32 conv=fsync; stat -c %s paused; rm paused",
    );
    await setTimeout(12_000);
    node.signalOsd("SIGCONT");
    expect(await written).to.equal(String(32 * 2 ** 20));
  });

  it("follow ACLs, modes and the umask", async () => {
    const create =
      "umask 077; mkdir project; setfacl -m u:1002:rwx,d:u:1002:rw project; echo text >project/file; mkfifo pipe";
    expect(await runAs(1001, `${create}; stat -c %a project/file pipe`)).to.equal("660\n600");
    expect(await runAs(1002, "touch project/new; cat project/file")).to.equal("text");
    for (const script of ["touch project/other", "exec 3<>pipe", "rm -f pipe"])
      expect(await runAs(1003, script)).to.match(/denied|not permitted/);
  });

  it("stay writable for the group in a project folder", async () => {
    const root = node.mountPoint;
    await createGroupFolder({ root, nodeName: "a", timeouts: Timeouts.DEFAULT }, `${root}/shared/lab`, 2000);
    const create = "umask 077; mkdir lab/data; echo one >lab/data/file; stat -c %g:%a lab/data lab/data/file";
    expect(await runAs(1001, create, 2000)).to.equal("2000:2770\n2000:660");
    expect(await runAs(1002, "cd lab/data; echo two >>file; cat file", 2000)).to.equal("one\ntwo");
    expect(await runAs(1002, "mv lab mine", 2000)).to.include("not permitted");
    expect(await runAs(1003, "ls lab")).to.include("denied");
  });

  it("stay in a snapshot with their ACLs, and no mount can change snapshots", async () => {
    expect(await snapshots("list")).to.equal("");
    const name = await take();
    const copy = `.snap/${fileSnapshotEntry(name)}/project/file`;
    expect(await runAs(1002, `rm project/file; cat ${copy}`)).to.equal("text");
    expect(await runAs(1003, `cat ${copy}`)).to.include("denied");
    for (const script of ["mkdir .snap/mine", `rmdir ../.snap/${name}`])
      expect(await runAs(0, script)).to.include("denied");
    await snapshots("remove", name, "missing");
    expect(await node.shell("ls .snap")).to.equal("");
  });

  it("get scheduled snapshots once the cluster opts in", async () => {
    cluster.spec = { ...cluster.spec, snapshots: FileSnapshotSchedule.parse({}) };
    await cluster.until("three snapshots", async () =>
      /daily.*hourly.*weekly/s.test(await node.shell("ls .snap")),
    );
  });

  it("get the space of snapshots back when the file system is full", async () => {
    const write = (name: string, mib: number) =>
      node.shell(`dd if=/dev/zero of=${name} bs=1M count=${mib} conv=fsync`);
    await write("deleted", 800);
    const name = await take();
    await node.shell("rm deleted");
    await write("kept", 700).catch(String);
    await cluster.until("a full file system", () => cluster.report?.full);
    expect(await take().catch(String)).to.include("shared storage is full");
    await cluster.until("free space", () => cluster.report?.nearFull === false);
    expect(await snapshots("list")).not.to.include(name);
    await write("more", 8);
  });
});
