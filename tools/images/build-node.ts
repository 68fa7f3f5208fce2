/**
 * Builds the container image of a node from the packages in dist/, as a tarball for `docker load` and `podman load`:
 *
 *     node tools/images/build-node.ts [--out FILE]
 *
 * Needs root and buildah. The result is cached, so a second call with the same packages is instant.
 */
import { copyFile, link, mkdir, readdir, readFile, rm } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { execa } from "execa";
import { HOST } from "../architecture/index.ts";
import { CACHE, REPOSITORY } from "../deb/args.ts";
import { cachedBuild, keyOf, keyOfFiles } from "../deb/cache.ts";
import { PACKAGE_NAMES } from "../deb/packages.ts";
import { buildNodeImage, NODE_CONTEXT } from "./node.ts";

const { values } = parseArgs({ options: { out: { type: "string" } } });
const out = resolve(values.out ?? join(REPOSITORY, "dist/cluster-os-node.tar"));
const { version } = JSON.parse(await readFile(join(REPOSITORY, "package.json"), "utf8")) as {
  version: string;
};

const dist = join(REPOSITORY, "dist");
const packages = PACKAGE_NAMES.map((name) => `${name}_${version}_${HOST.debian}.deb`);
const available = await readdir(dist).catch((): string[] => []);
const missing = packages.filter((name) => !available.includes(name));
if (missing.length > 0) {
  console.error(`there is no ${missing.join(", no ")} in dist/: build the packages first (make node)`);
  process.exit(1);
}
const paths = packages.map((name) => join(dist, name));
const tree = (await execa(join(REPOSITORY, "tools/root-tree/build.sh"), { stderr: "inherit" })).stdout;
const own = [
  join(NODE_CONTEXT, "Containerfile"),
  join(NODE_CONTEXT, "root"),
  join(import.meta.dirname, "node.ts"),
];
const key = keyOf(tree, version, await keyOfFiles(...paths, ...own));
const directory = await cachedBuild(join(CACHE, "node-image"), key, (draft) =>
  buildNodeImage({
    tree,
    packages: paths,
    reference: `localhost/cluster-os-node:${version}`,
    file: join(draft, "node.tar"),
  }),
);
await mkdir(dirname(out), { recursive: true });
await rm(out, { force: true });
// The image has several GiB.
await link(join(directory, "node.tar"), out).catch(() => copyFile(join(directory, "node.tar"), out));
console.log(out);
