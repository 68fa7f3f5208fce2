import { concatBytes } from "@cluster-os/std";
import { readAttributes, readText, text, viewOf } from "./attributes.ts";
import type { NetlinkConnection } from "./connection.ts";
import { ERRNO, NetlinkError, NetlinkFormatError } from "./errors.ts";

/** The parts of an rtnetlink interface (linux/rtnetlink.h, linux/if_link.h) that WireGuard needs. */
export interface Link {
  readonly index: number;
  readonly name: string;
  /** The link type, for example "wireguard". Absent for hardware. */
  readonly kind?: string;
}

/** Identifies an interface in a request. */
export type LinkName = { readonly name: string } | { readonly index: number };

const RTM = { DELLINK: 17, GETLINK: 18 } as const;
const IFLA = { IFNAME: 3, LINKINFO: 18 } as const;
const IFLA_INFO_KIND = 1;
/** struct ifinfomsg: family, padding, type (16 bits), index, flags, change (32 bits each). */
const IFINFO_BYTES = 16;
const INDEX_AT = 4;

/** Returns undefined if the interface does not exist. */
export async function findLink(connection: NetlinkConnection, link: LinkName): Promise<Link | undefined> {
  try {
    const [response] = await connection.request(RTM.GETLINK, linkPayload(link));
    return response && readLink(response);
  } catch (error) {
    if (isNoSuchDevice(error)) return undefined;
    throw error;
  }
}

export async function listLinks(connection: NetlinkConnection): Promise<readonly Link[]> {
  return (await connection.dump(RTM.GETLINK, linkPayload({ index: 0 }))).map(readLink);
}

/** Removes an interface. Succeeds if it is already gone. */
export async function removeLink(connection: NetlinkConnection, link: LinkName): Promise<void> {
  try {
    await connection.request(RTM.DELLINK, linkPayload(link));
  } catch (error) {
    if (!isNoSuchDevice(error)) throw error;
  }
}

export function linkPayload(link: LinkName): Uint8Array {
  const header = new Uint8Array(IFINFO_BYTES);
  if ("name" in link) return concatBytes(header, text(IFLA.IFNAME, link.name));
  viewOf(header).setUint32(INDEX_AT, link.index, true);
  return header;
}

export function readLink(payload: Uint8Array): Link {
  if (payload.length < IFINFO_BYTES) throw new NetlinkFormatError("an interface without its header");
  const attributes = readAttributes(payload.subarray(IFINFO_BYTES));
  const name = attributes.find(({ type }) => type === IFLA.IFNAME);
  if (!name) throw new NetlinkFormatError("an interface without a name");
  const info = attributes.find(({ type }) => type === IFLA.LINKINFO);
  const kind = info && readAttributes(info.payload).find(({ type }) => type === IFLA_INFO_KIND);
  return {
    index: viewOf(payload).getUint32(INDEX_AT, true),
    name: readText(name.payload),
    ...(kind && { kind: readText(kind.payload) }),
  };
}

function isNoSuchDevice(error: unknown): boolean {
  return error instanceof NetlinkError && error.errno === ERRNO.ENODEV;
}
