import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { run, tryRun, withCleanUp } from "@cluster-os/disks";
import { InstallError } from "../error.ts";
import { progressLines, type Screen } from "../screen.ts";
import { withChroot } from "./chroot.ts";
import { fetchPackage, type ServedPackage } from "./server.ts";

/** On the new disk, because the memory holds the system image. */
const DIRECTORY = "/var/cache/cluster-os-installer";
const SERVICE_POLICY = "usr/sbin/policy-rc.d";

/** Brings the unpacked system to the cluster's version. A package that it lacks is added only as a dependency. */
export async function installPackages(
  root: string,
  server: string,
  packages: readonly ServedPackage[],
  screen: Pick<Screen, "show" | "log">,
): Promise<void> {
  if (packages.length === 0) return;
  await mkdir(join(root, DIRECTORY), { recursive: true });
  const progress = progressLines(screen, "Downloading the cluster's newer packages");
  const files: string[] = [];
  const names: string[] = [];
  for (const served of packages) {
    progress(files.length / packages.length);
    // apt would decode the percent signs in a file name.
    const file = join(DIRECTORY, `${served.sha256}.deb`);
    await fetchPackage(server, served, join(root, file));
    files.push(file);
    names.push(await run("dpkg-deb", ["--field", join(root, file), "Package"]));
  }
  progress(1);

  screen.show("Installing the cluster's newer packages");
  await writeFile(join(root, SERVICE_POLICY), "#!/bin/sh\nexit 101\n", { mode: 0o755 });
  await withCleanUp(
    () => withChroot(root, () => upgrade(root, files, names, screen)),
    async () => {
      await rm(join(root, SERVICE_POLICY));
      await rm(join(root, DIRECTORY), { recursive: true });
      // A package may have created a machine ID, which marks a system that has been booted.
      await writeFile(join(root, "etc/machine-id"), "");
    },
  );
}

async function upgrade(
  root: string,
  files: readonly string[],
  names: readonly string[],
  screen: Pick<Screen, "log">,
): Promise<void> {
  const options = [
    ...["Dir::Etc::SourceList=/dev/null", "Dir::Etc::SourceParts=/dev/null", "Dpkg::Use-Pty=0"],
    ...["DPkg::Options::=--force-confdef", "DPkg::Options::=--force-confold"],
    // The whole file system is flushed before the installation counts as finished.
    "DPkg::Options::=--force-unsafe-io",
  ];
  const { exitCode, stdout, stderr } = await tryRun("chroot", [
    ...[root, "env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "--yes", "--no-install-recommends"],
    ...options.map((option) => `--option=${option}`),
    ...files.map((file) => `--with-source=${file}`),
    ...["--only-upgrade", "--no-remove", "install", "--", ...names],
  ]);
  const lines = `${stdout}\n${stderr}`.split("\n").filter((line) => line.trim() !== "");
  for (const line of lines) screen.log(line);
  if (exitCode === 0) return;
  throw new InstallError(
    "the cluster's newer packages could not be installed:",
    ...lines.slice(-6).map((line) => `  ${line}`),
    "Install this PC from a stick of the cluster's version.",
  );
}
