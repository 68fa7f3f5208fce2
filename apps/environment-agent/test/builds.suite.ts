import { hash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readdir, readFile, rm, stat, symlink, writeFile } from "node:fs/promises";
import {
  EnvironmentBuildReport,
  ENVIRONMENTS_STORE_DIRECTORY,
  environmentStorePath,
  environmentUploadsPath,
  STORAGE_MOUNT_POINT,
  type EnvironmentBuild,
} from "@cluster-os/api";
import { ASSIGNED_BUILD_PATH, BUILD_REPORT_PATH } from "@cluster-os/environments/node";
import { silentLogger } from "@cluster-os/std";
import { readJsonIfValid } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { execa } from "execa";
import { runBuilds } from "../src/build/supervisor.ts";
import { BUILD_USER, INPUT, OUTPUT, PROGRESS, UPLOADS } from "../src/build/workspace.ts";
import { digestOf, writeJson } from "../src/drivers/files.ts";
import { unmount } from "../src/drivers/mounts.ts";
import { asArm64, emptyDisk, makeVersion, NEW, newNode } from "./node.ts";

const STORED_IMAGE = `${environmentStorePath(NEW)}/image.sqfs`;
const BUILD: EnvironmentBuild = {
  id: "1".repeat(16),
  name: "science",
  node: "n-a",
  lockKey: "2".repeat(16),
  settings: { version: 1 },
  request: { version: 1, channels: ["conda-forge"], dependencies: ["tool"] },
};
const RETRY = { id: "3".repeat(16) };

/** `runBuilder` takes the place of the builder's systemd unit. */
async function attempt(
  runBuilder: () => Promise<string>,
  more: Partial<EnvironmentBuild> = {},
  stopBuilder = async () => {},
) {
  await writeJson(ASSIGNED_BUILD_PATH, { ...BUILD, ...more });
  await runBuilds({ start: async () => {}, runBuilder, stopBuilder }, silentLogger);
  return readJsonIfValid(BUILD_REPORT_PATH, EnvironmentBuildReport);
}

async function succeed(platform = "linux-64"): Promise<string> {
  await makeVersion(NEW, { directory: `${OUTPUT}/draft`, platform });
  await execa("sh", ["-c", `chown ${BUILD_USER} draft/* && mv draft/* .`], { cwd: OUTPUT });
  return "success";
}

const mustNotRun = () => Promise.reject(new Error("the builder ran"));

