import { existsSync } from "node:fs";
import { open, readFile, rm, writeFile } from "node:fs/promises";
import {
  ENVIRONMENT_MODULES_DIRECTORY,
  environmentPrefix,
  ENVIRONMENTS_REPORT_PATH,
  STORAGE_MOUNT_POINT,
  type EnvironmentManifest,
} from "@cluster-os/api";
import { WAKE_PATH } from "@cluster-os/environments/node";
import { expect } from "chai";
import { execa } from "execa";
import { unmount } from "../src/drivers/mounts.ts";
import { localDirectory } from "../src/local/image.ts";
import { SETTLED_PATH } from "../src/local/settled.ts";
import { removeVolume } from "../src/local/volume.ts";
import { desire, makeVersion, NEW, newNode, OLD, settle, syncOnly } from "./node.ts";

async function mustSync(): Promise<boolean> {
  const { exitCode, stderr } = await execa("/usr/lib/cluster-os/libexec/environment-check", {
    reject: false,
  });
  expect(stderr).to.equal("");
  expect(exitCode).to.be.oneOf([0, 1]);
  return exitCode === 0;
}

/** Runs the unit as its timer does, until the check skips it. */
async function runUntilIdle(): Promise<void> {
  for (let run = 0; await mustSync(); run++) {
    expect(run, "runs of sync").to.be.below(3);
    await settle();
  }
}

describe("the check before sync", () => {
  let old: EnvironmentManifest;

  beforeEach(async () => {
    await newNode();
    old = await makeVersion(OLD);
    await desire([old]);
    await runUntilIdle();
  });

  it("skips a node without a desired state, or without environments", async () => {
    await newNode();
    expect(await mustSync()).to.equal(false);
    await desire([]);
    expect(await mustSync()).to.equal(true);
    await runUntilIdle();
  });

  const changes: Record<string, () => Promise<unknown>> = {
    "a request": () => writeFile(WAKE_PATH, ""),
    "a lost mount": () => unmount(environmentPrefix(OLD)),
    "a lost volume": () => removeVolume(OLD),
    "a damaged image": () => writeFile(`${localDirectory(OLD)}/image.sqfs`, "damage", { flag: "r+" }),
    "a deleted modulefile": () => rm(`${ENVIRONMENT_MODULES_DIRECTORY}/science/${OLD}.lua`),
    "a foreign modulefile": () => writeFile(`${ENVIRONMENT_MODULES_DIRECTORY}/science/other.lua`, ""),
    "a deleted report": () => rm(ENVIRONMENTS_REPORT_PATH),
    "a damaged record": () => writeFile(SETTLED_PATH, "file"),
    "an expired record": async () =>
      writeFile(SETTLED_PATH, (await readFile(SETTLED_PATH, "utf8")).replace(/^until \d+/, "until 1")),
  };
  for (const [what, change] of Object.entries(changes))
    it(`runs it after ${what}`, async () => {
      await change();
      expect(await mustSync()).to.equal(true);
      expect(existsSync(WAKE_PATH)).to.equal(false);
      await settle();
      await runUntilIdle();
    });

  it("runs it for as long as an image is missing", async () => {
    await desire([await makeVersion(NEW), old]);
    await unmount(STORAGE_MOUNT_POINT);
    await settle();
    await settle();
    expect(await mustSync()).to.equal(true);
  });

  it("runs it when an old version starts or stops being used, so that it is removed", async () => {
    const next = await makeVersion(NEW);
    await desire([next, old]);
    await runUntilIdle();
    const job = execa("cat", { env: { CONDA_PREFIX: environmentPrefix(OLD) } });
    try {
      expect(await mustSync()).to.equal(true);
      await desire([next], { remove: [{ id: OLD, at: "2999-01-01T00:00:00Z" }] });
      await runUntilIdle();
      expect(existsSync(localDirectory(OLD))).to.equal(true);
    } finally {
      job.stdin.end();
      await job;
    }
    {
      await using _busy = await open(environmentPrefix(OLD));
      expect(await mustSync()).to.equal(true);
      await syncOnly();
      await syncOnly();
    }
    await runUntilIdle();
    expect(existsSync(localDirectory(OLD))).to.equal(false);
  });
});
