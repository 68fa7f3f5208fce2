import { createHash } from "node:crypto";

/** SLURM 24.11. The next three releases also read state files of this version. */
const PROTOCOL_VERSION = 42 << 8;

/** The trackable resources that every cluster has, in the order of their IDs. */
const BUILT_IN_TRES = ["cpu", "mem", "energy", "node", "billing", "fs/disk", "vmem", "pages"];

/**
 * Those of GPU accounting; SLURM adds gpumem and gpuutil to gpu. libexec/slurm-accounting gives them the same IDs in the managed
 * database, and so does slurmctld in an external one that has no others.
 */
const GPU_TRES = ["gres/gpu", "gres/gpumem", "gres/gpuutil", "gres/shard"];
const FIRST_GPU_TRES_ID = 1001;

/** The message types of the cached lists: users, resources, QOS and workload keys. slurmctld queries a missing list for each job. */
const LISTS = [1406, 1477, 1447, 1452];
const ASSOCIATIONS = 1404;

const HEADER = Buffer.concat([uint16(PROTOCOL_VERSION), Buffer.alloc(8)]);
const NO_LIST = uint32(0xff_ff_ff_fe);
const UNLIMITED = uint32(0xff_ff_ff_ff);

/** slurmctld exits unless its cluster ID, from 2 to 4095, is the database's. Both get this one, so neither has to query the other. */
export function managedClusterId(clusterName: string): number {
  return (createHash("sha256").update(clusterName).digest().readUInt32BE() % 4094) + 2;
}

/**
 * slurmctld's cache of a database without any account, by file name. Without these files it waits for slurmdbd before it accepts a
 * job. The format is that of dump_assoc_mgr_state: a version and a time, then the lists.
 */
export function emptyAccountingCache(): Readonly<Record<string, Uint8Array>> {
  const tres = Buffer.concat([HEADER, list(tresRecords(BUILT_IN_TRES, 1))]);
  return { assoc_mgr_state: cacheOf([]), last_tres: tres };
}

/** last_tres with the resources of GPU accounting. */
export function gpuTresCache(): Uint8Array {
  const records = [...tresRecords(BUILT_IN_TRES, 1), ...tresRecords(GPU_TRES, FIRST_GPU_TRES_ID)];
  return Buffer.concat([HEADER, list(records)]);
}

/** Returns whether last_tres has all resources of GPU accounting. */
export function hasGpuTres(cache: Uint8Array): boolean {
  return GPU_TRES.every((tres) => Buffer.from(cache).includes(tresName(tres)));
}

function tresRecords(names: readonly string[], firstId: number): readonly Buffer[] {
  const usageAndCount = Buffer.alloc(16);
  return names.map((tres, index) => Buffer.concat([usageAndCount, uint32(firstId + index), tresName(tres)]));
}

function tresName(tres: string): Buffer {
  const [type, name] = tres.split("/");
  return Buffer.concat([text(name), text(type)]);
}

/** assoc_mgr_state with the two associations of a new database: the account root, and the user root in it. */
export function rootAccountCache(): Uint8Array {
  return cacheOf([rootAssociation(1, 0, "/"), rootAssociation(2, 1, "/0-root/", "root")]);
}

/** Returns whether assoc_mgr_state has the root account. Without a database, slurmctld saves no names in it. */
export function hasRootAccount(cache: Uint8Array): boolean {
  return Buffer.from(cache).includes(text("root"));
}

function cacheOf(associations: readonly Buffer[]): Buffer {
  const empty = LISTS.flatMap((type) => [uint16(type), list([])]);
  return Buffer.concat([HEADER, ...empty, uint16(ASSOCIATIONS), list(associations)]);
}

/** The fields are in the order of slurmdb_pack_assoc_rec. */
function rootAssociation(id: number, parent: number, lineage: string, user?: string): Buffer {
  const [none, zero] = [text(undefined), uint32(0)];
  const fields = {
    usage: [NO_LIST],
    accountClusterAndComment: [text("root"), none, none],
    defaultQosFlagsAndShares: [zero, zero, uint32(1)],
    groupLimits: [none, none, none, ...Array<Buffer>(4).fill(UNLIMITED)],
    idDefaultAndLineage: [uint32(id), uint16(0), text(lineage)],
    jobLimits: [none, none, none, none, ...Array<Buffer>(5).fill(UNLIMITED)],
    parent: [none, uint32(parent)],
    partitionPriorityAndQos: [none, zero, NO_LIST],
    user: [zero, text(user)],
  };
  return Buffer.concat(Object.values(fields).flat());
}

function list(records: readonly Buffer[]): Buffer {
  const returnCode = uint32(0);
  return Buffer.concat([uint32(records.length), ...records, returnCode]);
}

function uint16(value: number): Buffer {
  return uint32(value).subarray(2);
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

function text(value: string | undefined): Buffer {
  return value === undefined
    ? uint32(0)
    : Buffer.concat([uint32(value.length + 1), Buffer.from(`${value}\0`)]);
}
