/** Fetches Debian's updates with the node's apt, which verifies them. From then on they are installed like a bundle's packages. */
import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { GpuDriver } from "@cluster-os/api";
import { describeError, type Timeouts } from "@cluster-os/std";
import { readFileIfExists } from "@cluster-os/std/drivers";
import {
  architectureOf,
  codenameOf,
  fieldOf,
  installedPackages,
  requireRoom,
  runIn,
  type InstalledPackage,
} from "../../dpkg.ts";
import type { Update } from "../protocol.ts";
import { heldBack, resolve } from "./apt.ts";
import type { BundledPackage } from "./bundle.ts";
import { driverPackages, DRIVERS, requireDriverFits } from "./drivers.ts";
import { packagesInUse } from "./reboot.ts";
import { requiredBytes } from "./selection.ts";
import { forbid, SUPPORTED_SERIES_PINS } from "./series.ts";
import { mirrorSources, nodeSources, withComponents } from "./sources.ts";

/** apt downloads as the user _apt, which cannot enter /var/lib/cluster-os. */
const DOWNLOADS = "/var/cache/cluster-os-update";
const LISTS_MS = 900_000;
const PACKAGES_MS = 7_200_000;

/** Read after the node's own configuration, which keeps its keys, logins and proxies. */
const configuration = (directory: string): string => `Dir::Etc::SourceList "/dev/null";
Dir::Etc::SourceParts "${directory}/sources";
Dir::Etc::Preferences "${directory}/preferences";
Dir::State::Lists "${directory}/index/lists";
Dir::Cache "${directory}/index";
Acquire::Languages "none";
Acquire::AllowInsecureRepositories "false";
APT::Get::AllowUnauthenticated "false";
APT::Get::AutomaticRemove "false";
APT::Get::Remove "false";
APT::Install-Recommends "false";
`;

export interface Download {
  readonly directory: string;
  readonly packages: readonly BundledPackage[];
  readonly driver: GpuDriver | undefined;
  /** The packages to install even if nothing depends on them. */
  readonly requested: readonly string[];
  readonly inUse: readonly string[];
  readonly heldBack: readonly string[];
}

export function downloadedFile({ directory }: Download, { control }: BundledPackage): string {
  const parts = ["Package", "Version", "Architecture"].map((field) => fieldOf(control, field));
  return `${directory}/packages/${parts.join("_").replaceAll(":", "%3a")}.deb`;
}

export function proxyVariables(
  proxy: Update["apt"]["proxy"],
  direct: readonly string[] = [],
): Record<string, string> | undefined {
  const hosts = [...direct, ...(proxy?.noProxy ?? [])];
  return proxy && { http_proxy: proxy.url, https_proxy: proxy.url, no_proxy: hosts.join() };
}

/** With `only`, it fetches those packages and what they need, instead of the updates. */
export async function download(
  root: string,
  update: Update["apt"],
  timeouts: Timeouts,
  { directory = DOWNLOADS, only }: { readonly directory?: string; readonly only?: readonly string[] } = {},
): Promise<Download> {
  const apt = ["apt-get", `--config-file=${directory}/apt.conf`, "--quiet", "--yes"];
  const { driver, proxy, isDryRun } = update;
  const env = proxyVariables(proxy);
  const fetch = (what: string, command: readonly string[], ms: number): Promise<string> =>
    runIn(root, command, { env, timeoutMs: timeouts.ms(ms) }).catch((cause: unknown) => {
      const advice = "check the node's network, clock and apt sources, or the mirror";
      throw new Error(`cannot ${what}; ${advice}. apt reported: ${describeError(cause)}`, { cause });
    });
  const installed = await installedPackages(root);
  if (driver) await requireDriverFits(root, driver, installed);
  await configure(root, directory, update, installed);
  try {
    await fetch("read the package lists", [...apt, "--error-on=any", "update"], LISTS_MS);
    if ((await runIn(root, [...apt, "indextargets", "Created-By: Packages"])) === "")
      throw new Error(
        "it has no apt source with packages; add Debian's to /etc/apt/sources.list.d, or use --mirror",
      );
    const requested = only ?? (driver ? driverPackages(driver, await architectureOf(root)) : []);
    const action = only ? ["install"] : ["upgrade", "--with-new-pkgs"];
    const resolution = await resolve(root, apt, [...action, ...requested]).catch((cause: unknown) => {
      if (only)
        throw new Error(`cannot install ${only.join(", ")}: ${whyNotInstallable(describeError(cause))}`);
      if (!driver) throw cause;
      const advice = `its apt sources or mirror must offer Debian's ${DRIVERS[driver].components.join(" and ")}`;
      throw new Error(`cannot install the driver; ${advice}. apt reported: ${describeError(cause)}`, {
        cause,
      });
    });
    const packages = await describe(root, directory, resolution.versions);
    if (packages.length > 0 && !isDryRun) {
      await requireRoom(root, directory, requiredBytes(packages, installed));
      await runIn(root, ["chown", "_apt", `${directory}/packages`]);
      const command = ["env", `--chdir=${directory}/packages`, ...apt, "download"];
      await fetch(
        `download the ${only ? "packages" : "updates"}`,
        [...command, ...exactly(resolution.versions)],
        PACKAGES_MS,
      );
    }
    const result = { directory, packages, driver, requested };
    if (only) return { ...result, inUse: [], heldBack: [] };
    const replaced = installed.filter(({ name }) => resolution.versions.has(name));
    const inUse = await packagesInUse(root, replaced);
    return { ...result, inUse, heldBack: await heldBack(root, apt, resolution, installed) };
  } finally {
    await rm(join(root, directory, "index"), { recursive: true, force: true });
  }
}

