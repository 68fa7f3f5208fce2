/** The contents of the package cluster-os-jupyter. */
import { cp, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { TARGET } from "../architecture/index.ts";
import { REPOSITORY } from "../deb/args.ts";
import { bundle } from "../deb/bundle.ts";
import { keyOf, keyOfFiles } from "../deb/cache.ts";
import { notebookImage, operatorImage, referencesOf } from "./images.ts";
import { writeLayeredImage } from "./layered-image.ts";
import { collectOwnFiles, environmentKey, stageServerTree } from "./server-tree.ts";

const LIB = "usr/lib/cluster-os";

export interface JupyterContents {
  /** A hash of everything that `stage` writes. */
  readonly key: string;
  /** Lays out the package below `root`, and builds the parts that are not cached. */
  stage(root: string): Promise<void>;
}

/** Collects this repository's code in the scratch directory `work`, which is quick. */
export async function prepareJupyter(apps: string, version: string, work: string): Promise<JupyterContents> {
  const [app, own] = [join(work, "operator"), join(work, "server")];
  await bundle(apps, ["jupyterhub-operator"], app);
  await writeFile(join(app, "package.json"), '{ "type": "module" }\n');
  await cp(join(REPOSITORY, "infra/charts/jupyterhub"), join(app, "charts/jupyterhub"), { recursive: true });
  await execa("chmod", ["--recursive", "u=rwX,go=rX", app]);
  await collectOwnFiles(own);
  const references = await referencesOf(version, app, keyOf(await environmentKey(), await keyOfFiles(own)));
  return {
    key: keyOf(TARGET.debian, JSON.stringify(references), await keyOfFiles(import.meta.dirname)),
    async stage(root) {
      await stageServerTree(root, own);
      // Images are imported in the order of their names, and operators.tar must not wait for these.
      const images = join(root, LIB, "pod-images");
      await writeLayeredImage(
        await operatorImage(references, app),
        join(images, "workspace-jupyterhub-operator.tar"),
      );
      await writeLayeredImage(await notebookImage(references), join(images, "workspace-notebook.tar"));
      await writeFile(
        join(root, LIB, "jupyter-package.json"),
        `${JSON.stringify({ version, ...references })}\n`,
      );
    },
  };
}
