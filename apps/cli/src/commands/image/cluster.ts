/** The list of imported images in the ClusterConfiguration, and what the nodes report about it. */
import {
  CLUSTER_CONFIGURATION_NAME,
  ClusterConfiguration,
  IMAGE_REPORT_ANNOTATION,
  ImageReport,
  MAX_IMPORTED_IMAGES,
  type ClusterConfigurationSpec,
  type ImportedImage,
} from "@cluster-os/api";
import { CommandError } from "../../command.ts";
import { parseJson } from "../../json.ts";
import { captureKubectl, outputOf } from "../../kubectl.ts";
import type { Server } from "../kubeconfig/server.ts";

const CONFIGURATION = `${ClusterConfiguration.plural}.${ClusterConfiguration.group}/${CLUSTER_CONFIGURATION_NAME}`;

type Images = readonly ImportedImage[];

interface Configuration {
  readonly metadata: { readonly resourceVersion: string };
  readonly spec: ClusterConfigurationSpec;
}

export interface ReportingNode {
  readonly metadata: { readonly name: string; readonly annotations?: Readonly<Record<string, string>> };
  readonly status?: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] };
}

export interface NodeState {
  readonly name: string;
  readonly state: "present" | "pending" | "failed" | "down";
  readonly problem?: string;
}

export async function listImages(server: Server): Promise<Images> {
  return (await readConfiguration(server)).spec.importedImages ?? [];
}

/** `images` with `added`, which replace those of the same name. */
export function withImages(images: Images, added: Images): Images {
  const byName = new Map(
    [...images, ...added].map(({ name, digest, sizeBytes }) => [name, { name, digest, sizeBytes }]),
  );
  if (byName.size <= MAX_IMPORTED_IMAGES) return [...byName.values()];
  throw new CommandError(`cannot import: a cluster keeps at most ${MAX_IMPORTED_IMAGES} imported images`, {
    hint: "cluster-os image remove NAME",
  });
}

export async function changeImages(server: Server, change: (images: Images) => Images): Promise<void> {
  const { metadata, spec } = await readConfiguration(server);
  const images = change(spec.importedImages ?? []);
  const patch = JSON.stringify({
    metadata: { resourceVersion: metadata.resourceVersion },
    spec: { importedImages: images.length > 0 ? images : null },
  });
  const result = await captureKubectl(server.machine, server.context, [
    "patch",
    CONFIGURATION,
    "--type=merge",
    `--patch=${patch}`,
  ]);
  if (result.stderr.includes("(Conflict)")) return changeImages(server, change);
  if (result.stderr.includes("unknown field"))
    throw new CommandError("cannot import: the cluster's API does not support imported images yet", {
      hint: "upgrade the package cluster-os on all servers",
    });
  outputOf("change the ClusterConfiguration", result, server.context.program);
}

export async function listNodes(server: Server): Promise<readonly ReportingNode[]> {
  return (await server.json<{ items: ReportingNode[] }>("list the nodes", ["get", "nodes"]))?.items ?? [];
}

export function stateOn(
  { metadata: { name, annotations }, status }: ReportingNode,
  image: ImportedImage,
): NodeState {
  const report = parseJson(ImageReport, annotations?.[IMAGE_REPORT_ANNOTATION]);
  const entry = report?.find((one) => one.name === image.name && one.digest === image.digest);
  if (entry && entry.problem === undefined) return { name, state: "present" };
  if (status?.conditions?.find(({ type }) => type === "Ready")?.status !== "True")
    return { name, state: "down" };
  return entry?.problem === undefined
    ? { name, state: "pending" }
    : { name, state: "failed", problem: entry.problem };
}

async function readConfiguration(server: Server): Promise<Configuration> {
  return JSON.parse(
    await server.kubectl("read the ClusterConfiguration", ["get", CONFIGURATION, "--output=json"]),
  ) as Configuration;
}
