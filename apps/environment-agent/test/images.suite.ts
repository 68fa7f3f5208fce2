import { existsSync } from "node:fs";
import { open, readdir, rm, writeFile } from "node:fs/promises";
import {
  environmentPrefix,
  ENVIRONMENTS_STATE_DIRECTORY,
  environmentStorePath,
  environmentVolumePath,
  STORAGE_MOUNT_POINT,
  type EnvironmentManifest,
} from "@cluster-os/api";
import { expect } from "chai";
import { execa } from "execa";
import { digestOf, writeJson } from "../src/drivers/files.ts";
import { readMounts, unmount } from "../src/drivers/mounts.ts";
import { IMAGES_DIRECTORY, localDirectory } from "../src/local/image.ts";
import { readStoreRecord, STORE_RECORD_PATH } from "../src/state.ts";
import {
  asUser,
  desire,
  emptyDisk,
  makeVersion,
  NEW,
  newNode,
  OLD,
  reboot,
  settle,
  syncOnly,
} from "./node.ts";

const LOCAL_IMAGE = `${localDirectory(OLD)}/image.sqfs`;
const MOUNTED = { images: [{ id: OLD, state: "Mounted" }], defaults: { science: OLD }, buildsSources: true };
const RETIRED = { remove: [{ id: OLD, at: "2999-01-01T00:00:00Z" }] };

const versionOf = (name: string) => asUser("/opt/cluster-os/run", name, "which-version");
const damage = (path: string) => writeFile(path, Buffer.alloc(1024), { flag: "r+" });
const mountsOfOld = async () => (await readMounts()).filter(({ target }) => target.includes(OLD));

