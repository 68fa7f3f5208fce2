/** The fields that a ClusterUser, an entry of SlurmCluster.spec.users and a user in the config file have in common. */
import { z } from "zod";
import { matching, withRules, patternString, type Rule } from "../resources/rules.ts";

/** Users and groups that every node has. Groups count because each user gets a group of the same name. */
export const SYSTEM_NAMES: readonly string[] = [
  "root daemon bin sys sync games man lp mail news uucp proxy www-data backup list irc nobody",
  "adm audio cdrom dialout dip disk fax floppy kmem nogroup operator plugdev sasl shadow src staff",
  "sudo tape tty users utmp video voice",
  "messagebus sshd slurm munge etcd haproxy chrony rdma cluster-os cluster-os-users",
].flatMap((line) => line.split(" "));

/** Users and groups of the packages that Cluster-OS installs, and of the cloud images that it is installed on. */
const PACKAGE_NAMES: readonly string[] = [
  "ceph cephadm mysql slurmrestd jupyterhub avahi polkitd tss uuidd dhcpcd dnsmasq tcpdump syslog nvidia-persistenced",
  "admin clock crontab input kvm lxd netdev render sgx ssh ssl-cert",
].flatMap((line) => line.split(" "));

const NAME = /^[a-z][a-z0-9_-]{0,30}$/;

/** The rules for a login name. `subject` is the CEL expression that holds the name. */
export function nameRules(
  reserved: readonly string[],
  prefixes: readonly string[],
  subject = "self",
): readonly Rule<string>[] {
  const shape = matching(
    NAME,
    "a user name must start with a lowercase letter and have up to 31 lowercase letters, digits, _ and -",
  );
  return [
    { ...shape, cel: shape.cel.replace("self", subject) },
    {
      cel: [
        `!(${subject} in ${JSON.stringify(reserved)})`,
        ...prefixes.map((prefix) => `!${subject}.startsWith('${prefix}')`),
      ].join(" && "),
      holds: (name) => !reserved.includes(name) && !prefixes.some((prefix) => name.startsWith(prefix)),
      message: "this name is reserved for a system user; choose another name",
    },
  ];
}

export function loginName(reserved: readonly string[], prefixes: readonly string[]): z.ZodString {
  return withRules(z.string().min(1).max(31), nameRules(reserved, prefixes));
}

export const RESERVED_NAMES: readonly string[] = [...SYSTEM_NAMES, ...PACKAGE_NAMES];
export const RESERVED_PREFIXES: readonly string[] = ["systemd-", "cluster-os-"];

/** The login name of a ClusterUser. */
export const UserName = loginName(RESERVED_NAMES, RESERVED_PREFIXES);

/** Any name that a managed account can have. */
export const AccountName = z.string().max(31).regex(NAME);

/** The lowest UID that is assigned automatically. */
export const FIRST_UID = 10_000;
export const LAST_UID = 59_999;

/** Lower UIDs belong to system accounts. */
export const LOWEST_UID = 1000;
export const Uid = z.int().min(LOWEST_UID).max(LAST_UID);

export const FullName = patternString(
  /^[^:,\p{Cc}]*$/u,
  128,
  "a full name must be one line without colons or commas",
)
  .optional()
  .describe("Full name of the user.");

const SSH_KEY =
  /^(ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp(256|384|521)|sk-ssh-ed25519@openssh\.com|sk-ecdsa-sha2-nistp256@openssh\.com) [A-Za-z0-9+/]{32,}={0,3}( [A-Za-z0-9@._+-]([A-Za-z0-9 @._+-]*[A-Za-z0-9@._+-])?)?$/;

export const MAX_SSH_KEYS = 16;
export const MAX_SSH_KEY_LENGTH = 2048;

export const SshKeys = z
  .array(
    // A pattern, because a CEL rule on this many long strings exceeds the API server's cost limit.
    z
      .string()
      .max(MAX_SSH_KEY_LENGTH)
      .regex(
        SSH_KEY,
        "an SSH key must be one line as in a .pub file: the type (for example ssh-ed25519), the base64 key and an optional comment, without options",
      ),
  )
  .max(MAX_SSH_KEYS)
  .optional()
  .meta({
    description: "Public keys with which the user may log in on any node.",
    "x-kubernetes-list-type": "set",
  });

/** Fits lines from .pub files to {@link SshKeys}: replaces other characters in their comments, and drops duplicates. */
export function normalizeSshKeys(lines: readonly string[]): string[] {
  const keys = lines.map((line) => {
    const [type = "", data = "", ...words] = line.trim().split(/\s+/);
    const comment = words.join(" ").replaceAll(/[^A-Za-z0-9 @._+-]/g, "_");
    return `${type} ${data} ${comment.slice(0, 128)}`.trimEnd();
  });
  return [...new Set(keys)];
}