function whyNotInstallable(output: string): string {
  const unknown = /Unable to locate package (\S+)/.exec(output)?.[1];
  if (unknown !== undefined) return `the apt sources have no package ${unknown}; check its spelling`;
  if (!output.includes("remove is disabled")) return `apt reported: ${output}`;
  const removed = /will be REMOVED: (.+?) The following/.exec(output)?.[1] ?? "other packages";
  return `that would remove ${removed}; choose another package`;
}

/** Starts from empty lists, so that an old index can never pass for a current one. */
async function configure(
  root: string,
  path: string,
  { mirror, driver }: Update["apt"],
  installed: readonly InstalledPackage[],
): Promise<void> {
  const directory = join(root, path);
  await rm(directory, { recursive: true, force: true });
  for (const name of ["sources", "packages", "index/lists/partial", "index/archives/partial"])
    await mkdir(join(directory, name), { recursive: true });
  const components = Object.entries(DRIVERS)
    .filter(([key, { packages }]) => key === driver || installed.some(({ name }) => name === packages[0]))
    .flatMap(([, one]) => one.components);
  const sources =
    mirror === undefined ? await nodeSources(root) : mirrorSources(mirror, (await codenameOf(root)) ?? "");
  for (const [name, text] of sources)
    await writeFile(join(directory, "sources", name), withComponents(text, components), { mode: 0o600 });
  const own = String((await readFileIfExists(join(root, "etc/apt/preferences"))) ?? "");
  const pins = [forbid("cluster-os cluster-os-*", "version *"), SUPPORTED_SERIES_PINS, own];
  await writeFile(join(directory, "preferences"), pins.join("\n"));
  await writeFile(join(directory, "apt.conf"), configuration(path));
}

const exactly = (versions: ReadonlyMap<string, string>): string[] =>
  [...versions].map(([name, version]) => `${name}=${version}`);

async function describe(
  root: string,
  directory: string,
  versions: ReadonlyMap<string, string>,
): Promise<BundledPackage[]> {
  if (versions.size === 0) return [];
  const native = await architectureOf(root);
  const records = await runIn(root, [
    "apt-cache",
    `--config-file=${directory}/apt.conf`,
    "show",
    ...exactly(versions),
  ]);
  const packages = records.split(/\n\n+/).flatMap((record) => {
    const [bare = "", architecture = "", size, sha256] = ["Package", "Architecture", "Size", "SHA256"].map(
      (field) => fieldOf(record, field),
    );
    const name = [native, "all"].includes(architecture) ? bare : `${bare}:${architecture}`;
    const control = record.replaceAll(/^(Filename|Size|MD5sum|SHA\d+): .*\n?/gim, "").trim();
    return sha256 === undefined ? [] : { name, size: Number(size), sha256, control };
  });
  return [...versions.keys()].map((name) => {
    const found = packages.find((one) => one.name === name);
    if (!found) throw new Error(`the index has no SHA256 checksum for ${name}; use another mirror`);
    return found;
  });
}
