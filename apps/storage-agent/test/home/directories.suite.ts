import { existsSync, mkdirSync, readdirSync, statSync, symlinkSync, utimesSync } from "node:fs";
import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { DirectoriesStatus } from "@cluster-os/api";
import { run } from "../../src/directories/run.ts";
import { ANN, Node, read, sh, signal, useWorld, write } from "./nodes.ts";

const MIB = 2 ** 20;
const modeOf = (path: string) => (statSync(path).mode & 0o7777).toString(8);

describe("directories", () => {
  const world = useWorld();
  const at = (path: string) => `${world.filesystem}/${path}`;
  let node: Node;
  beforeEach(async () => {
    node = new Node(world.base, "n1");
    await node.mountFilesystem(world.filesystem);
  });

  it("creates the layout, and a private home from the skeleton", () => {
    expect(["home", "shared", "volumes", "system", "home/ann"].map(at).map(modeOf)).to.eql([
      "755",
      "1777",
      "700",
      "711",
      "700",
    ]);
    expect(read(at("home/ann/.bashrc"))).to.equal("skeleton\n");
    expect(statSync(at("home/ann/.bashrc"))).to.include({ uid: ANN, gid: ANN });
    expect(DirectoriesStatus.parse(node.directories.status()).homes).to.eql([{ name: "ann", usedBytes: 0 }]);
  });

  it("sets, changes and lifts quotas, and reports usage", async () => {
    sh("setfattr", "-n", "trusted.ceph.dir.rbytes", "-v", "1234", at("home/ann"));
    const withQuota = async (quotaBytes?: number) =>
      (await node.want({ homes: [{ name: "ann", uid: ANN, quotaBytes }] }))?.homes;
    expect(await withQuota(8 * MIB)).to.eql([{ name: "ann", usedBytes: 1234, quotaBytes: 8 * MIB }]);
    expect(await withQuota(9 * MIB)).to.eql([{ name: "ann", usedBytes: 1234, quotaBytes: 12 * MIB }]);
    expect(await withQuota()).to.eql([{ name: "ann", usedBytes: 1234 }]);
  });

  const groups = [{ name: "lab", gid: 20_000, quotaBytes: 8 * MIB }];

  it("creates a project folder in which only members write, and keeps it without the group", async () => {
    expect((await node.want({ groups }))?.groups).to.eql([
      { name: "lab", usedBytes: 0, quotaBytes: 8 * MIB },
    ]);
    const as = (uid: number, gid: number, script: string) =>
      sh(
        "env",
        "-C",
        at("shared"),
        "setpriv",
        `--reuid=${uid}`,
        `--regid=${uid}`,
        `--groups=${gid}`,
        "sh",
        "-ec",
        script,
      );
    as(ANN, 20_000, "umask 077; mkdir lab/data; echo one >lab/data/file");
    as(ANN + 1, 20_000, "echo two >>lab/data/file");
    expect(() => as(ANN + 2, 20_001, "ls lab")).to.throw(/denied/);
    expect(() => as(ANN, 20_000, "mv lab mine")).to.throw(/not permitted/);
    expect(await node.want({})).to.not.have.property("groups");
    expect(read(at("shared/lab/data/file"))).to.equal("one\ntwo\n");
    expect(statSync(at("shared/lab/data/file")).gid).to.equal(20_000);
  });

  for (const script of [
    `install -d -o ${ANN} -g 20000 lab`,
    "mkdir lab",
    "ln -s ../home/ann lab",
    "touch lab",
  ]) {
    it(`neither adopts nor follows the result of \`${script}\``, async () => {
      sh("env", "-C", at("shared"), "sh", "-c", script);
      const state = () =>
        sh(
          "sh",
          "-c",
          'stat -L -c "%i %a %u %g" "$0"; getfattr -d -m- --absolute-names "$0"',
          at("shared/lab"),
        );
      const before = state();
      expect((await node.want({ groups }))?.groups?.[0]?.message).to.include("move it away");
      expect(state()).to.equal(before);
    });
  }

  it("reports a home of another UID, and leaves its owner", async () => {
    const status = await node.want({ homes: [{ name: "ann", uid: ANN + 1 }] });
    expect(status?.homes?.[0]?.message).to.include(`belongs to UID ${ANN}`);
    expect(statSync(at("home/ann")).uid).to.equal(ANN);
  });

  for (const path of [
    "home/ann/.bashrc",
    "home/ann/new",
    "home/removed/file",
    "shared/file",
    "volumes/pvc-1/file",
  ]) {
    it(`counts a write to ${path} as a user's file, but not the skeleton`, async () => {
      expect(node.directories.status()?.hasUserFiles).to.equal(false);
      write(at(path), "SKELETON\n");
      expect((await node.want({}))?.hasUserFiles).to.equal(true);
    });
  }

  it("counts a user's file by its name, because a stat would evict a writer that is cut off", async () => {
    write(at("home/ann/output"), "running\n");
    const { mtime } = statSync(at("home/ann/.bashrc"));
    utimesSync(at("home/ann/output"), mtime, mtime);
    expect((await node.want({}))?.hasUserFiles).to.equal(true);
  });

  it("deletes a volume only on request, and follows no link in it", async () => {
    await node.want({ volumes: [{ name: "pvc-1", quotaBytes: 4 * MIB }] });
    expect(modeOf(at("volumes/pvc-1"))).to.equal("777");
    symlinkSync(at("home"), at("volumes/pvc-1/link"));
    await node.want({});
    expect(readdirSync(at("volumes/pvc-1"))).to.eql(["link"]);
    expect((await node.want({ removeVolumes: ["pvc-1"] }))?.removedVolumes).to.eql(["pvc-1"]);
    expect(readdirSync(at("volumes"))).to.eql([]);
    expect(existsSync(at("home/ann/.bashrc"))).to.equal(true);
  });

  it("changes nothing for an invalid list", async () => {
    mkdirSync(at("volumes/pvc-1"));
    expect((await node.want({ removeVolumes: ["pvc-1", "../home"] }))?.message).to.include("is invalid");
    expect(readdirSync(at("volumes"))).to.eql(["pvc-1"]);
  });

  it("leaves no partial home on a full file system, and creates it later", async () => {
    sh(
      "fallocate",
      "-l",
      String(Number(sh("stat", "-f", "-c", "%a", world.filesystem)) * 4096),
      at("shared/large"),
    );
    const homes = [{ name: "bob", uid: ANN + 1 }];
    expect((await node.want({ homes }))?.homes?.[0]?.message).to.include("No space left");
    expect(readdirSync(at("home"))).to.eql(["ann"]);
    sh("rm", at("shared/large"));
    expect((await node.want({ homes }))?.homes).to.eql([{ name: "bob", usedBytes: 0 }]);
  });

  it("reports nothing once the node no longer leads", async () => {
    node.isLeader = false;
    await node.directories.reconcile(signal);
    expect(node.directories.status()).to.equal(undefined);
  });

  it("gives up on a program that does not finish", async () => {
    const error = await run("sleep", ["600"], { timeouts: Timeouts.DEFAULT, timeoutMs: 50 }).catch(
      (thrown: unknown) => thrown,
    );
    expect(String(error)).to.include("sleep did not finish");
  });
});
