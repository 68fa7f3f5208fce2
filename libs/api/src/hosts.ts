/** `spec.hosts` of the ClusterConfiguration: the packages, files and scripts of the nodes' operating system. */
import { z } from "zod";
import { boundedDuration } from "./resources/duration.ts";
import { listMap } from "./resources/lists.ts";
import { matching, patternString, withRules, type Rule } from "./resources/rules.ts";
import { NodeLabelSelector } from "./slurm/schema/partition.ts";

/** The ClusterNode's condition. It is absent on a node that no entry selects. */
export const HOST_CONFIGURED_CONDITION = "HostConfigured";
const MAX_PACKAGES = 256;
const MAX_TEXT = 65_536;

const MANAGED_PATH = new RegExp(
  [
    "cluster[-_]os",
    "^/etc/(ceph|chrony|cni|containerd|kubernetes|munge|rancher|slurm|ssh/authorized_keys[.]d)(/|$)",
    "^/etc/(fstab|g?shadow|group|hostname|hosts|localtime|machine-id|nsswitch[.]conf|passwd|resolv[.]conf|timezone)$",
    "^/etc/ssh/ssh_host_",
    "^/opt/(cni|containerd)(/|$)",
  ].join("|"),
);

function notMatching(pattern: RegExp, message: string): Rule<string> {
  const { cel, holds } = matching(pattern, message);
  return { cel: `!${cel}`, holds: (text) => !holds(text), message };
}

export const HostFilePath = withRules(z.string().max(200), [
  matching(
    /^[/](etc|opt|srv|usr[/]local|usr[/]share[/]keyrings)([/][.]?[\w+@-][\w+@.:=-]*)+$/,
    "must be a file below /etc, /opt, /srv, /usr/local or /usr/share/keyrings, with letters, digits and _+@.:=- in its names",
  ),
  notMatching(MANAGED_PATH, "Cluster-OS manages this path; use another file, such as one in a .d directory"),
]);

/** apt would take a trailing hyphen as a request to remove the package. */
export const DebianPackageName = withRules(z.string().max(100), [
  matching(
    /^[a-z0-9][a-z0-9+.-]*[a-z0-9+]$/,
    "must be the name of a Debian package, in lowercase and without a version, such as gnuplot-nox",
  ),
  notMatching(/^cluster-os(-|$)/, "the packages of Cluster-OS come only from its releases"),
]);

const HostFile = z.object({
  path: HostFilePath.describe("Where the file is written. Missing directories are created."),
  content: z.string().max(MAX_TEXT).describe("The file's text."),
  mode: patternString(/^0?[0-7]{3}$/, 4, 'must be octal digits in quotes, such as "0600"')
    .optional()
    .describe("The permissions, such as `0600` for a secret. The owner is root. Absent means `0644`."),
});
export type HostFile = z.infer<typeof HostFile>;

export const HostEntry = z.object({
  name: patternString(
    /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/,
    63,
    "must have only lowercase letters, digits and hyphens, such as site-tools",
  ).describe("Identifies the entry in messages."),
  nodeLabels: NodeLabelSelector.optional().describe(
    "Selects the nodes that have all of these labels in the spec of their ClusterNode. Absent means all nodes.",
  ),
  files: listMap(
    HostFile,
    ["path"],
    32,
    "Written first. When a file is no longer listed, its original returns.",
  ),
  packages: z
    .array(DebianPackageName)
    .max(MAX_PACKAGES)
    .optional()
    .describe("Debian packages, which are installed without the packages that they only recommend."),
  script: z
    .string()
    .max(MAX_TEXT)
    .optional()
    .describe(
      "Runs last, as root, and again only if its text changes. Without a `#!` line, `bash -e` runs it.",
    ),
  scriptTimeout: boundedDuration({ leastS: 1, mostS: 7200 }, "must be a duration from 1s to 2h, such as 30m")
    .optional()
    .describe("How long the script may run. Absent means `10m`."),
});
export type HostEntry = z.infer<typeof HostEntry>;

export const HostEntries = listMap(
  HostEntry,
  ["name"],
  32,
  "[Packages, files and scripts](../guides/packages-and-files.md) for the nodes. One node applies a change first, and a failure stops the rollout.",
);

export const HostsReport = z.object({
  state: z.enum(["done", "applying", "stopped"]).describe("The state of the rollout on the online nodes."),
  nodes: z
    .array(
      z.object({
        name: z.string().describe("Node name."),
        state: z
          .enum(["Applied", "Applying", "Pending", "CatchingUp", "Failed"])
          .describe("The reason of its condition HostConfigured."),
        message: z.string().describe("What the node does or waits for, or why it failed."),
      }),
    )
    .describe("The nodes that an entry selects, or that still have to undo one."),
});
export type HostsReport = z.infer<typeof HostsReport>;

/** These entries are part of `LOCAL_API`. */
export const HOSTS_ROUTES = {
  hosts: {
    method: "GET",
    path: "/v1/hosts",
    access: "group",
    description: "Which nodes have applied `spec.hosts`. Requires a ready server.",
    answer: HostsReport,
    timeoutMs: 30_000,
  },
  retryHosts: {
    method: "POST",
    path: "/v1/hosts/retry",
    access: "root",
    description: "Makes the nodes that failed to apply `spec.hosts` try again. Requires a ready server.",
    answer: HostsReport,
    timeoutMs: 30_000,
  },
  checkPackages: {
    method: "POST",
    path: "/v1/hosts/check",
    access: "root",
    description:
      "Returns 400 if this node could not install the packages. Changes nothing. Requires a ready server.",
    request: z.object({ packages: z.array(DebianPackageName).max(MAX_PACKAGES).describe("Package names.") }),
    answer: z.object({ changes: z.array(z.string()).describe("The packages that would be installed.") }),
    timeoutMs: 1_000_000,
  },
} as const;
