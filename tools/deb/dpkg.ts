import { existsSync } from "node:fs";
import { chmod, mkdir, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { execa } from "execa";
import { TARGET } from "../architecture/index.ts";
import { REPOSITORY } from "./args.ts";
import { filesBelow } from "./files-below.ts";
import type { PackageName } from "./packages.ts";
import { isDropIn, type Units } from "./units.ts";

/** 2026-01-01. Every file of a package has this date, so that builds are reproducible. */
const DEFAULT_EPOCH = "1767225600";

export interface PackOptions {
  readonly name: PackageName;
  readonly version: string;
  /** The Kubernetes version, for a package that contains Kubernetes. */
  readonly kubernetes: string | undefined;
  readonly units: Units;
  /** The directory with the staged files. */
  readonly root: string;
  readonly file: string;
}

/** Builds a package from the files below `root` and the packaging scripts in infra/deb. */
export async function pack({ name, version, kubernetes, units, root, file }: PackOptions): Promise<void> {
  const sources = join(REPOSITORY, "infra/deb", name);
  const control = join(root, "DEBIAN");
  await mkdir(control, { recursive: true });
  const values: Record<string, string> = {
    VERSION: version,
    ARCHITECTURE: TARGET.debian,
    ...(kubernetes !== undefined && { KUBERNETES_VERSION: kubernetes }),
    INSTALLED_SIZE: String(await installedKib(root)),
    UNITS: units.enabled.join(" "),
    // systemctl cannot stop a template, such as name@.service.
    ALL_UNITS: units.entries.filter((entry) => !isDropIn(entry) && !entry.includes("@.")).join(" "),
    RESTARTED_UNITS: units.restarted.join(" "),
  };
  for (const script of ["control", "postinst", "prerm", "postrm"]) {
    const text = fill(await readFile(join(sources, script), "utf8"), values);
    await writeFile(join(control, script), script === "control" ? restrictTo(TARGET.debian, text) : text);
    await chmod(join(control, script), script === "control" ? 0o644 : 0o755);
  }
  const conffiles = await conffilesOf(root);
  if (conffiles.length > 0) await writeFile(join(control, "conffiles"), `${conffiles.join("\n")}\n`);
  // Level 1 is four times faster than the default, and packages are unpacked far more often than they are transferred.
  const args = ["--root-owner-group", "-Zzstd", "-z1", "--build", root, file];
  await execa("dpkg-deb", args, {
    env: { SOURCE_DATE_EPOCH: process.env["SOURCE_DATE_EPOCH"] ?? DEFAULT_EPOCH },
  });
}

/** Every file below /etc is a conffile, so an upgrade keeps an administrator's changes. */
async function conffilesOf(root: string): Promise<string[]> {
  return (await filesBelow(root)).filter((path) => path.startsWith("etc/")).map((path) => `/${path}`);
}

/** Writes a package to `destination` unless it is already there, and removes its other versions for that architecture. Returns the path. */
export async function deliver(content: Buffer, destination: string): Promise<string> {
  const [directory, file] = [dirname(destination), basename(destination)];
  await mkdir(directory, { recursive: true });
  const [name = "", , ending = ""] = file.split("_");
  for (const other of await readdir(directory)) {
    if (other.startsWith(`${name}_`) && other.endsWith(`_${ending}`) && other !== file)
      await rm(join(directory, other));
  }
  if (existsSync(destination) && content.equals(await readFile(destination))) return destination;
  // Two builds may deliver the same package at the same time.
  const draft = `${destination}.${process.pid}.new`;
  await writeFile(draft, content);
  await rename(draft, destination);
  return destination;
}

/** Replaces each @NAME@ with its value. Throws if a name has no value. */
export function fill(template: string, values: Readonly<Record<string, string>>): string {
  return template.replace(/@([A-Z_]+)@/g, (_, name: string) => {
    const value = values[name];
    if (value === undefined) throw new Error(`a packaging script uses @${name}@, which has no value`);
    return value;
  });
}

/** Resolves dependencies such as `ceph-fuse [amd64]`, which apply to one architecture. Such a one cannot be first in its field. */
export function restrictTo(architecture: string, control: string): string {
  return control.replace(/(, [^,\n]+) \[(\w+)\]/g, (_, dependency: string, only: string) =>
    only === architecture ? dependency : "",
  );
}

async function installedKib(root: string): Promise<number> {
  const { stdout } = await execa("du", ["--summarize", "--apparent-size", "--block-size=1K", root]);
  return Number.parseInt(stdout, 10);
}
