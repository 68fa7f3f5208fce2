import { z } from "zod";

export const ConfigWifi = z.strictObject({
  ssid: z.string().min(1).max(32),
  password: z.string().min(8).max(64).optional(),
  hidden: z.boolean().optional(),
  country: z.string().regex(/^[A-Z]{2}$/).optional(),
});
export type ConfigWifi = z.infer<typeof ConfigWifi>;

export const ConfigStaticAddress = z.strictObject({
  mac: z.string().regex(/^([0-9a-f]{2}:){5}[0-9a-f]{2}$/).optional(),
  address: z.union([z.cidrv4(), z.cidrv6()]),
  gateway: z.union([z.ipv4(), z.ipv6()]).optional(),
  nameServers: z.array(z.union([z.ipv4(), z.ipv6()])).optional(),
});
export type ConfigStaticAddress = z.infer<typeof ConfigStaticAddress>;

export const ConfigInstall = z.strictObject({
  erase: z.enum(["ask", "always", "never"]).optional(),
  disk: z.string().optional(),
});
export type ConfigInstall = z.infer<typeof ConfigInstall>;
