/** Sets the version of a finished package. Only its control archive is replaced, so the contents are not compressed again. */
import { mkdtempDisposable, readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { zstdCompressSync } from "node:zlib";
import { execa } from "execa";

/** A package is an ar archive: the magic, debian-binary, the control archive and the data archive. See ar(5) and deb(5). */
const HEADER_BYTES = 60;
const SIZE_FIELD = { offset: 48, bytes: 10 };
const CONTROL_OFFSET = "!<arch>\n".length + HEADER_BYTES + "2.0\n".length;
const CONTROL_NAME = "control.tar.zst";
const REPRODUCIBLE = [
  "--format=gnu",
  "--sort=name",
  "--owner=0",
  "--group=0",
  "--numeric-owner",
  "--mtime=@1",
];

/** Returns the package in `file` with another version, also in its dependencies on our other packages. */
export async function withVersion(file: string, version: string): Promise<Buffer> {
  const deb = await readFile(file);
  const header = Buffer.from(deb.subarray(CONTROL_OFFSET, CONTROL_OFFSET + HEADER_BYTES));
  if (!header.toString().startsWith(CONTROL_NAME))
    throw new Error(`${file} has no ${CONTROL_NAME}; delete its directory, and build again`);
  const size = Number.parseInt(header.toString("latin1", SIZE_FIELD.offset), 10);
  const data = deb.subarray(CONTROL_OFFSET + HEADER_BYTES + size + (size % 2));
  const control = await controlArchive(file, version);
  header.write(String(control.length).padEnd(SIZE_FIELD.bytes), SIZE_FIELD.offset);
  const padding = Buffer.from("\n".repeat(control.length % 2));
  return Buffer.concat([deb.subarray(0, CONTROL_OFFSET), header, control, padding, data]);
}

async function controlArchive(file: string, version: string): Promise<Buffer> {
  await using scratch = await mkdtempDisposable(join(tmpdir(), "cluster-os-control-"));
  const directory = join(scratch.path, "DEBIAN");
  await execa("dpkg-deb", ["--control", file, directory]);
  const text = await readFile(join(directory, "control"), "utf8");
  const versions = /(?<=^Version: |cluster-os[a-z0-9-]* \(= )[^\s)]+/gm;
  await writeFile(join(directory, "control"), text.replaceAll(versions, version));
  const { stdout } = await execa("tar", ["--create", ...REPRODUCIBLE, `--directory=${directory}`, "."], {
    encoding: "buffer",
    stripFinalNewline: false,
  });
  return zstdCompressSync(stdout);
}
