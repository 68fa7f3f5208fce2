/** Guards a cross build against files that were built for the host by mistake. */
import { mkdir, mkdtempDisposable, open, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import type { Architecture } from "../architecture/index.ts";
import { filesBelow } from "./files-below.ts";

const ELF_MAGIC = "\x7fELF";
const ELF_MACHINE_OFFSET = 18;

interface Descriptor {
  readonly digest: string;
}

/** Throws if the package that is staged below `root` has an ELF file or a container image of another architecture. */
export async function requireArchitecture(root: string, architecture: Architecture): Promise<void> {
  const foreign = await foreignFiles(root, architecture);
  if (foreign.length === 0) return;
  throw new Error(
    `These files are not for ${architecture.debian}:\n${foreign.map((path) => `  ${path}\n`).join("")}` +
      "Build each with the compiler or the Go environment of tools/architecture, or leave it out of the package.",
  );
}

async function foreignFiles(root: string, architecture: Architecture): Promise<readonly string[]> {
  const foreign: string[] = [];
  for (const name of await filesBelow(root)) {
    const [file, path] = [join(root, name), `/${name}`];
    if (/images\/[^/]+\.tar$/.test(path))
      foreign.push(...(await foreignInImage(file, architecture)).map((inside) => `${path}: ${inside}`));
    else if (await isForeignElf(file, architecture)) foreign.push(path);
  }
  return foreign.sort();
}

async function isForeignElf(file: string, { elfMachine }: Architecture): Promise<boolean> {
  await using handle = await open(file);
  const { buffer } = await handle.read(Buffer.alloc(ELF_MACHINE_OFFSET + 2), { position: 0 });
  const isElf = buffer.toString("latin1", 0, ELF_MAGIC.length) === ELF_MAGIC;
  return isElf && buffer.readUInt16LE(ELF_MACHINE_OFFSET) !== elfMachine;
}

async function foreignInImage(archive: string, architecture: Architecture): Promise<readonly string[]> {
  await using scratch = await mkdtempDisposable(join(tmpdir(), "cluster-os-image-"));
  const unpack = async (file: string, name: string): Promise<string> => {
    const directory = join(scratch.path, name);
    await mkdir(directory, { recursive: true });
    await execa("tar", ["--extract", "--no-same-owner", "--file", file, "--directory", directory]);
    return directory;
  };
  const layout = await unpack(archive, "layout");
  const blob = (digest: string): string => join(layout, "blobs", digest.replace(":", "/"));
  const read = async (file: string): Promise<unknown> => JSON.parse(await readFile(file, "utf8"));
  const { manifests } = (await read(join(layout, "index.json"))) as { manifests: Descriptor[] };
  const foreign: string[] = [];
  for (const manifest of new Set(manifests.map(({ digest }) => digest))) {
    const { config, layers } = (await read(blob(manifest))) as { config: Descriptor; layers: Descriptor[] };
    const { architecture: declared } = (await read(blob(config.digest))) as { architecture: string };
    if (declared !== architecture.go) foreign.push(`its configuration declares ${declared}`);
    for (const { digest } of layers)
      foreign.push(...(await foreignFiles(await unpack(blob(digest), digest), architecture)));
  }
  return foreign;
}
