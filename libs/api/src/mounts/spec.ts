import { z } from "zod";
import type { Feature } from "../features/feature.ts";
import { NAMESPACE } from "../objects/names.ts";
import { listMap } from "../resources/lists.ts";
import { patternString, withRules } from "../resources/rules.ts";
import { GroupReference } from "../users/group-fields.ts";

export const MAX_MOUNTS = 16;

/** Holds the password of each SMB share under the share's name. */
export const MOUNTS_SECRET = { namespace: NAMESPACE, name: "mounts" } as const;

/** A comma or a line break would add mount options. */
const PATH = String.raw`[\p{L}\p{M}\p{N} ._$@+=()&~/-]`;
const HOST = "[A-Za-z0-9][A-Za-z0-9._-]*";
const SOURCE = new RegExp(String.raw`^((${HOST}|\[[0-9A-Fa-f:]+\]):/${PATH}*|//${HOST}/${PATH}+)$`, "u");

export const isSmb = (source: string): boolean => source.startsWith("//");

export const Mount = withRules(
  z.object({
    name: patternString(
      /^[a-z0-9][a-z0-9_-]*$/,
      32,
      "must have only lowercase letters, digits, _ and -, and start with a letter or digit",
    ).describe("The share appears at `/nas/NAME`."),
    source: patternString(
      SOURCE,
      255,
      "must be HOST:/PATH for NFS or //HOST/SHARE for SMB, with only letters, digits, spaces and ._$@+=()&~/- in the path",
    ).describe("`HOST:/PATH` for NFS, or `//HOST/SHARE` for SMB."),
    readOnly: z.boolean().optional().describe("Whether writing is refused."),
    username: patternString(
      /^([A-Za-z0-9._-]+\\)?[A-Za-z0-9._@ -]+$/,
      128,
      "must be USER or DOMAIN\\USER, with only letters, digits, spaces and ._@-",
    )
      .optional()
      .describe("SMB: the account on the NAS that all users share. Default: guest access."),
    group: GroupReference.optional().describe("SMB: the group that may use the share. Default: every user."),
  }),
  [
    {
      cel: "self.source.startsWith('//') || !(has(self.username) || has(self.group))",
      holds: ({ source, username, group }) => isSmb(source) || (username ?? group) === undefined,
      message: "only an SMB share has a username or a group; an NFS server checks each user's own IDs",
    },
  ],
);
export type Mount = z.output<typeof Mount>;

export const Mounts = listMap(
  Mount,
  ["name"],
  MAX_MOUNTS,
  "NFS and SMB shares that every node mounts. A share's password is in the Secret `mounts` of the namespace `cluster-os`, under the share's name. `cluster-os mount add` writes both.",
);

export const MountStatus = z.object({
  name: z.string().max(32).describe("The share's name."),
  state: z
    .enum(["Pending", "Mounted", "Failed", "Unavailable"])
    .describe("`Failed`: it cannot be mounted. `Unavailable`: it is mounted, but the NAS does not serve it."),
  message: z.string().max(1024).optional().describe("The cause of `Failed` or `Unavailable`."),
  observedGeneration: z.int().min(0).describe("The generation of the ClusterConfiguration."),
});
export type MountStatus = z.output<typeof MountStatus>;

export const MountsNodeStatus = listMap(
  MountStatus,
  ["name"],
  MAX_MOUNTS,
  "State of each share of the ClusterConfiguration's `spec.mounts` on the node.",
);

/** One message for each share that does not work on a node. */
export function mountProblems(mounts: readonly MountStatus[] = []): string[] {
  return mounts.flatMap(({ name, message }) =>
    message === undefined ? [] : `/nas/${name} does not work: ${message}`,
  );
}

const READ = ["get", "list", "watch"];

export const mountsFeature: Feature = {
  name: "mounts",
  definitions: [],
  agentRules: () => ({
    cluster: [
      {
        apiGroups: ["cluster-os.dev"],
        resources: ["clusterconfigurations"],
        resourceNames: ["cluster"],
        verbs: READ,
      },
    ],
    namespaced: [
      { apiGroups: [""], resources: ["secrets"], resourceNames: [MOUNTS_SECRET.name], verbs: READ },
    ],
  }),
  policies: [],
  useOf: () => undefined,
};
