/** What ClusterGroups, ClusterUsers and the list of accounts have in common. */
import { RESERVED_NAMES, RESERVED_PREFIXES } from "@cluster-os/config";
import { z } from "zod";

export const MAX_GROUPS = 512;
export const MAX_USER_GROUPS = 32;

/** Valid as the name of a Kubernetes object, a Unix group, a directory and a SLURM account. */
const GROUP_NAME = /^[a-z]([a-z0-9-]{0,28}[a-z0-9])?$/;
const SHAPE_RULE =
  "a group name must start with a lowercase letter, have up to 30 lowercase letters, digits and -, and not end with -";
const RESERVED_RULE = "this name is reserved for a system group; choose another name";

/** Software that is installed later adopts an existing group of such a name, and gives its members privileges. */
const PRIVILEGED_GROUPS = [
  "wheel docker podman lxc incus incus-admin microk8s libvirt libvirtd libvirt-qemu vboxusers",
  "sbuild mock nixbld lpadmin sambashare wireshark stapdev stapsys haclient postgres",
].flatMap((line) => line.split(" "));
const RESERVED_GROUPS = [...RESERVED_NAMES, ...PRIVILEGED_GROUPS];

/** Refers to a group. A later release may reserve more names, so those are not checked. */
export const GroupReference = z.string().max(30).regex(GROUP_NAME, SHAPE_RULE);

/** The name of a new group. */
export const GroupName = GroupReference.refine(
  (name) => !RESERVED_GROUPS.includes(name) && !RESERVED_PREFIXES.some((prefix) => name.startsWith(prefix)),
  RESERVED_RULE,
);

/** {@link GroupName} for the API server. */
export const GROUP_NAME_RULES = [
  { rule: `self.metadata.name.matches('${GROUP_NAME.source}')`, message: SHAPE_RULE },
  {
    rule: [
      `!(self.metadata.name in ${JSON.stringify(RESERVED_GROUPS)})`,
      ...RESERVED_PREFIXES.map((prefix) => `!self.metadata.name.startsWith('${prefix}')`),
    ].join(" && "),
    message: RESERVED_RULE,
  },
];
