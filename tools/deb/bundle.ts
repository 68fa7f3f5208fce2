import { access } from "node:fs/promises";
import { join } from "node:path";
import { build } from "esbuild";
import { PACKAGES } from "./packages.ts";

/** The programs that the package installs on each node. Each is the app of that name. */
export const HOST_PROGRAMS = PACKAGES["cluster-os"].programs;

/** The programs that run in pods. They share one image, which is mostly Node, so that common code is stored once. */
export const POD_PROGRAMS = ["clusternode-operator", "slurm-operator", "workspace-operator"] as const;

/**
 * Bundles the apps into `out`: one small file each, and shared chunks. A lazy import stays a separate chunk that only its users
 * load, because the Kubernetes client costs 40 MB of memory. Two Debian packages cannot contain the same file, so each has its
 * own `chunks` directory.
 */
export async function bundle(
  apps: string,
  programs: readonly string[],
  out: string,
  chunks?: string,
): Promise<void> {
  const entryPoints = await Promise.all(
    programs.map(async (app) => {
      const source = join(apps, app, "src/main.ts");
      await access(source).catch((cause: unknown) => {
        throw new Error(`the app ${app} has no ${source}`, { cause });
      });
      return { in: source, out: app };
    }),
  );
  await bundleEntries(entryPoints, out, chunks);
}

/** Like {@link bundle}, for any entry points. Each source `in` becomes the file `out`.js in the output directory. */
export async function bundleEntries(
  entryPoints: readonly { readonly in: string; readonly out: string }[],
  out: string,
  chunks = "chunks",
): Promise<void> {
  await build({
    entryPoints: [...entryPoints],
    outdir: out,
    bundle: true,
    splitting: true,
    format: "esm",
    platform: "node",
    target: "node26",
    conditions: ["@cluster-os/source"],
    chunkNames: `${chunks}/[name]-[hash]`,
    // Stack traces in a cluster's logs are worth more than a megabyte.
    minify: false,
    keepNames: true,
    // The libraries' development-mode code adds a tenth to the startup time.
    define: { "process.env.NODE_ENV": '"production"' },
    legalComments: "linked",
    // Bundled CommonJS packages call require() for Node's own modules.
    banner: {
      js: 'import { createRequire } from "node:module";\nconst require = createRequire(import.meta.url);',
    },
    logLevel: "error",
  });
}
