/** Builds Kubernetes' e2e suite and the images that its pods run. */
import { readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { TARGET } from "../architecture/index.ts";
import { cacheOf, REPOSITORY } from "../deb/args.ts";
import { cachedBuild, keyOf, keyOfFiles } from "../deb/cache.ts";
import { hyperkubePath, imageToolsKey } from "../deb/parts.ts";
import { writeImage } from "../images/oci.ts";
import { DEBIAN_PACKAGES, TEST_REGISTRY, testImages } from "./images.ts";

export { TEST_REGISTRY };

export interface Suite {
  readonly ginkgo: string;
  readonly tests: string;
  /** Makes the tests use {@link images}. */
  readonly env: Readonly<Record<string, string>>;
  /** Archives for `ctr images import`. */
  readonly images: readonly string[];
}

const REGISTRIES = "registries.yaml";
const VERBOSE = { stdout: "inherit", stderr: "inherit" } as const;

export async function buildSuite(): Promise<Suite> {
  const [programs, tree] = [await buildPrograms(), await buildTree()];
  const tests = join(programs, "e2e.test");
  const envOf = (directory: string): Suite["env"] => ({ KUBE_TEST_REPO_LIST: join(directory, REGISTRIES) });
  const key = keyOf(programs, tree, await imageToolsKey(), await keyOfFiles(import.meta.dirname));
  const directory = await cachedBuild(cacheOf("conformance/images"), key, async (draft) => {
    const registries = { promoterE2eRegistry: TEST_REGISTRY, gcRegistry: TEST_REGISTRY };
    await writeFile(join(draft, REGISTRIES), JSON.stringify(registries));
    const { stdout } = await execa(tests, ["--list-images"], { env: envOf(draft) });
    for (const image of await testImages(stdout.split("\n"), join(programs, "agnhost"), tree))
      await writeImage(image, draft);
  });
  const archives = (await readdir(directory)).filter((name) => name.endsWith(".tar"));
  const images = archives.map((name) => join(directory, name));
  return { ginkgo: join(programs, "ginkgo"), tests, env: envOf(directory), images };
}

async function buildPrograms(): Promise<string> {
  const script = join(import.meta.dirname, "build.sh");
  const key = keyOf(await hyperkubePath(undefined), await keyOfFiles(script));
  return cachedBuild(cacheOf("conformance/programs"), key, async (draft) => {
    await execa(script, [draft], VERBOSE);
  });
}

async function buildTree(): Promise<string> {
  const script = join(REPOSITORY, "tools/root-tree/packages.sh");
  const key = keyOf(DEBIAN_PACKAGES, await keyOfFiles(script));
  const directory = await cachedBuild(cacheOf("conformance/tree"), key, async (draft) => {
    await execa(script, [TARGET.debian, "trixie", DEBIAN_PACKAGES, join(draft, "tree")]);
  });
  return join(directory, "tree");
}
