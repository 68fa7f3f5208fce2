/** Stages packages for libexec/upgrade-node, which installs them and rolls them back without any help from bootstrap. */
import { existsSync } from "node:fs";
import { copyFile, mkdir, mkdtemp, rm, stat, writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { readGpus } from "@cluster-os/hardware";
import { describeError, type Timeouts } from "@cluster-os/std";
import { readFileIfExists, waitFor, writeFileAtomic } from "@cluster-os/std/drivers";
import type {
  BundleCheck,
  InstallAttempt,
  InstallOptions,
  PackageSource,
  ReleaseInstaller,
} from "./installer.ts";
import { readManifest, readPackage } from "./packages/bundle.ts";
import { download, downloadedFile } from "./packages/download.ts";
import { workingGpus } from "./packages/drivers.ts";
import { examine } from "./packages/examine.ts";
import { queryPackage, runIn } from "../dpkg.ts";
import { isOwn } from "./packages/selection.ts";

/** The number is the version of the directory's layout. */
const DIRECTORY = "/var/lib/cluster-os/upgrade-attempt-1";
const SCRIPT = `${DIRECTORY}/upgrade-node`;
const UPDATED = "var/lib/cluster-os/debian-updated";
/** Their daemons may convert data as soon as they start, so a completed installation of them is not undone. */
const STATEFUL_SOURCES = ["ceph", "mariadb"];
const UNIT = "cluster-os-upgrade.service";
/** Debian's updates and an initramfs take longest. */
const INSTALL_SECONDS = { own: 900, debian: 3600 };

const UNIT_FILE = `# Written by bootstrap. No package owns this unit or its script, so a broken release cannot prevent its own rollback.
[Unit]
Description=Cluster-OS: install a release, and roll it back unless it is confirmed
ConditionPathExists=${DIRECTORY}/phase
StartLimitIntervalSec=0

[Service]
ExecStart=/bin/sh ${SCRIPT} supervise
Restart=on-failure
RestartSec=10

[Install]
WantedBy=multi-user.target
`;

const PHASES: Readonly<Record<string, InstallAttempt["phase"]>> = {
  trial: "trial",
  confirmed: "confirmed",
  "rolling-back": "rolling-back",
  returning: "rolling-back",
  failed: "failed",
};

export function releaseInstaller(timeouts: Timeouts, root = "/"): ReleaseInstaller {
  let isStarted = false;
  return {
    version: () => queryPackage(root, "cluster-os", "Version"),
    download: (apt) => download(root, apt, timeouts),
    check: (source, { debian }) => check(root, source, debian),
    start: async (source, options) => {
      if ((await readAttempt(root))?.id !== options.id) {
        await awaitLastAttempt(root, timeouts);
        await stage(root, source, options, timeouts);
      }
      await runIn(root, ["systemctl", "start", UNIT]);
    },
    attempt: async () => {
      const attempt = await readAttempt(root);
      // The previous bootstrap may have exited between staging an attempt and starting it.
      if (!isStarted && attempt?.phase === "installing") {
        await runIn(root, ["systemctl", "start", UNIT]);
        isStarted = true;
      }
      return attempt?.phase === "trial" ? { ...attempt, problem: await missingGpus(root) } : attempt;
    },
    confirm: async () => {
      await runIn(root, ["sh", SCRIPT, "confirm"]).catch((cause: unknown) => {
        throw new Error(`cannot confirm the upgrade: ${describeError(cause)}`, { cause });
      });
      if (existsSync(join(root, DIRECTORY, "is-update"))) await recordUpdate(root, Date.now());
    },
    updatedAt: () => updatedAt(root),
    recordUpdate: () => recordUpdate(root, Date.now()),
  };
}

/** Whether the installed packages may still be replaced by the previous ones. */
export async function mayRollBack(root: string = "/"): Promise<boolean> {
  const attempt = await readAttempt(root);
  return attempt !== undefined && attempt.phase !== "confirmed" && attempt.phase !== "failed";
}

async function updatedAt(root: string): Promise<number> {
  const recorded = Date.parse(String(await readFileIfExists(join(root, UPDATED))).trim());
  return recorded || (await stat(join(root, "var/lib/dpkg/info/base-files.list"))).mtime.getTime();
}

async function recordUpdate(root: string, time: number): Promise<void> {
  await writeFileAtomic(join(root, UPDATED), `${new Date(time).toISOString()}\n`, { mode: 0o644 });
}

async function missingGpus(root: string): Promise<string | undefined> {
  const required = Number(String((await readFileIfExists(join(root, DIRECTORY, "gpus"))) ?? 0));
  const working = required > 0 ? workingGpus(await readGpus(root)) : 0;
  return working < required ? `only ${working} of its ${required} GPUs work` : undefined;
}

async function check(root: string, source: PackageSource, debian: boolean): Promise<BundleCheck> {
  const scratch = await mkdtemp(join(root, "run/cluster-os-bundle-"));
  try {
    const offer = typeof source === "string" ? await readManifest(source, root, scratch) : source;
    const plan = await examine(root, `/${relative(root, scratch)}`, offer, debian);
    if (typeof source === "string") for (const one of offer.packages) await readPackage(source, one);
    return plan.check;
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

async function readAttempt(root: string): Promise<InstallAttempt | undefined> {
  const read = async (name: string) =>
    (await readFileIfExists(join(root, DIRECTORY, name)))?.toString().trim();
  const [id, phase] = [await read("id"), await read("phase")];
  if (id === undefined || phase === undefined) return undefined;
  return { id, phase: PHASES[phase] ?? "installing", reason: await read("reason") };
}

/** The script disables its unit last. */
async function awaitLastAttempt(root: string, timeouts: Timeouts): Promise<void> {
  const last = await readAttempt(root);
  if (!last) return;
  if (last.phase !== "confirmed" && last.phase !== "failed")
    throw new Error(`an earlier upgrade is still in the phase ${last.phase}; try again when it has ended`);
  await waitFor(async () => !existsSync(join(root, "etc/systemd/system/multi-user.target.wants", UNIT)), {
    what: `the end of ${UNIT}`,
    timeoutMs: timeouts.ms(60_000),
    everyMs: 1000,
  });
}

/** An attempt exists once it has a phase, so that file is removed first and written last. */
async function stage(
  root: string,
  source: PackageSource,
  { id, debian, timeoutSeconds }: InstallOptions,
  timeouts: Timeouts,
): Promise<void> {
  const directory = join(root, DIRECTORY);
  await rm(join(directory, "phase"), { force: true });
  await rm(directory, { recursive: true, force: true });
  await mkdir(directory, { recursive: true });
  const offer = typeof source === "string" ? await readManifest(source, root, directory) : source;
  const { check, packages, replaced, aptArguments, gpus } = await examine(root, DIRECTORY, offer, debian);
  for (const one of packages) {
    if (typeof source === "string") await readPackage(source, one, join(directory, "apt"));
    else await copyFile(join(root, downloadedFile(source, one)), join(directory, "apt", `${one.name}.deb`));
  }
  if (typeof source !== "string") await rm(join(root, source.directory), { recursive: true, force: true });
  const debianPackages = replaced.filter((one) => !isOwn(one));
  const isUpdate = debian && (typeof source !== "string" || debianPackages.length > 0);
  // A rollback of base-files would otherwise look like an update.
  if (debianPackages.some(({ name }) => name === "base-files"))
    await recordUpdate(root, await updatedAt(root));
  const files: Readonly<Record<string, readonly (string | number)[]>> = {
    id: [id],
    "apt-arguments": aptArguments,
    "own-packages": replaced.filter(isOwn).map((one) => one.id),
    "debian-packages": debianPackages.map((one) => one.id),
    "stateful-packages": debianPackages
      .filter((one) => STATEFUL_SOURCES.includes(one.source))
      .map((one) => one.id),
    "added-packages": check.changes.filter(({ from }) => from === undefined).map(({ name }) => name),
    gpus: [gpus],
    ...(typeof source !== "string" && source.driver && { driver: [source.driver] }),
    "install-seconds": [timeouts.seconds(INSTALL_SECONDS[debian ? "debian" : "own"])],
    "trial-seconds": [Math.ceil(timeoutSeconds)],
    elapsed: [0],
    ...(isUpdate && { "is-update": [] }),
    ...(check.needsReboot && { "needs-reboot": [] }),
  };
  for (const [name, lines] of Object.entries(files))
    await writeFile(join(directory, name), lines.map((line) => `${line}\n`).join(""));
  await copyFile(join(root, "usr/lib/cluster-os/libexec/upgrade-node"), join(root, SCRIPT));
  await writeFileAtomic(join(root, "etc/systemd/system", UNIT), UNIT_FILE, { mode: 0o644 });
  await runIn(root, ["systemctl", "enable", UNIT]);
  await runIn(root, ["sync", "--file-system", DIRECTORY, "/etc"]);
  await writeFileAtomic(join(directory, "phase"), "preparing\n", { mode: 0o644 });
}
