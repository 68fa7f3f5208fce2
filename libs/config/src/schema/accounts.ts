/** The limits on user accounts. libs/api builds the ClusterUser from them, so that each user of a config file can become one. */
import { z } from "zod";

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

export const RESERVED_NAMES: readonly string[] = [...SYSTEM_NAMES, ...PACKAGE_NAMES];
export const RESERVED_PREFIXES: readonly string[] = ["systemd-", "cluster-os-"];
export const RESERVED_NAME_RULE = "this name is reserved for a system user; choose another name";

export const LOGIN_NAME = /^[a-z]([a-z0-9._-]{0,29}[a-z0-9_-])?$/;
export const LOGIN_NAME_RULE =
  "a user name must start with a lowercase letter, have up to 31 lowercase letters, digits, dots, _ and -, and not end with a dot";

export const FULL_NAME = /^[^:,\p{Cc}]*$/u;
export const MAX_FULL_NAME_LENGTH = 128;

export const MAX_SSH_KEYS = 16;
export const MAX_SSH_KEY_LENGTH = 2048;

/** Fits lines from .pub files to the format of a ClusterUser: replaces other characters in their comments, and drops duplicates. */
export function normalizeSshKeys(lines: readonly string[]): string[] {
  const keys = lines.map((line) => {
    const [type = "", data = "", ...words] = line.trim().split(/\s+/);
    const comment = words.join(" ").replaceAll(/[^A-Za-z0-9 @._+-]/g, "_");
    return `${type} ${data} ${comment.slice(0, 128)}`.trimEnd();
  });
  return [...new Set(keys)];
}

export const PasswordHash = z.string().regex(/^\$2[aby]\$[0-3][0-9]\$[./A-Za-z0-9]{53}$/);

/** Explains why a password cannot be used, as the end of a sentence about it. */
export function userPasswordProblem(password: string): string | undefined {
  if (/[\p{Cc}\p{Cs}\uFFFD]/u.test(password))
    return "contains a line break, a control character or a damaged character; use one line of UTF-8 text";
  if (password.length < 8) return "is too short; use at least 8 characters";
  if (Buffer.byteLength(password) > 72) return "is too long; use at most 72 bytes";
  return undefined;
}
