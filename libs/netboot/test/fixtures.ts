import { createHash } from "node:crypto";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";

export const sha256 = (content: string | Uint8Array): string =>
  createHash("sha256").update(content).digest("hex");

/** Writes a small /live directory, and returns the content of its squashfs. */
export async function writeImage(
  directory: string,
  { release, builtAt = 1 }: { readonly release?: string; readonly builtAt?: number } = {},
): Promise<Buffer> {
  const squashfs = Buffer.alloc(2_500_000, "system image ");
  squashfs.writeUInt32LE(builtAt, 8);
  const files = {
    "boot.ipxe": "#!ipxe\nkernel @SERVER@/live/vmlinuz from=@SERVER@\n",
    vmlinuz: "kernel",
    "initrd.img": "initrd",
    "fetch-medium.cpio": "script",
    "find-medium.cpio": "not served",
    "filesystem.squashfs": squashfs,
    "filesystem.json": JSON.stringify({
      version: 1,
      sha256: sha256(squashfs),
      bytes: squashfs.length,
      release,
    }),
  };
  await mkdir(directory, { recursive: true });
  for (const [name, content] of Object.entries(files)) await writeFile(join(directory, name), content);
  return squashfs;
}

/** Writes a bundle in which each package's content is its name. `versions` has their versions by name. */
export async function writeBundle(
  directory: string,
  version: string,
  versions: Readonly<Record<string, string>>,
): Promise<void> {
  const stage = join(directory, "stage");
  await mkdir(stage, { recursive: true });
  const packages = Object.entries(versions).map(([name, one]) => ({
    name,
    size: name.length,
    sha256: sha256(name),
    control: `Package: ${name}\nVersion: ${one}\n`,
  }));
  for (const { name } of packages) await writeFile(join(stage, `${name}.deb`), name);
  await writeFile(join(stage, "manifest.json"), JSON.stringify({ format: 1, version, packages }));
  const members = ["manifest.json", ...packages.map(({ name }) => `${name}.deb`)];
  await execa("tar", ["--create", "--file=../last.bundle", ...members], { cwd: stage });
}
