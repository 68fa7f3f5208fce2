import { join } from "node:path";
import { execa } from "execa";
import { parseAllDocuments } from "yaml";
import { REPOSITORY } from "./args.ts";
import { helm } from "./helm.ts";
import { keyOf, keyOfFiles } from "./cache.ts";

/** The Helm chart of the in-cluster components. */
export const CHART = join(REPOSITORY, "infra/charts/cluster-os");
const NAMESPACE = "cluster-os";

export interface RenderOptions {
  /** Full reference of the operators' image. */
  readonly image: string;
  /** Full reference of the add-ons' image. */
  readonly addonsImage?: string;
  /** Values files that override the chart's defaults. */
  readonly values?: readonly string[];
}

/** What bootstrap applies: the version, and the objects in the order of application. */
export interface Manifests {
  readonly version: string;
  /** A digest of the objects, which distinguishes two builds of one version. */
  readonly digest: string;
  readonly objects: readonly unknown[];
}

/** Renders the chart with `helm template`, in installation order and without its tests. */
export function renderChart(options: RenderOptions): Promise<string> {
  return template(options, ["--skip-tests"]);
}

/** The pod that `helm test` runs, for a cluster on which helm did not install the chart. */
export function renderTest(options: RenderOptions): Promise<string> {
  return template(options, ["--show-only", "templates/tests/ready.yaml"]);
}

async function template(
  { image, addonsImage, values = [] }: RenderOptions,
  options: readonly string[],
): Promise<string> {
  const [repository, tag] = split(image);
  const settings = [`operators.image.repository=${repository}`, `operators.image.tag=${tag}`];
  if (addonsImage !== undefined) settings.push(`addons.image=${addonsImage}`);
  const { stdout } = await execa(await helm(), [
    "template",
    "cluster-os",
    CHART,
    "--namespace",
    NAMESPACE,
    ...options,
    ...values.flatMap((file) => ["--values", file]),
    ...settings.flatMap((setting) => ["--set-string", setting]),
  ]);
  return `${stdout}\n`;
}

export async function renderManifests(
  options: RenderOptions & { readonly version: string },
): Promise<Manifests> {
  const documents = parseAllDocuments(await renderChart(options));
  const objects = documents.map((document) => document.toJS() as unknown).filter((object) => object !== null);
  return { version: options.version, digest: keyOf(JSON.stringify(objects)).slice(0, 16), objects };
}

export async function chartKey(): Promise<string> {
  return keyOfFiles(CHART);
}

function split(reference: string): readonly [string, string] {
  const colon = reference.lastIndexOf(":");
  return [reference.slice(0, colon), reference.slice(colon + 1)];
}