describe("builds", () => {
  beforeEach(newNode);

  it("are published as root's files, and run once", async () => {
    const report = await attempt(succeed);
    expect(report?.image).to.include({ id: NEW, digest: await digestOf(STORED_IMAGE), hasKernel: true });
    expect(await stat(STORED_IMAGE)).to.include({ uid: 0, mode: 0o100644 });
    expect(await readdir(environmentStorePath(NEW))).to.have.members([
      "image.sqfs",
      "lock.json",
      "lock.txt",
      "manifest.json",
    ]);
    expect(existsSync(OUTPUT)).to.equal(false);
    expect(await attempt(mustNotRun)).to.deep.equal(report);
  });

  it("are stored beside the x86-64 image of the same version on ARM64", async () => {
    const x86 = await makeVersion(NEW, { content: "other bytes" });
    const report = await asArm64(() => attempt(() => succeed("linux-aarch64")));
    expect(report?.image?.digest).to.equal(
      await digestOf(`${environmentStorePath(NEW, "arm64")}/image.sqfs`),
    );
    expect(await digestOf(STORED_IMAGE)).to.equal(x86.digest);
  });

  it("keep an intact stored image, and replace a damaged one", async () => {
    const { digest } = await makeVersion(NEW, { content: "other bytes" });
    expect((await attempt(succeed))?.image?.digest).to.equal(digest);
    await writeFile(STORED_IMAGE, "damaged");
    expect((await attempt(succeed, RETRY))?.image?.digest).to.equal(await digestOf(STORED_IMAGE));
  });

  it("report the builder's own words", async () => {
    const failure = { stage: "Solving", reason: "Unsolvable", message: "No candidates were found for tool" };
    const input = JSON.stringify({ version: 1, event: "failure", retryable: false, ...failure });
    const report = await attempt(async () => {
      await execa("setpriv", [`--reuid=${BUILD_USER}`, "tee", `${PROGRESS}/event.json`], { input });
      return "exit-code";
    });
    expect(report).to.include({ state: "Failed", transient: false, ...failure });
  });

  it("pass the lock of a killed attempt to the next", async () => {
    expect((await attempt(() => succeed().then(() => "oom-kill")))?.message).to.contain("out of memory");
    let lock;
    await attempt(async () => {
      lock = await readFile(`${INPUT}/lock.json`, "utf8");
      return succeed();
    }, RETRY);
    expect(lock).to.equal(`lock of ${NEW}`);
  });

  it("give the builder the local packages, and name one that is missing", async () => {
    const sha256 = hash("sha256", "packed");
    const uploads = [{ sha256, fileName: "mine.tar.gz" }];
    const request = { version: 1, channels: [], dependencies: [], uploads } as const;
    const report = await attempt(mustNotRun, { request });
    expect(report?.message).to.contain("mine.tar.gz; run cluster-os env update science");
    expect(report?.transient).to.equal(false);

    await mkdir(environmentUploadsPath("science"), { recursive: true, mode: 0o700 });
    await writeFile(`${environmentUploadsPath("science")}/${sha256}`, "packed");
    const asBuilder = [`--reuid=${BUILD_USER}`, `--regid=${BUILD_USER}`, "--clear-groups"];
    let content;
    const read = async () => {
      content = (await execa("setpriv", [...asBuilder, "cat", `${INPUT}/uploads/${sha256}`])).stdout;
      return succeed();
    };
    await attempt(read, { request, ...RETRY });
    expect(content).to.equal("packed");
    expect(existsSync(UPLOADS)).to.equal(false);
  });

  const replacements = {
    "a link": (path: string) => symlink(`${INPUT}/settings.json`, path),
    "a pipe": (path: string) => execa("setpriv", [`--reuid=${BUILD_USER}`, "mkfifo", path]),
    "another user's file": (path: string) => writeFile(path, "root's"),
  };
  for (const [what, create] of Object.entries(replacements)) {
    it(`publish nothing if an output is ${what}`, async () => {
      const report = await attempt(async () => {
        await succeed();
        await rm(`${OUTPUT}/lock.txt`);
        await create(`${OUTPUT}/lock.txt`);
        return "success";
      });
      expect(report?.message).to.contain("lock.txt");
      expect(await readdir(ENVIRONMENTS_STORE_DIRECTORY)).to.deep.equal(["locks"]);
    });
  }

  it("report when the shared file system is full or missing", async () => {
    await emptyDisk(STORAGE_MOUNT_POINT, "8k");
    expect(await attempt(succeed)).to.include({ reason: "DiskFull", transient: true });
    await unmount(STORAGE_MOUNT_POINT);
    expect((await attempt(mustNotRun, RETRY))?.message).to.contain("not mounted");
  });

  it("name a full Ceph as a possible cause of EACCES", async () => {
    const report = await attempt(() =>
      Promise.reject(Object.assign(new Error("denied"), { code: "EACCES" })),
    );
    expect(report?.message).to.contain("denied; shared storage may be full");
  });

  it("stop when they are withdrawn", async () => {
    let stop: ((result: string) => void) | undefined;
    const run = async () => {
      const stopped = new Promise<string>((resolve) => (stop = resolve));
      await writeJson(ASSIGNED_BUILD_PATH, null);
      return stopped;
    };
    expect((await attempt(run, {}, async () => stop?.("signal")))?.reason).to.equal("Cancelled");
  });

  it("fail for a retry if their supervisor was killed", async () => {
    await writeJson(BUILD_REPORT_PATH, { id: BUILD.id, state: "Running" });
    expect(await attempt(mustNotRun)).to.include({ reason: "Interrupted", transient: true });
  });

  it("verify an imported image", async () => {
    const image = await makeVersion(NEW);
    expect((await attempt(mustNotRun, { image }))?.solution?.packages).to.deep.equal(["tool=1.0"]);
    await writeFile(STORED_IMAGE, "damaged");
    expect(await attempt(mustNotRun, { image, ...RETRY })).to.include({
      reason: "InvalidImage",
      transient: false,
    });
  });
});
