import { z } from "zod";
import type { BasePlacement, ServerAddress } from "./distribution.ts";

const StoredServer = z.object({
  nodeName: z.string().min(1),
  address: z.ipv4(),
}) satisfies z.ZodType<ServerAddress>;

/** The balancer's servers, as stored for a cold start. */
export const StoredServers = z.array(StoredServer);

/**
 * The placement of the last operation, stored for operations that take none, such as a demotion. It excludes the servers, which
 * change and are stored by the balancer.
 */
export const StoredPlacement = z.object({
  nodeName: z.string().min(1),
  index: z.int().min(1),
  meshAddress: z.ipv4(),
  podNetwork: z.cidrv4(),
  meshMtu: z.int().min(576),
  addressPlan: z.object({ mesh: z.cidrv4(), pods: z.cidrv4(), services: z.cidrv4() }),
}) satisfies z.ZodType<BasePlacement>;
