import { createHash } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { join, relative } from "node:path";

/** What the operator's image holds. */
export interface Installation {
  readonly helm: string;
  readonly chart: string;
  readonly chartDigest: string;
  readonly notebookImage: string;
  readonly operatorImage: string;
}

export async function readInstallation(
  environment: Readonly<Record<string, string | undefined>>,
): Promise<Installation> {
  const { NOTEBOOK_IMAGE: notebookImage, OPERATOR_IMAGE: operatorImage } = environment;
  if (!notebookImage || !operatorImage) {
    throw new Error(
      "NOTEBOOK_IMAGE and OPERATOR_IMAGE are not set; take them from /usr/lib/cluster-os/jupyter-package.json",
    );
  }
  const { HELM: helm = "/usr/bin/helm", CHART: chart = "/usr/lib/cluster-os/charts/jupyterhub" } =
    environment;
  return { helm, chart, chartDigest: await digestOfDirectory(chart), notebookImage, operatorImage };
}

async function digestOfDirectory(directory: string): Promise<string> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const paths = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  const hash = createHash("sha256");
  for (const path of paths.sort()) hash.update(`${relative(directory, path)}\0`).update(await readFile(path));
  return hash.digest("hex");
}
