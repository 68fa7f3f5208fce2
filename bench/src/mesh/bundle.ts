import { copyFile, mkdir } from "node:fs/promises";
import { join } from "node:path";
import { build } from "esbuild";
import { nodeWireguard, wireguardGo } from "@cluster-os/tools/parts";

/**
 * Bundles bench/src/mesh.ts into a self-contained directory. `node DIRECTORY/mesh.js` runs it as root on any host with Node.js
 * and iproute2.
 */
export async function bundleMesh(directory: string): Promise<void> {
  await mkdir(join(directory, "native"), { recursive: true });
  await build({
    entryPoints: [join(import.meta.dirname, "../mesh.ts")],
    outdir: directory,
    bundle: true,
    format: "esm",
    platform: "node",
    target: "node26",
    conditions: ["@cluster-os/source"],
    external: ["@cluster-os/tools/*"],
    banner: {
      js: 'import { createRequire as requireIn } from "node:module";\nconst require = requireIn(import.meta.url);',
    },
    logLevel: "error",
  });
  await copyFile(await nodeWireguard(), join(directory, "native/netlink.node"));
  await copyFile(await wireguardGo(), join(directory, "wireguard-go"));
}
