/** Reads one of our Debian packages. */
import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { execa } from "execa";
import { filesBelow } from "../deb/files-below.ts";
import type { Component } from "../licenses/components.ts";
import { componentsPath } from "../licenses/notices.ts";

export interface PackageContents {
  /** The file's name. */
  readonly file: string;
  /** The package's name. */
  readonly name: string;
  readonly version: string;
  /** The MD5 of each file that it installs, by path without the leading slash. dpkg records the same on installation. */
  readonly digests: ReadonlyMap<string, string>;
  /** The list that its license notices were generated from. */
  readonly components: readonly Component[];
}

export async function readPackage(deb: string, scratch: string): Promise<PackageContents> {
  await execa("dpkg-deb", ["--extract", deb, scratch]);
  const digests = new Map<string, string>();
  // There are tens of thousands of small files, for which streams are several times slower.
  for (const path of await filesBelow(scratch))
    digests.set(path, hash("md5", readFileSync(join(scratch, path))));
  const file = basename(deb);
  const name = file.replace(/_.*/, "");
  const components = JSON.parse(await readFile(join(scratch, componentsPath(name)), "utf8")) as Component[];
  const { stdout: version } = await execa("dpkg-deb", ["--field", deb, "Version"]);
  return { file, name, version, digests, components };
}
