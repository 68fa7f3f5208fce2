/** The cluster's state in a backup. docs/reference/restore.md describes the format. */
import { ClusterConfiguration, ImportedImages, type ImportedImage } from "@cluster-os/api";
import type { AnyObject, KubeObject, Resource } from "@cluster-os/kube";
import { parseJson, rejectNewerFormat } from "@cluster-os/std";
import { z } from "zod";

export const STATE_FILE = "state.json";
/** Holds the blobs of imported images, named by their hexadecimal digest. */
export const BLOBS_DIRECTORY = "images";

export type Fields = Readonly<Record<string, unknown>>;

export interface ClusterState {
  readonly version: 1;
  /** Where the API serves each kind of `items`. */
  readonly resources: readonly Resource[];
  readonly items: readonly AnyObject[];
  /** The ID that SLURM would have given to the next job. */
  readonly nextJobId?: number | undefined;
}

const Header = z.object({
  apiVersion: z.string(),
  kind: z.string(),
  metadata: z.object({ name: z.string() }),
});
const Shape = z.object({
  version: z.literal(1),
  resources: z.array(
    z.object({
      group: z.string(),
      version: z.string(),
      kind: z.string(),
      plural: z.string(),
      namespaced: z.boolean(),
    }),
  ),
  items: z.array(z.custom<AnyObject>((item) => Header.safeParse(item).success)),
  nextJobId: z.int().optional(),
});

/** Its errors do not quote the text, which holds Secrets. */
export function parseState(text: string): ClusterState {
  const value = parseJson(z.unknown(), text);
  rejectNewerFormat(`the backup's ${STATE_FILE}`, value);
  const { data } = Shape.safeParse(value);
  if (!data) throw new Error(`the backup's ${STATE_FILE} is invalid; choose another backup with --from`);
  return data;
}

/** The kind of a built-in or Cluster-OS object. Other kinds get their group as a suffix, because they may reuse those names. */
export function kindOf({ apiVersion, kind }: Pick<KubeObject, "apiVersion" | "kind">): string {
  const [group = ""] = apiVersion.split("/");
  return /^[^.]*$|\.k8s\.io$|^cluster-os\.dev$/.test(group) ? kind : `${kind}.${group}`;
}

/** Identifies an object, for example "Secret default/token". */
export function titleOf(object: KubeObject): string {
  const { name, namespace } = object.metadata;
  return `${kindOf(object)} ${namespace === undefined ? "" : `${namespace}/`}${name}`;
}

/** A top-level field that holds an object, such as `spec`. Empty if it is absent. */
export function partOf<T = Fields>(object: AnyObject | undefined, field: string): Partial<T> {
  return (object?.[field] as Partial<T> | undefined) ?? {};
}

export function imagesOf(items: readonly AnyObject[]): readonly ImportedImage[] {
  const configuration = items.find((item) => kindOf(item) === ClusterConfiguration.kind);
  return ImportedImages.parse(partOf(configuration, "spec")["importedImages"]) ?? [];
}
