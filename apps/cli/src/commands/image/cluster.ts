/** The list of imported images in the ClusterConfiguration, and what the nodes report about it. */
import {
  IMAGE_REPORT_ANNOTATION,
  ImageReport,
  MAX_IMPORTED_IMAGES,
  type ImportedImage,
} from "@cluster-os/api";
import { RESOURCES } from "@cluster-os/kube/resource";
import { changeConfiguration, readConfiguration } from "../../cluster-configuration.ts";
import { CommandError } from "../../command.ts";
import { parseJson } from "../../json.ts";
import type { Server } from "../kubeconfig/server.ts";

type Images = readonly ImportedImage[];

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
  let images: Images = [];
  const { spec } = await changeConfiguration(server, ({ importedImages = [] }) => {
    images = change(importedImages);
    return { importedImages: images.length > 0 ? images : null };
  });
  // The API drops a field of a patch that its CRD does not have.
  if (images.length > 0 && spec.importedImages === undefined)
    throw new CommandError("cannot import: the cluster's API does not support imported images yet", {
      hint: "upgrade the package cluster-os on all servers",
    });
}

export async function listNodes(server: Server): Promise<readonly ReportingNode[]> {
  return (await server.call("list the nodes", (client) => client.list(RESOURCES.node))).items;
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
