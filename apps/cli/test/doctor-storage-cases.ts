import type { SharedFilesystemObject, StorageNodeStatus } from "@cluster-os/api";
import type { HostFacts } from "../src/doctor/facts.ts";
import { filesystem, MOUNTED, SLOW_DISK, withSlowDisk } from "./storage-fixtures.ts";
import { NAMES } from "./support.ts";

const storage = (object: SharedFilesystemObject | undefined, report: Partial<StorageNodeStatus> = {}) => ({
  storage: { filesystem: object, report: { ...MOUNTED, ...report } },
});
const STALLED = { mount: { state: "Unavailable", message: "no quorum" } } as const;

export const STORAGE_CASES: readonly { name: string; change: Partial<HostFacts>; expected: string[] }[] = [
  { name: "nothing in healthy storage", change: storage(filesystem(3)), expected: [] },
  { name: "nothing in the storage of a single node", change: storage(filesystem(1)), expected: [] },
  {
    name: "nothing in disabled storage",
    change: storage({ ...filesystem(3, {}, "Ready"), spec: { disabled: true } }, STALLED),
    expected: [],
  },
  {
    name: "a storage outage, once",
    change: storage(filesystem(3, {}, "Ready", "Redundant"), STALLED),
    expected: ["storage-unavailable error: details of Ready"],
  },
  {
    name: "a storage outage while the API is down",
    change: storage(undefined, STALLED),
    expected: ["storage-unavailable error: no quorum"],
  },
  {
    name: "a lost Ceph quorum while the API is down and the mount still responds",
    change: storage(undefined, { monitor: "OutOfQuorum" }),
    expected: ["storage-unavailable error: Ceph monitor has no quorum"],
  },
  {
    name: "a lost Ceph quorum and a stalled mount, once",
    change: storage(undefined, { ...STALLED, monitor: "OutOfQuorum" }),
    expected: ["storage-unavailable error: Ceph monitor has no quorum"],
  },
  {
    name: "no storage outage if only this node's monitor is out of the quorum",
    change: storage(filesystem(3), { monitor: "OutOfQuorum" }),
    expected: [],
  },
  {
    name: "no storage outage if only the API is down",
    change: storage(undefined, { monitor: "InQuorum" }),
    expected: [],
  },
  {
    name: "storage that is nearly full and lacks copies",
    change: storage(filesystem(3, {}, "NearFull", "Redundant")),
    expected: ["storage-near-full warning: 12Gi of 100Gi", "storage-degraded warning: details of Redundant"],
  },
  {
    name: "a slow disk of another node",
    change: storage(withSlowDisk(filesystem(3))),
    expected: [`storage-disk warning: serial X1) of ${NAMES[1]} is slow`],
  },
  {
    name: "this node's slow disk while the API is down",
    change: storage(undefined, { diskProblems: [SLOW_DISK] }),
    expected: ["storage-disk warning: serial X1) of this node is slow"],
  },
  {
    name: "damaged data",
    change: storage(filesystem(3, {}, "Healthy")),
    expected: ["storage-unhealthy error: details of Healthy"],
  },
  {
    name: "a failed mount",
    change: storage(filesystem(3), { mount: { state: "MountFailed", message: "no /dev/fuse" } }),
    expected: ["storage-mount-failed error: no /dev/fuse"],
  },
  {
    name: "a home that is still local, and the agent's own problem",
    change: storage(filesystem(3), {
      home: { state: "Waiting", message: "a job runs" },
      message: "disk too small",
    }),
    expected: ["home-not-shared warning: a job runs", "storage-problem warning: disk too small"],
  },
  {
    name: "an account that a node cannot create",
    change: { accountProblems: [{ node: "n-b", user: "ada", message: "UID 2000 is taken" }] },
    expected: ["account-problem warning: the account ada on n-b: UID 2000 is taken"],
  },
];
