import type { Machine } from "@cluster-os/lab";
import type { Cluster } from "@cluster-os/lab-cluster";

export const NFS_MOUNT = "/mnt/bench-nfs";
const EXPORT = "/var/tmp/bench-nfs";

/** The kernel's NFS 4.2 server with Debian's 16 threads and the default `sync`. */
const START = `
mkdir -p ${EXPORT}
mountpoint --quiet /proc/fs/nfsd || mount -t nfsd nfsd /proc/fs/nfsd
exportfs -o rw,sync,no_subtree_check,no_root_squash,fsid=0 "$1:${EXPORT}"
systemd-run --collect --unit=bench-mountd rpc.mountd --foreground --no-nfs-version 3
rpc.nfsd --no-nfs-version 3 --grace-time 10 16`;
const STOP = `rpc.nfsd 0; exportfs -au; systemctl stop bench-mountd; rm -rf ${EXPORT}`;

/** Mounts an export of `server` on `client` over the bare LAN, as a head node would serve it, while `work` runs. */
export async function withNfs<Result>(
  cluster: Cluster,
  { server, client }: { readonly server: Machine; readonly client: Machine },
  work: () => Promise<Result>,
): Promise<Result> {
  const resource = ["clusterconfiguration", "cluster"];
  const open = (openPorts: readonly string[]): Promise<string> =>
    cluster.kubectl("patch", ...resource, "--type=merge", "-p", JSON.stringify({ spec: { openPorts } }));
  const listed = await cluster.kubectl("get", ...resource, "--output=jsonpath={.spec.openPorts}");
  const before = JSON.parse(listed || "[]") as readonly string[];
  await open([...before, "2049/tcp"]);
  try {
    await server.run(["sh", "-ec", START, "sh", await lanAddress(client)]);
    const source = `${await lanAddress(server)}:/`;
    // It retries until the firewall has opened the port.
    await client.run(["mount", "--mkdir", "-t", "nfs4", "-o", "retry=5", source, NFS_MOUNT]);
    return await work();
  } finally {
    await client.exec(["umount", NFS_MOUNT]);
    await server.exec(["sh", "-c", STOP]);
    await open(before);
  }
}

async function lanAddress(machine: Machine): Promise<string> {
  const address = await machine.lanAddress();
  if (address === undefined) throw new Error(`${machine.name} has no address from the lab's router`);
  return address;
}
