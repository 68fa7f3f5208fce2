/**
 * Builds the native addon of libs/node-wireguard into FILE:
 *
 *     node tools/node-wireguard/build.ts FILE
 *
 * It runs node-gyp with the headers in Node's npm package, so node-gyp downloads nothing. The result is cached by a hash of
 * its inputs. Concurrent builds are safe.
 */
import { copyFile, cp, mkdir, rename, rm } from "node:fs/promises";
import { createRequire } from "node:module";
import { dirname, join, resolve } from "node:path";
import { execa } from "execa";
import { TARGET } from "../architecture/index.ts";
import { cacheOf, REPOSITORY } from "../deb/args.ts";
import { cachedBuild, keyOf, keyOfFiles } from "../deb/cache.ts";
import { nodePackage, nodeRuntimeKey } from "../deb/node-runtime.ts";

const SOURCE = join(REPOSITORY, "libs/node-wireguard");
const NAME = "netlink.node";

/** Returns the path of the addon, and builds it unless it is cached. */
export async function nodeWireguard(): Promise<string> {
  const { resolve: find } = createRequire(import.meta.url);
  const nodeGyp = join(dirname(find("node-gyp/package.json")), "bin/node-gyp.js");
  const sources = [join(SOURCE, "binding.gyp"), join(SOURCE, "native"), import.meta.filename];
  const key = keyOf(await keyOfFiles(...sources), await nodeRuntimeKey());
  const directory = await cachedBuild(cacheOf("node-wireguard"), key, async (draft) => {
    const work = join(draft, "build");
    for (const name of ["binding.gyp", "native"])
      await cp(join(SOURCE, name), join(work, name), { recursive: true });
    const options = ["--directory", work, "--nodedir", await nodePackage(), "--arch", TARGET.node];
    await execa(process.execPath, [nodeGyp, "rebuild", ...options, "--loglevel", "warn"], {
      env: { CC: TARGET.cc, CXX: TARGET.cxx, CFLAGS: TARGET.cStandard },
    });
    const built = join(work, "build/Release", NAME);
    await execa(TARGET.strip, ["--strip-unneeded", "-o", join(draft, NAME), built]);
    await rm(work, { recursive: true });
  });
  return join(directory, NAME);
}

if (import.meta.main) {
  const [file, ...others] = process.argv.slice(2);
  if (file === undefined || others.length > 0) {
    console.error("usage: node tools/node-wireguard/build.ts FILE");
    process.exit(2);
  }
  await deliver(await nodeWireguard(), resolve(file));
}

/** Replaces `file` atomically. A process that has loaded the old addon keeps it. */
async function deliver(built: string, file: string): Promise<void> {
  await mkdir(dirname(file), { recursive: true });
  const draft = `${file}.${process.pid}`;
  await copyFile(built, draft);
  await rename(draft, file);
}
