/** The input of libexec/nas-mount. */
import { isSmb, type Mount } from "./spec.ts";

export const MOUNT_PROGRAM = "/usr/lib/cluster-os/libexec/nas-mount";

/** Has one file for each declared share, so that a node mounts them at boot without the API. */
export const MOUNTS_DIRECTORY = "/var/lib/cluster-os-mounts";

export const MOUNT_PASSWORD_RULE = "must be one line of 1 to 255 bytes";

export function isMountPassword(text: string): boolean {
  return /^\P{Cc}+$/u.test(text) && Buffer.byteLength(text) <= 255;
}

/** The result is also the credentials file of mount.cifs, which skips the lines that it does not know. */
export function renderMountFile(mount: Mount, password: string | undefined): string {
  const { source, readOnly, username: account } = mount;
  const [username, domain] = account?.split("\\").reverse() ?? [];
  const options = [
    readOnly === true ? "ro" : "rw",
    "nosuid,nodev",
    ...(isSmb(source) ? smbOptions(mount) : NFS_OPTIONS),
  ].join();
  const fields = { type: isSmb(source) ? "cifs" : "nfs", source, options, domain, username, password };
  return Object.entries(fields)
    .flatMap(([key, value]) => (value === undefined ? [] : `${key}=${value}\n`))
    .join("");
}

/** The packet filter protects only port 2049. `nolock` affects only NFSv3, whose locks need daemons and open ports. */
const NFS_OPTIONS = ["hard", "port=2049", "nolock", "retry=0"];

function smbOptions({ username, group }: Mount): readonly string[] {
  return [
    ...(username === undefined ? ["guest"] : []),
    // The client gives up on a connection after three intervals.
    "echo_interval=10,iocharset=utf8,nounix,uid=0,forceuid",
    `gid=${group ?? 0},forcegid`,
    // With `noperm`, users can also set the times of files, which belong to root.
    group === undefined ? "file_mode=0777,dir_mode=0777,noperm" : "file_mode=0770,dir_mode=0770",
  ];
}
