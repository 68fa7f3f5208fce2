/**
 * Bundles the contract suite into a self-contained directory:
 *
 *     node --conditions=@cluster-os/source libs/node-wireguard/test/guest/bundle.ts DIRECTORY
 *
 * Then run `node DIRECTORY/contract.js` as root on a host whose kernel has WireGuard.
 */
import { copyFile, mkdir } from "node:fs/promises";
import { join } from "node:path";
import { build } from "esbuild";

const ADDON = join(import.meta.dirname, "../../dist/netlink.node");

/** Writes the bundles to `out`. They expect the addon beside them, at native/netlink.node. */
export async function bundleContract(out: string): Promise<void> {
  await build({
    entryPoints: ["contract.ts", "record.ts"].map((name) => join(import.meta.dirname, name)),
    outdir: out,
    bundle: true,
    format: "esm",
    platform: "node",
    target: "node26",
    conditions: ["@cluster-os/source"],
    banner: {
      js: 'import { createRequire as requireIn } from "node:module";\nconst require = requireIn(import.meta.url);',
    },
    logLevel: "error",
  });
}

if (import.meta.main) {
  const [directory] = process.argv.slice(2);
  if (directory === undefined) {
    console.error("usage: node bundle.ts DIRECTORY");
    process.exit(2);
  }
  await bundleContract(directory);
  await mkdir(join(directory, "native"), { recursive: true });
  await copyFile(ADDON, join(directory, "native/netlink.node"));
}
