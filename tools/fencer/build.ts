/**
 * Builds the binary of libs/fencer into FILE:
 *
 *     node tools/fencer/build.ts FILE
 *
 * The result is cached by a hash of its inputs. Concurrent builds are safe.
 */
import { copyFile, mkdir, readdir, rename } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { execa } from "execa";
import { TARGET } from "../architecture/index.ts";
import { cacheOf, REPOSITORY } from "../deb/args.ts";
import { cachedBuild, keyOfFiles } from "../deb/cache.ts";

const SOURCE = join(REPOSITORY, "libs/fencer/native");
const NAME = "fencer";
const FLAGS = [
  TARGET.cStandard,
  ..."-D_GNU_SOURCE -O2 -D_FORTIFY_SOURCE=2 -fPIE -pie -fstack-protector-strong -fvisibility=hidden".split(
    " ",
  ),
  ..."-Wall -Wextra -Werror -Wl,-z,relro,-z,now -Wl,--build-id=none -s".split(" "),
  `-ffile-prefix-map=${SOURCE}=.`,
];

/** Returns the path of the binary, and builds it unless it is cached. */
export async function fencer(): Promise<string> {
  const key = await keyOfFiles(SOURCE, import.meta.filename);
  const directory = await cachedBuild(cacheOf("fencer"), key, async (draft) => {
    const sources = (await readdir(SOURCE)).filter((name) => name.endsWith(".c")).sort();
    const paths = sources.map((name) => join(SOURCE, name));
    await execa(TARGET.cc, [...FLAGS, "-o", join(draft, NAME), ...paths]);
  });
  return join(directory, NAME);
}

if (import.meta.main) {
  const [file, ...others] = process.argv.slice(2);
  if (file === undefined || others.length > 0) {
    console.error("usage: node tools/fencer/build.ts FILE");
    process.exit(2);
  }
  await deliver(await fencer(), resolve(file));
}

/** Replaces `file` atomically. A running process keeps the old binary. */
async function deliver(built: string, file: string): Promise<void> {
  await mkdir(dirname(file), { recursive: true });
  const draft = `${file}.${process.pid}`;
  await copyFile(built, draft);
  await rename(draft, file);
}
