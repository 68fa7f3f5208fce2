import { concatBytes } from "@cluster-os/std";
import { readAttributes, readU16, text } from "./attributes.ts";
import type { NetlinkConnection } from "./connection.ts";
import { ERRNO, NetlinkError, NetlinkFormatError } from "./errors.ts";

/** Generic netlink (linux/genetlink.h). The kernel assigns each named family an ID when it is registered. */

const GENL_ID_CTRL = 16;
const CTRL_CMD_GETFAMILY = 3;
const CTRL_ATTR_FAMILY_ID = 1;
const CTRL_ATTR_FAMILY_NAME = 2;
const GENL_HEADER_BYTES = 4;

/** Prepends the generic netlink header: command, protocol version and two reserved bytes. */
export function genericPayload(
  command: number,
  version: number,
  ...attributes: readonly Uint8Array[]
): Uint8Array {
  return concatBytes(Uint8Array.of(command, version, 0, 0), ...attributes);
}

/** Returns the attributes that follow the generic netlink header. */
export function genericAttributes(payload: Uint8Array): Uint8Array {
  if (payload.length < GENL_HEADER_BYTES)
    throw new NetlinkFormatError("a generic message without its header");
  return payload.subarray(GENL_HEADER_BYTES);
}

/**
 * Returns a family's ID, or undefined if the kernel has no such family. The query makes the kernel load the
 * family's module if it is installed.
 */
export async function resolveFamily(
  connection: NetlinkConnection,
  name: string,
): Promise<number | undefined> {
  const request = genericPayload(CTRL_CMD_GETFAMILY, 1, text(CTRL_ATTR_FAMILY_NAME, name));
  try {
    const [response] = await connection.request(GENL_ID_CTRL, request);
    const attributes = readAttributes(genericAttributes(response ?? new Uint8Array()));
    const id = attributes.find(({ type }) => type === CTRL_ATTR_FAMILY_ID);
    if (!id) throw new NetlinkFormatError(`the kernel gave no number for ${name}`);
    return readU16(id.payload);
  } catch (error) {
    if (error instanceof NetlinkError && error.errno === ERRNO.ENOENT) return undefined;
    throw error;
  }
}
