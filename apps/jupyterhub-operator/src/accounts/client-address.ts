/** Shells and notebooks reach the hub without a front door, so only a signed address is trusted. */
import { createHmac, timingSafeEqual } from "node:crypto";
import { isIP } from "node:net";
import { FRONT_DOOR_KEY, FRONT_DOOR_SECRET, FrontDoorSpec, parseSecretJson } from "@cluster-os/api";
import { z } from "zod";
import { UNVERIFIED } from "./limits.ts";
import type { AccountStore } from "./store.ts";

export const AddressClaim = z.object({
  /** The browser's address. Requests without a valid one share a rate limit. */
  client: z
    .string()
    .max(64)
    .refine((text) => isIP(text) !== 0)
    .catch("unknown"),
  /** Absent if the front door or the hub is of an older version. */
  signature: z.hash("sha256").optional().catch(undefined),
});

/** The name under which a request is rate-limited and logged. */
export async function clientOf(
  store: AccountStore,
  { client, signature }: z.output<typeof AddressClaim>,
): Promise<string> {
  // A user on a node can connect from any loopback address.
  if (signature === undefined || client.startsWith("127.")) return UNVERIFIED + client;
  const secret = await store.secret(FRONT_DOOR_SECRET);
  const key = parseSecretJson(FrontDoorSpec, secret?.data?.[FRONT_DOOR_KEY])?.addressKey;
  if (key === undefined) return UNVERIFIED + client;
  const expected = createHmac("sha256", Buffer.from(key, "base64")).update(client).digest();
  return timingSafeEqual(expected, Buffer.from(signature, "hex")) ? client : UNVERIFIED + client;
}
