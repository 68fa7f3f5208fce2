import type { Machine } from "@cluster-os/lab";

/** Ceph's daemons, its clients, and storage-agent with its child processes. */
const RESIDENT_KIB = `agent=$(systemctl show --property=MainPID --value cluster-os-storage)
ps -o rss= -C ceph-mon,ceph-mgr,ceph-mds,ceph-osd,ceph-fuse -p "$agent" --ppid "$agent"`;

/** The resident memory of storage, on the machine where it is largest. Pages that processes share count for each of them. */
export async function largestMemoryMib(machines: readonly Machine[]): Promise<number> {
  const outputs = await Promise.all(machines.map((machine) => machine.run(["sh", "-ec", RESIDENT_KIB])));
  return Math.max(
    ...outputs.map((text) => text.split("\n").reduce((sum, kib) => sum + Number(kib), 0) / 1024),
  );
}
