import { createHash } from "node:crypto";

/** SLURM 24.11. The next three releases also read state files of this version. */
const PROTOCOL_VERSION = 42 << 8;

/** The trackable resources that every cluster has, in the order of their IDs. */
const BUILT_IN_TRES = ["cpu", "mem", "energy", "node", "billing", "fs/disk", "vmem", "pages"];

/** The message types of the cached lists: users, resources, QOS, workload keys and associations. slurmctld queries a missing list for each job. */
const LISTS = [1406, 1477, 1447, 1452, 1404];

/** slurmctld exits unless its cluster ID, from 2 to 4095, is the database's. Both get this one, so neither has to ask the other. */
export function managedClusterId(clusterName: string): number {
  return (createHash("sha256").update(clusterName).digest().readUInt32BE() % 4094) + 2;
}

/**
 * slurmctld's cache of a database without any account, by file name. Without these files it waits for slurmdbd before it accepts a
 * job. The format is that of dump_assoc_mgr_state: a version and a time, then the lists.
 */
export function emptyAccountingCache(): Readonly<Record<string, Uint8Array>> {
  const header = Buffer.concat([uint16(PROTOCOL_VERSION), Buffer.alloc(8)]);
  const records = BUILT_IN_TRES.flatMap((tres, index) => {
    const [type, name] = tres.split("/");
    const usageAndCount = Buffer.alloc(16);
    return [usageAndCount, uint32(index + 1), text(name), text(type)];
  });
  const returnCode = uint32(0);
  return {
    assoc_mgr_state: Buffer.concat([
      header,
      ...LISTS.flatMap((type) => [uint16(type), uint32(0), returnCode]),
    ]),
    last_tres: Buffer.concat([header, uint32(BUILT_IN_TRES.length), ...records, returnCode]),
  };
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
