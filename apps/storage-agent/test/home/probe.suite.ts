import { closeSync, existsSync, mkdirSync, openSync, readdirSync, statSync } from "node:fs";
import { delay, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { execaSync } from "execa";
import { ProbeProcess } from "../../src/drivers/probe.ts";
import { LIBEXEC, newFilesystem, read, sh, useWorld } from "./nodes.ts";

const PROGRAM = `${LIBEXEC}/storage-probe`;
const failureOf = (call: Promise<unknown>) => call.then(() => "no failure", String);
const until = (what: string, check: () => boolean) => waitFor(check, { what, timeoutMs: 60_000 });
/** The highest ID of a process or thread that this PID namespace has used. */
const lastPid = () => read("/proc/sys/kernel/ns_last_pid");

describe("the probe", () => {
  const world = useWorld();

  it("starts no process or thread for repeated calls", async () => {
    using probe = new ProbeProcess(PROGRAM);
    await probe.stat(world.filesystem);
    const before = lastPid();
    for (let pass = 0; pass < 20; pass++) {
      await probe.stat(world.filesystem);
      await probe.list(world.base, ["trusted.missing"]);
      await probe.hasFiles([world.filesystem], "/etc/skel", 0);
    }
    expect(lastPid()).to.equal(before);
  });

  it("reads the start of a file, but follows no link and waits for no pipe", async () => {
    using probe = new ProbeProcess(PROGRAM);
    const at = (name: string): string => `${world.filesystem}/${name}`;
    execaSync("sh", ["-ec", "seq 1000 >file; ln -s file link; mkfifo pipe"], { cwd: world.filesystem });
    expect(await probe.readStart(at("file"))).to.have.length(64);
    expect([await probe.readStart(at("missing")), await probe.readStart(at("pipe"))]).to.deep.equal(["", ""]);
    expect(await failureOf(probe.readStart(at("link")))).to.include("symbolic links");
  });

  it("responds while a call hangs on a FUSE mount, and reports when that mount is disconnected", async function () {
    if (!existsSync("/dev/fuse")) this.skip();
    using probe = new ProbeProcess(PROGRAM);
    const path = `${world.base}/fuse`;
    mkdirSync(path);
    // Nothing reads the device, so every request waits until it is closed.
    const device = openSync("/dev/fuse", "r+");
    const options = "fd=0,rootmode=40000,user_id=0,group_id=0";
    execaSync("mount", ["-i", "--no-canonicalize", "-t", "fuse", "-o", options, "silent", path], {
      stdio: [device as 3, "pipe", "pipe"],
    });
    const hanging = failureOf(probe.stat(path));
    try {
      await probe.stat(world.filesystem);
      expect(await Promise.race([hanging, delay(200)])).to.equal(undefined);
    } finally {
      closeSync(device);
    }
    expect(await hanging).to.match(/not connected|connection abort/);
    expect(await failureOf(probe.stat(path))).to.include("not connected");
  });

  it("fires for the watched mounts only", async () => {
    using probe = new ProbeProcess(PROGRAM);
    let events = 0;
    using _subscription = probe.mountsChanged(`${world.base}/watched`)(() => (events += 1));
    await until("the first event", () => events === 1);
    newFilesystem(world.base, "watched-not");
    await delay(400);
    expect(events).to.equal(1);
    const watched = newFilesystem(world.base, "watched");
    await until("the mount's event", () => events === 2);
    sh("umount", watched);
    await until("the unmount's event", () => events === 3);
  });

  it("fails its pending calls when it is killed, and starts again", async () => {
    using probe = new ProbeProcess(PROGRAM);
    await probe.stat(world.filesystem);
    probe[Symbol.dispose]();
    expect(await failureOf(probe.stat(world.filesystem))).to.include("has stopped");
    await probe.stat(world.filesystem);
    expect(await failureOf(new ProbeProcess(`${world.base}/missing`).stat("/"))).to.include("ENOENT");
  });

  it("reads an open file to its end", async function () {
    if (!existsSync("/dev/loop-control")) this.skip();
    using probe = new ProbeProcess(PROGRAM, 0);
    // tmpfs supports direct reads only from Linux 6.6 on.
    const disk = `${world.base}/disk`;
    mkdirSync(disk);
    sh("mkfs.ext4", "-q", `${disk}.img`, "8M");
    sh("mount", "-o", "loop", `${disk}.img`, disk);
    expect(await probe.holdOpen(`${disk}/open`)).to.equal(undefined);
    expect(statSync(`${disk}/open`).size).to.equal(64 * 2 ** 20);
    expect(await failureOf(probe.holdOpen(`${disk}/missing/open`))).to.include("No such file");
    expect(readdirSync(disk)).to.have.members(["lost+found", "open"]);
  });
});