describe("images", () => {
  let old: EnvironmentManifest;

  beforeEach(async () => {
    await newNode();
    old = await makeVersion(OLD);
    await desire([old]);
  });

  it("are fetched and mounted once", async () => {
    expect((await syncOnly()).images[0]?.state).to.equal("Fetching");
    expect(await versionOf("science")).to.contain("is not on this node");
    expect(await settle()).to.deep.equal(MOUNTED);
    const mounts = await mountsOfOld();
    await settle();
    expect(await mountsOfOld()).to.deep.equal(mounts);
    expect(await versionOf("science")).to.equal(OLD);
  });

  it("stay beside a new default", async () => {
    await settle();
    await desire([await makeVersion(NEW), old]);
    expect((await settle()).images[1]).to.deep.equal({ id: OLD, state: "Mounted", inUse: false });
    expect([await versionOf("science"), await versionOf(`science/${OLD}`)]).to.deep.equal([NEW, OLD]);
  });

  it("return after a boot without the shared file system", async () => {
    await settle();
    await reboot();
    await unmount(STORAGE_MOUNT_POINT);
    expect(await syncOnly()).to.deep.equal(MOUNTED);
    expect(await versionOf("science")).to.equal(OLD);
  });

  it("wait for the shared file system without failing", async () => {
    await unmount(STORAGE_MOUNT_POINT);
    expect((await settle()).images[0]?.state).to.equal("Fetching");
    await emptyDisk(STORAGE_MOUNT_POINT);
    await desire([await makeVersion(OLD)]);
    expect(await settle()).to.deep.equal(MOUNTED);
  });

  it("have a volume that stays read-only when a pod mounts it writable", async () => {
    await settle();
    const pod = `mount --rbind ${environmentVolumePath(OLD)} /opt/cluster-os && mount -o remount,bind,rw /opt/cluster-os
      /opt/cluster-os/run science which-version; touch /opt/cluster-os/run`;
    const { stdout, stderr } = await execa("unshare", ["--mount", "sh", "-c", pod], { reject: false });
    expect(stdout).to.equal(OLD);
    expect(stderr).to.contain("Read-only file system");
  });

  it("are not mounted at boot if they are damaged, but fetched again", async () => {
    await settle();
    await reboot();
    await damage(LOCAL_IMAGE);
    await syncOnly();
    expect(await mountsOfOld()).to.deep.equal([]);
    expect(await settle()).to.deep.equal(MOUNTED);
  });

  for (const [what, harm] of Object.entries({ damaged: damage, deleted: rm })) {
    it(`are repaired when ${what} while in use`, async () => {
      await settle();
      {
        await using _busy = await open(environmentPrefix(OLD));
        await harm(LOCAL_IMAGE);
        expect((await syncOnly()).images[0]?.state).to.equal("Fetching");
        expect(await settle()).to.deep.equal(MOUNTED);
        expect(await digestOf(LOCAL_IMAGE)).to.equal(old.digest);
        expect(await versionOf("science")).to.equal(OLD);
      }
      await desire([], RETIRED);
      await settle();
      expect(await mountsOfOld()).to.deep.equal([]);
    });
  }

  it("are rejected if the stored copy is damaged, and the previous version keeps working", async () => {
    await desire([old, await makeVersion(NEW)]);
    await damage(`${environmentStorePath(NEW)}/image.sqfs`);
    expect((await settle()).images[1]?.message).to.contain("does not match its digest");
    expect(await readdir(IMAGES_DIRECTORY)).to.deep.equal([OLD]);
    expect(await versionOf("science")).to.equal(OLD);
  });

  it("stay mounted when a rebuild changes the digest, which applies to the next copy", async () => {
    await settle();
    const rebuilt = await makeVersion(OLD, { content: "rebuilt" });
    await desire([rebuilt]);
    expect(await syncOnly()).to.deep.equal(MOUNTED);
    expect(await digestOf(LOCAL_IMAGE)).to.equal(old.digest);
    await damage(LOCAL_IMAGE);
    expect(await settle()).to.deep.equal(MOUNTED);
    expect(await digestOf(LOCAL_IMAGE)).to.equal(rebuilt.digest);
  });

  it("are rejected if they match the stored manifest but not the desired state", async () => {
    await makeVersion(OLD, { content: "other" });
    expect((await settle()).images[0]?.message).to.contain("does not match its digest");
    expect(await readdir(IMAGES_DIRECTORY)).to.deep.equal([]);
  });

  it("wait for room on a full disk", async () => {
    await emptyDisk(ENVIRONMENTS_STATE_DIRECTORY, "1m");
    await desire([old]);
    expect((await settle()).images[0]?.message).to.contain("disk is full");
    await execa("mount", ["-o", "remount,size=1g", ENVIRONMENTS_STATE_DIRECTORY]);
    const record = await readStoreRecord();
    for (const failure of Object.values(record.failures)) failure.retryAt = 0;
    await writeJson(STORE_RECORD_PATH, record);
    expect(await settle()).to.deep.equal(MOUNTED);
  });

  it("stay when the desired state merely omits them", async () => {
    await settle();
    await desire([]);
    await settle();
    expect(await versionOf(environmentPrefix(OLD))).to.equal(OLD);
    expect(existsSync(environmentStorePath(OLD))).to.equal(true);
  });

  it("are removed only when no process names them and no file is open", async () => {
    await settle();
    await desire([], RETIRED);
    const kept = [{ id: OLD, state: "Mounted", inUse: true }];
    const job = execa("cat", { env: { CONDA_PREFIX: environmentPrefix(OLD) } });
    expect((await settle()).images).to.deep.equal(kept);
    job.stdin.end();
    await job;
    const file = await open(environmentPrefix(OLD));
    expect((await settle()).images).to.deep.equal(kept);
    await file.close();
    expect(await settle()).to.deep.equal({ images: [], buildsSources: true });
    const paths = [environmentPrefix, localDirectory, environmentStorePath, environmentVolumePath].map(
      (path) => path(OLD),
    );
    const catalog = ["modules", "defaults", "jupyter/kernels"].map(
      (path) => `/opt/cluster-os/${path}/science`,
    );
    expect([...paths, ...catalog].filter(existsSync)).to.deep.equal([]);
  });

  it("stay in the store if they were built again after their retirement", async () => {
    await desire([], { remove: [{ id: OLD, at: "2001-01-01T00:00:00Z" }] });
    await settle();
    expect(existsSync(environmentStorePath(OLD))).to.equal(true);
  });
});
