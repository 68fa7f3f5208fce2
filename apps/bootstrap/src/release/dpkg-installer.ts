/** Stages a bundle for libexec/upgrade-node, which installs it and rolls it back without any help from bootstrap. */
import { existsSync } from "node:fs";
import { copyFile, mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { describeError, type Timeouts } from "@cluster-os/std";
import { readFileIfExists, waitFor, writeFileAtomic } from "@cluster-os/std/drivers";
import type { BundleCheck, InstallAttempt, InstallOptions, ReleaseInstaller } from "./installer.ts";
import { readManifest, readPackage } from "./packages/bundle.ts";
import { examine } from "./packages/examine.ts";
import { runIn } from "./packages/host.ts";
import { isOwn } from "./packages/selection.ts";

/** The number is the version of the directory's layout. */
const DIRECTORY = "/var/lib/cluster-os/upgrade-attempt-1";
const SCRIPT = `${DIRECTORY}/upgrade-node`;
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
    version: () => runIn(root, ["dpkg-query", "--show", "--showformat=${Version}", "cluster-os"]),
    check: (bundle, { debian }) => check(root, bundle, debian),
    start: async (bundle, options) => {
      if ((await readAttempt(root))?.id !== options.id) {
        await awaitLastAttempt(root, timeouts);
        await stage(root, bundle, options, timeouts);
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
      return attempt;
    },
    confirm: async () => {
      await runIn(root, ["sh", SCRIPT, "confirm"]).catch((cause: unknown) => {
        throw new Error(`cannot confirm the upgrade: ${describeError(cause)}`, { cause });
      });
    },
  };
}

async function check(root: string, bundle: string, debian: boolean): Promise<BundleCheck> {
  const scratch = await mkdtemp(join(root, "run/cluster-os-bundle-"));
  try {
    const manifest = await readManifest(bundle, root, scratch);
    const { version, isCurrent, needsReboot } = await examine(
      root,
      `/${relative(root, scratch)}`,
      manifest,
      debian,
    );
    for (const one of manifest.packages) await readPackage(bundle, one);
    return { version, isCurrent, needsReboot };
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
  bundle: string,
  { id, debian, timeoutSeconds }: InstallOptions,
  timeouts: Timeouts,
): Promise<void> {
  const directory = join(root, DIRECTORY);
  await rm(join(directory, "phase"), { force: true });
  await rm(directory, { recursive: true, force: true });
  await mkdir(directory, { recursive: true });
  const manifest = await readManifest(bundle, root, directory);
  const { changes, aptArguments, needsReboot } = await examine(root, DIRECTORY, manifest, debian);
  for (const one of changes) await readPackage(bundle, one, join(directory, "apt"));
  const files: Readonly<Record<string, readonly (string | number)[]>> = {
    id: [id],
    "apt-arguments": aptArguments,
    "own-packages": changes.filter(isOwn).map(({ name }) => name),
    "install-seconds": [timeouts.seconds(INSTALL_SECONDS[debian ? "debian" : "own"])],
    "trial-seconds": [Math.ceil(timeoutSeconds)],
    elapsed: [0],
    ...(needsReboot && { "needs-reboot": [] }),
  };
  for (const [name, lines] of Object.entries(files))
    await writeFile(join(directory, name), lines.map((line) => `${line}\n`).join(""));
  await copyFile(join(root, "usr/lib/cluster-os/libexec/upgrade-node"), join(root, SCRIPT));
  await writeFileAtomic(join(root, "etc/systemd/system", UNIT), UNIT_FILE, { mode: 0o644 });
  await runIn(root, ["systemctl", "enable", UNIT]);
  await runIn(root, ["sync", "--file-system", DIRECTORY, "/etc"]);
  await writeFileAtomic(join(directory, "phase"), "preparing\n", { mode: 0o644 });
}
