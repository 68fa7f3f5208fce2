import {
  copyFileSync,
  existsSync,
  linkSync,
  readdirSync,
  readlinkSync,
  statSync,
  symlinkSync,
} from "node:fs";
import { expect } from "chai";
import { ANN, Node, read, sh, start, startJob, useWorld, WAIT, write } from "./nodes.ts";

describe("the switch to the shared /home", () => {
  const world = useWorld();
  const shared = (path = "") => `${world.filesystem}/home/ann/${path}`;
  let node: Node;
  beforeEach(async () => {
    node = new Node(world.base, "n1");
    await node.mountFilesystem(world.filesystem);
  });

  function expectLocal() {
    write(node.at("home/ann/probe"), "");
    expect(existsSync(shared("probe"))).to.equal(false);
    expect([node.paths.marker, node.paths.holdJobs].filter(existsSync)).to.eql([]);
  }

  it("is immediate with nothing to copy", async () => {
    node.addLocalHome();
    expect(await node.reconcile()).to.eql({ state: "Shared" });
    expect(node.states).not.to.include("Copying");
    write(node.at("home/ann/new"), "1");
    write(node.at("shared/new"), "2");
    expect([read(shared("new")), read(`${world.filesystem}/shared/new`)]).to.eql(["1", "2"]);
    expect(existsSync(node.paths.holdJobs)).to.equal(false);
  });

  it("copies files with their owners, modes and links, and keeps the originals", async () => {
    node.addLocalHome({ "work/a": "a", "-odd \n*name": "odd", ".bashrc": "mine\n" });
    write(node.at("home/ann/work/by-root"), "root");
    write(node.at("shared/data"), "data");
    sh("chmod", "0640", node.at("home/ann/work/a"));
    linkSync(node.at("home/ann/work/a"), node.at("home/ann/work/b"));
    symlinkSync("/etc/hostname", node.at("home/ann/link"));
    expect(await node.reconcile()).to.eql({ state: "Shared" });
    expect(node.states).to.include("Copying");
    expect(readdirSync(shared()).sort()).to.eql(["-odd \n*name", ".bashrc", "link", "work"]);
    expect(read(shared(".bashrc"))).to.equal("mine\n");
    expect(statSync(shared("work/a"))).to.include({ uid: ANN, nlink: 2, mode: 0o100640 });
    expect(statSync(shared("work/by-root")).uid).to.equal(0);
    expect(readlinkSync(shared("link"))).to.equal("/etc/hostname");
    expect(read(`${world.filesystem}/shared/data`)).to.equal("data");
    sh("rm", "-r", node.at("home/ann/work"));
    expect(read(`${node.paths.originals}/home/ann/work/a`)).to.equal("a");
  });

  it("keeps every version of a conflict once, also when the copy is repeated", async () => {
    const long = "x".repeat(255);
    node.addLocalHome({
      "work/same": "same",
      "work/differs": "one",
      kind: "file",
      ".bashrc": "mine\n",
      [long]: "one",
    });
    const second = new Node(world.base, "n2");
    second.addLocalHome({ "work/same": "same", "work/differs": "two", "kind/inner": "inner", [long]: "two" });
    await second.mountFilesystem(world.filesystem);
    await node.reconcile();
    await second.reconcile();
    // A power cut just before the marker was written.
    sh("rm", second.paths.marker);
    second.reboot();
    await second.mountFilesystem(world.filesystem);
    expect(await second.reconcile()).to.eql({ state: "Shared" });
    expect(readdirSync(shared()).sort()).to.eql([
      ".bashrc",
      "kind",
      "kind.from-n2",
      "work",
      `${"x".repeat(238)}.from-n2`,
      long,
    ]);
    expect(readdirSync(shared("work")).sort()).to.eql(["differs", "differs.from-n2", "same"]);
    expect(["work/differs", "work/differs.from-n2", "kind.from-n2/inner"].map(shared).map(read)).to.eql([
      "one",
      "two",
      "inner",
    ]);
  });

  it("repairs what a power cut left of a partial copy", async () => {
    node.addLocalHome({ "work/a": "complete" });
    write(shared(".cluster-os-import-n1/work/a"), "\0".repeat(8));
    sh("touch", "-r", node.at("home/ann/work/a"), shared(".cluster-os-import-n1/work/a"));
    await node.reconcile();
    expect(read(shared("work/a"))).to.equal("complete");
    expect(readdirSync(shared()).sort()).to.eql([".bashrc", "work"]);
  });

  it("writes through no link in the shared home", async () => {
    node.addLocalHome({ "work/a": "a", file: "new" });
    write(`${world.base}/outside/file`, "old");
    symlinkSync(`${world.base}/outside`, shared("work"));
    symlinkSync(`${world.base}/outside`, shared(".cluster-os-import-n1"));
    symlinkSync(`${world.base}/outside/file`, shared("file"));
    expect(await node.reconcile()).to.eql({ state: "Shared" });
    expect(readdirSync(`${world.base}/outside`)).to.eql(["file"]);
    expect([`${world.base}/outside/file`, shared("file.from-n1"), shared("work.from-n1/a")].map(read)).to.eql(
      ["old", "new", "a"],
    );
  });

  it("creates the home of a managed account that is no longer listed", async () => {
    node.addLocalHome({ a: "a" });
    sh("rm", "-r", shared());
    await node.reconcile();
    expect(statSync(shared())).to.include({ uid: ANN, mode: 0o40700 });
    expect(readdirSync(shared()).sort()).to.eql([".bashrc", "a"]);
  });

  it("does not take the permanent slurmstepd of cgroup v2 for a job", async () => {
    node.addLocalHome({ a: "a" });
    const stop = await startJob(world.base, "infinity");
    expect(await node.reconcile().finally(stop)).to.eql({ state: "Shared" });
  });

  for (const name of ["systemd", "(sd-pam)"]) {
    it(`does not wait for a user's ${name}, unless it works in a directory`, async () => {
      node.addLocalHome({ a: "a" });
      const program = `${world.base}/${name}`;
      copyFileSync("/bin/sh", program);
      const stopBusy = await start(program, ["-c", `cd /tmp; ${WAIT[1]}`], ANN);
      expect(await node.reconcile().finally(stopBusy)).to.include({ state: "Waiting" });
      const stopIdle = await start(program, WAIT, ANN);
      expect(await node.reconcile().finally(stopIdle)).to.eql({ state: "Shared" });
    });
  }

  const obstacles = {
    "must log out of this node and stop their processes: ann": () => start("sh", WAIT, ANN),
    "jobs are running": () => startJob(world.base),
    "another node is copying": () =>
      start("flock", [`${world.filesystem}/system/drafts/import.lock`, "sh", ...WAIT]),
  };
  for (const [message, obstruct] of Object.entries(obstacles)) {
    it(`waits, and loses no later write: ${message}`, async () => {
      node.addLocalHome({ a: "a" });
      const stop = await obstruct();
      try {
        expect((await node.reconcile())?.message).to.include(message);
        expectLocal();
      } finally {
        await stop();
      }
      expect(await node.reconcile()).to.eql({ state: "Shared" });
      expect(existsSync(shared("probe"))).to.equal(true);
    });
  }

  for (const path of ["large", "work/large"]) {
    it(`stops when ${path} does not fit, leaves no partial copy, and continues once there is space`, async () => {
      node.addLocalHome({ [path]: "x".repeat(20 * 2 ** 20) });
      const status = await node.reconcile();
      expect(status?.state).to.equal("Waiting");
      expect(status?.message).to.match(/local \/home\/ann does not fit.*No space left/);
      expect(readdirSync(shared())).to.eql([".bashrc"]);
      expectLocal();
      sh("mount", "-o", "remount,size=64m", world.filesystem);
      expect(await node.reconcile()).to.eql({ state: "Shared" });
      expect(statSync(shared(path)).size).to.equal(20 * 2 ** 20);
    });
  }

  it("returns to the local homes if the agent was killed during a copy", async () => {
    node.addLocalHome({ a: "a" });
    write(node.paths.holdJobs, "");
    sh(node.paths.guardProgram, "cover", node.paths.prefix);
    node.unmountFilesystem();
    expect(await node.reconcile()).to.eql({ state: "Local" });
    expectLocal();
  });

  it("does not cover a /shared that is a link", async () => {
    symlinkSync(node.at("etc"), node.paths.shared);
    expect((await node.reconcile())?.message).to.include("/shared is a link");
  });
});
