/** The list of imported images in the ClusterConfiguration, and what the nodes report about it. */
import {
  ARCHITECTURES,
  DEFAULT_ARCHITECTURE,
  IMAGE_REPORT_ANNOTATION,
  ImageReport,
  MAX_IMPORTED_IMAGES,
  variantFor,
  variantsOf,
  type Architecture,
  type ImageVariant,
  type ImportedImage,
} from "@cluster-os/api";
import { RESOURCES } from "@cluster-os/kube/resource";
import { CommandError, parseJson } from "@cluster-os/std";
import { changeConfiguration, readConfiguration } from "../../cluster/configuration.ts";
import type { Server } from "../../cluster/server.ts";

type Images = readonly ImportedImage[];

export interface ReportingNode {
  readonly metadata: { readonly name: string; readonly annotations?: Readonly<Record<string, string>> };
  readonly status?: {
    readonly nodeInfo?: { readonly architecture?: string };
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
}

export interface NodeState {
  readonly name: string;
  /** "unsupported": the image has no variant for the node's architecture. */
  readonly state: "present" | "pending" | "failed" | "down" | "unsupported";
  readonly problem?: string;
}

export async function listImages(server: Server): Promise<Images> {
  return (await readConfiguration(server)).spec.importedImages ?? [];
}

/** Groups variants by name. Older nodes read only an entry's own digest, which is therefore that of amd64 if there is one. */
export function entriesOf(found: readonly (ImageVariant & { readonly name: string })[]): Images {
  return [...Map.groupBy(found, ({ name }) => name)].flatMap(([name, group]) => {
    const variants = group
      .map(({ architecture, digest, sizeBytes }) => ({ architecture, digest, sizeBytes }))
      .toSorted(
        (one, other) => ARCHITECTURES.indexOf(one.architecture) - ARCHITECTURES.indexOf(other.architecture),
      );
    const isPlain = variants.every(({ architecture }) => architecture === DEFAULT_ARCHITECTURE);
    return variants
      .slice(0, 1)
      .map(({ digest, sizeBytes }) => ({ name, digest, sizeBytes, ...(!isPlain && { variants }) }));
  });
}

/** `images` with `added`, which replace those of the same name. */
export function withImages(images: Images, added: Images): Images {
  const byName = new Map([...images, ...added].map((image) => [image.name, image]));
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
  if (images.some(({ variants }) => variants) && !spec.importedImages?.some(({ variants }) => variants))
    throw new CommandError("cannot import: the cluster's API supports only images for amd64 so far", {
      hint: "upgrade the package cluster-os on all servers, and import the archive again",
    });
}

export async function listNodes(server: Server): Promise<readonly ReportingNode[]> {
  return (await server.call("list the nodes", (client) => client.list(RESOURCES.node))).items;
}

function architectureOfNode({ status }: ReportingNode): string {
  return status?.nodeInfo?.architecture || DEFAULT_ARCHITECTURE;
}

/** All architectures, if no node has registered yet. */
export function architecturesOf(nodes: readonly ReportingNode[]): readonly Architecture[] {
  const present = new Set(nodes.map(architectureOfNode));
  return ARCHITECTURES.filter((one) => nodes.length === 0 || present.has(one));
}

export function stateOn(node: ReportingNode, listed: ImportedImage): NodeState {
  const {
    metadata: { name, annotations },
    status,
  } = node;
  const architecture = architectureOfNode(node);
  const image = variantFor(listed, architecture);
  if (!image) {
    const others = variantsOf(listed)
      .map((one) => one.architecture)
      .join(" or ");
    const problem =
      `it has no variant for ${architecture}; import an archive that has all platforms, ` +
      `or give its pods the node selector kubernetes.io/arch: ${others}`;
    return { name, state: "unsupported", problem };
  }
  const report = parseJson(ImageReport, annotations?.[IMAGE_REPORT_ANNOTATION]);
  const entry = report?.find((one) => one.name === image.name && one.digest === image.digest);
  if (entry && entry.problem === undefined) return { name, state: "present" };
  if (status?.conditions?.find(({ type }) => type === "Ready")?.status !== "True")
    return { name, state: "down" };
  return entry?.problem === undefined
    ? { name, state: "pending" }
    : { name, state: "failed", problem: entry.problem };
}
