import { z } from "zod";
import { Timeouts } from "@cluster-os/std";
import type { BasePlacement, ServerAddress } from "../distribution.ts";
import { ETCD_QUOTA_BYTES, etcdOptions, PATHS } from "../settings.ts";

/** The JSON gateway's member list response. 64-bit numbers are decimal strings, and default values are omitted. */
export const MemberList = z.object({
  members: z
    .array(
      z.object({
        ID: z.string(),
        name: z.string().default(""),
        peerURLs: z.array(z.string()).default([]),
        clientURLs: z.array(z.string()).default([]),
        isLearner: z.boolean().default(false),
      }),
    )
    .default([]),
});
export type EtcdMember = z.infer<typeof MemberList>["members"][number];

export const MemberStatus = z.object({
  header: z.object({ member_id: z.string(), revision: z.string().default("0") }),
  leader: z.string().default("0"),
  /** For example "3.6.4". */
  version: z.string().optional(),
  /** The member's own errors, and the alarms of all members: each member reports every alarm. */
  errors: z.array(z.string()).default([]),
  /** The size of the database file, in bytes. */
  dbSize: z.coerce.number().default(0),
  /** The bytes that hold data. The rest of the file is free. */
  dbSizeInUse: z.coerce.number().default(0),
  dbSizeQuota: z.coerce.number().default(ETCD_QUOTA_BYTES),
});
export type MemberStatus = z.infer<typeof MemberStatus>;

/** An alarm in a member's errors: "memberID:10501334649042878790 alarm:NOSPACE ". */
const ALARM = /^memberID:\s*(\d+)\s+alarm:\s*(\w+)/;

/**
 * Returns whether a member is healthy. Other members' alarms do not count. Neither does its own NOSPACE alarm, because it still
 * votes, and a replacement would be just as full.
 */
export function isMemberHealthy({ header, errors }: MemberStatus): boolean {
  return errors.every((error) => {
    const [, id, alarm] = ALARM.exec(error) ?? [];
    return id !== undefined && (id !== header.member_id || alarm === "NOSPACE");
  });
}

/** Returns the IDs of the members with a NOSPACE alarm. etcd rejects writes while there is one. */
export function membersOutOfSpace({ errors }: MemberStatus): readonly string[] {
  return errors.flatMap((error) => {
    const [, id, alarm] = ALARM.exec(error) ?? [];
    return id !== undefined && alarm === "NOSPACE" ? [id] : [];
  });
}

/** Returns whether a member is below 80% of its quota: now (`dbSize`), or after defragmentation (`dbSizeInUse`). */
export function hasFreeSpace(status: MemberStatus, size: "dbSize" | "dbSizeInUse" = "dbSize"): boolean {
  return status[size] < 0.8 * status.dbSizeQuota;
}

/** Finds a node's member. A member that was added but never started has no name yet, so it is matched by its address. */
export function memberOf(
  members: readonly EtcdMember[],
  node: { readonly nodeName: string; readonly address: string | undefined },
): EtcdMember | undefined {
  const named = members.find((member) => member.name === node.nodeName);
  if (named || node.address === undefined) return named;
  const peer = peerUrl(node.address);
  return members.find((member) => member.name === "" && member.peerURLs.includes(peer));
}

/** Returns the etcd peer URL for an address. */
export function peerUrl(address: string): string {
  return `https://${address}:2380`;
}

/**
 * Returns etcd's --initial-cluster for a joining node: all started members and the node itself. A member without a name must be
 * the joining node, because only one joins at a time.
 */
export function initialCluster(
  members: readonly EtcdMember[],
  self: { readonly nodeName: string; readonly address: string },
): string {
  const named = members.filter((member) => member.name !== "" && member.name !== self.nodeName);
  const pairs = named.flatMap((member) => member.peerURLs.map((url) => `${member.name}=${url}`));
  return [...pairs, `${self.nodeName}=${peerUrl(self.address)}`].join(",");
}

/** Returns the arguments of the temporary etcd that catches up: kubeadm's, but it serves clients only on loopback. */
export function etcdArguments(
  placement: Pick<BasePlacement, "nodeName" | "meshAddress">,
  cluster: string,
  timeouts = Timeouts.DEFAULT,
): readonly string[] {
  const peer = peerUrl(placement.meshAddress);
  const options = {
    name: placement.nodeName,
    "data-dir": PATHS.etcdDirectory,
    "initial-cluster": cluster,
    "initial-cluster-state": "existing",
    "initial-advertise-peer-urls": peer,
    "listen-peer-urls": peer,
    "advertise-client-urls": `https://${placement.meshAddress}:2379`,
    "listen-client-urls": "https://127.0.0.1:2379",
    "cert-file": `${PATHS.etcdPki}/server.crt`,
    "key-file": `${PATHS.etcdPki}/server.key`,
    "trusted-ca-file": `${PATHS.etcdPki}/ca.crt`,
    "client-cert-auth": "true",
    "peer-cert-file": `${PATHS.etcdPki}/peer.crt`,
    "peer-key-file": `${PATHS.etcdPki}/peer.key`,
    "peer-trusted-ca-file": `${PATHS.etcdPki}/ca.crt`,
    "peer-client-cert-auth": "true",
    ...etcdOptions(timeouts),
  };
  return Object.entries(options).map(([name, value]) => `--${name}=${value}`);
}

/** Returns the voter that takes over if `leaving` is the leader: any other healthy one. */
export function successor(
  members: readonly EtcdMember[],
  healthyIds: ReadonlySet<string>,
  leaving: EtcdMember,
): EtcdMember | undefined {
  return members.find((member) => member.ID !== leaving.ID && !member.isLearner && healthyIds.has(member.ID));
}

/** Returns whether the healthy voters still form a quorum after `leaving` is removed. */
export function isMajorityWithout(
  members: readonly EtcdMember[],
  healthyIds: ReadonlySet<string>,
  leaving: EtcdMember,
): boolean {
  const left = members.filter(({ ID, isLearner }) => ID !== leaving.ID && !isLearner);
  return left.filter(({ ID }) => healthyIds.has(ID)).length * 2 > left.length;
}

/** Returns `servers` without the named one. */
export function withoutServer(servers: readonly ServerAddress[], nodeName: string): readonly ServerAddress[] {
  return servers.filter((server) => server.nodeName !== nodeName);
}

export function withServer(
  servers: readonly ServerAddress[],
  added: ServerAddress,
): readonly ServerAddress[] {
  return [...withoutServer(servers, added.nodeName), added];
}

const SnapshotLine = z.object({ result: z.object({ blob: z.string().default("") }) });

/** Decodes one line of etcd's snapshot response into a chunk of the file. Throws on any other input. */
export function decodeSnapshotLine(line: string): Uint8Array {
  return Buffer.from(SnapshotLine.parse(JSON.parse(line)).result.blob, "base64");
}
