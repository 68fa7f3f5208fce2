/** The disks that every guest has besides its root: cloud-init's seed, and one for systemd's journal. */
import { readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { readFileIfExists, writeFileAtomic } from "@cluster-os/std/drivers";
import { z } from "zod";
import { renderMetaData, renderUserData, type SeedFile } from "../qemu.ts";
import { pathExists } from "./layers.ts";
import type { LabStore, MachinePaths } from "./store.ts";
import { runTool, type Tools } from "./tools.ts";

/** Reads the files that cloud-init will write at the first boot. */
export async function readSeedFiles(paths: MachinePaths): Promise<readonly SeedFile[]> {
  const text = await readFileIfExists(join(paths.directory, "seed.json"));
  return text === undefined ? [] : SeedFiles.parse(JSON.parse(text.toString("utf8")));
}

export async function addSeedFile(paths: MachinePaths, file: SeedFile): Promise<void> {
  const others = (await readSeedFiles(paths)).filter(({ path }) => path !== file.path);
  // The files contain the join key.
  await writeFileAtomic(join(paths.directory, "seed.json"), JSON.stringify([...others, file]), {
    mode: 0o600,
  });
}

const SeedFiles = z.array(z.object({ path: z.string(), content: z.string(), mode: z.int() }));

/** Creates a disk unless it exists. It has a temporary name until then, so that a partial disk is never used. */
export async function createDisk(
  tools: Tools,
  path: string,
  command: (draft: string) => readonly string[],
): Promise<void> {
  if (await pathExists(path)) return;
  await rm(`${path}.new`, { force: true });
  await runTool(tools, command(`${path}.new`));
  await rename(`${path}.new`, path);
}

export async function createJournalDisk(tools: Tools, { journal }: MachinePaths): Promise<void> {
  const options = ["-q", "-L", "journal", "-E", "assume_storage_prezeroed=1"];
  await createDisk(tools, journal, (draft) => ["mkfs.ext4", ...options, draft, "512M"]);
}

/** Creates the seed: a small FAT disk with the label that cloud-init searches for. */
export async function createSeed(
  tools: Tools,
  store: LabStore,
  paths: MachinePaths,
  name: string,
): Promise<void> {
  if (await pathExists(paths.seed)) return;
  const publicKey = (await readFile(`${store.sshKey}.pub`, "utf8")).trim();
  const draft = `${paths.seed}.new`;
  // Create the empty file with its final mode first, because the content is secret.
  await writeFileAtomic(draft, Buffer.alloc(2 ** 20), { mode: 0o600 });
  await runTool(tools, ["mkfs.vfat", "-n", "CIDATA", draft]);
  const files = {
    "user-data": renderUserData(publicKey, await readSeedFiles(paths)),
    "meta-data": renderMetaData(name),
  };
  for (const [file, content] of Object.entries(files)) {
    await runTool(tools, ["mcopy", "-i", draft, "-", `::${file}`], content);
  }
  await rename(draft, paths.seed);
}
