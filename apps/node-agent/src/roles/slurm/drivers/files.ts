import { readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { readFileIfExists, writeFileAtomic, writeFileIfChanged } from "@cluster-os/std/drivers";
import { JWKS_PATH } from "../files.ts";

/** The paths of SLURM's and munge's files. */
export const SLURM_PATHS = {
  key: "/etc/munge/munge.key",
  nextKey: "/etc/munge/munge.key.next",
  jwks: JWKS_PATH,
  /** The digests of the keys that SLURM has loaded on this node, one per line. The signing key is first. */
  loadedKeys: "/var/lib/cluster-os/slurm-keys-at-work",
  hosts: "/etc/hosts",
  environment: "/var/lib/cluster-os/slurmd.env",
  controllerEnvironment: "/var/lib/cluster-os/slurmctld.env",
  controller: "/var/lib/slurm/controller",
  /** slurmd's copy of the controller's configuration, which the users' commands read. */
  cachedConfig: "/run/slurm/conf",
  /** The epoch of the controller that knows this node's jobs. */
  registeredEpoch: "/run/cluster-os-slurmd-epoch",
  /** A configuration that is being validated. */
  candidate: "/var/lib/slurm/controller.next",
  /** StateSaveLocation of slurm.conf. Its local replica is always consistent. */
  state: "/var/lib/slurm/slurmctld",
  /** The cluster's name and ID, in the state directory. */
  clusterName: "/var/lib/slurm/slurmctld/clustername",
  /** The last working and the last rejected configuration, replicated with the state. */
  configRecord: "/var/lib/slurm/slurmctld/cluster-os-configuration.json",
  replica: "/var/lib/cluster-os/replicas/slurmctld",
  /** The REST API's token key, as configured in slurm.conf. */
  controllerKey: "/var/lib/slurm/jwt_hs256.key",
  /** slurmdbd reads its configuration from the directory of the slurm.conf path. */
  database: "/var/lib/slurm/database/slurmdbd.conf",
  databaseEnvironment: "/var/lib/cluster-os/slurmdbd.env",
  /** The environment of slurmrestd's unit, with its listen address. */
  restEnvironment: "/var/lib/cluster-os/slurmrestd.env",
} as const;

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/** The UID and GID of a system user, for example munge. */
export async function ownerOf(user: string): Promise<Owner> {
  const passwd = (await readFileIfExists("/etc/passwd"))?.toString("utf8") ?? "";
  const [, , uid, gid] =
    passwd
      .split("\n")
      .map((line) => line.split(":"))
      .find(([name]) => name === user) ?? [];
  if (uid === undefined || gid === undefined)
    throw new Error(`system user ${user} does not exist: install cluster-os-slurm`);
  return { uid: Number(uid), gid: Number(gid) };
}

/** Replaces a secret atomically. At no time can another user than its owner read it. */
export async function writeSecret(
  path: string,
  content: Uint8Array,
  user: string,
  mode = 0o400,
): Promise<void> {
  // slurmctld writes some of these files too, as NAME.new.
  await writeFileAtomic(path, content, { mode, owner: await ownerOf(user), writer: "node-agent" });
}

/**
 * Reads what {@link writeSecret} wrote. A file whose owner or mode was changed counts as missing, so that it is written
 * again: munged and SLURM do not start with it.
 */
export async function readSecret(path: string, user: string, mode = 0o400): Promise<Buffer | undefined> {
  const found = await stat(path).catch(() => undefined);
  if (!found || (found.mode & 0o777) !== mode || found.uid !== (await ownerOf(user)).uid) return undefined;
  return readFileIfExists(path);
}

/** Reads the files of a directory by name, except hidden ones. */
export async function readTexts(directory: string): Promise<Readonly<Record<string, string>>> {
  const names = (await readdir(directory).catch((): string[] => []))
    .filter((name) => !name.startsWith("."))
    .sort();
  const texts = await Promise.all(
    names.map(async (name) => [name, await readFileIfExists(join(directory, name))] as const),
  );
  return Object.fromEntries(texts.flatMap(([name, text]) => (text ? [[name, text.toString("utf8")]] : [])));
}

/** Writes these files to a directory, and removes the others. */
export async function writeTexts(directory: string, texts: Readonly<Record<string, string>>): Promise<void> {
  for (const name of Object.keys(texts))
    if (!/^[a-z][a-z0-9_.-]*$/.test(name))
      throw new Error(`${JSON.stringify(name)} is not a valid name for a SLURM config file`);
  for (const [name, text] of Object.entries(texts))
    await writeFileIfChanged(join(directory, name), text, { mode: 0o644 });
  for (const name of Object.keys(await readTexts(directory)))
    if (!(name in texts)) await rm(join(directory, name));
}

const HASH = ".hash";

/** The hash of the configuration in a directory, as {@link writeHash} wrote it. */
export async function readHash(directory: string): Promise<string | undefined> {
  return (await readFileIfExists(join(directory, HASH)))?.toString("utf8").trim();
}

export async function writeHash(directory: string, hash: string): Promise<void> {
  await writeFileAtomic(join(directory, HASH), `${hash}\n`, { mode: 0o644 });
}

const TOKEN_KEY = ".token-key";

/** The digest of the token key that slurmctld has loaded, as {@link writeTokenKeyDigest} wrote it. */
export async function readTokenKeyDigest(directory: string): Promise<string | undefined> {
  return (await readFileIfExists(join(directory, TOKEN_KEY)))?.toString("utf8").trim();
}

export async function writeTokenKeyDigest(directory: string, digest: string): Promise<void> {
  await writeFileAtomic(join(directory, TOKEN_KEY), `${digest}\n`, { mode: 0o600 });
}
