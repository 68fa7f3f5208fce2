/** The files through which `cluster-os netboot` and its server communicate. */
import { join } from "node:path";
import { NetbootPc, NetbootStatus } from "@cluster-os/api";
import { z } from "zod";

/** The size of each file of a directory, and the digest of each of its chunks. */
export const VerifiedFiles = z.record(z.string(), z.object({ bytes: z.int(), chunks: z.array(z.string()) }));
export type VerifiedFiles = z.infer<typeof VerifiedFiles>;

/** Installations that are in progress when the offer ends still need its packages. */
export const FINISH_SECONDS = 30 * 60;

/** What the server offers. Times are in seconds of uptime, which a change of the clock does not affect. */
export const Offer = z.object({
  startedAt: z.number(),
  endsAt: z.number(),
  /** The end in Unix milliseconds, as first announced. */
  untilMs: z.number(),
  lans: z.array(z.object({ interface: z.string(), address: z.ipv4(), netmask: z.ipv4() })).min(1),
  imageDirectory: z.string(),
  packagesDirectory: z.string().optional(),
  /** Only for directories in shared storage. */
  imageFiles: VerifiedFiles.optional(),
  packageFiles: VerifiedFiles.optional(),
  loadersDirectory: z.string(),
  config: z.string(),
  /** The account that the server switches to. */
  user: z.string(),
  summary: NetbootStatus.pick({ version: true, clusterVersion: true, source: true, warnings: true }),
});
export type Offer = z.infer<typeof Offer>;
export type Lan = Offer["lans"][number];

export const ServerReport = z.object({ state: z.enum(["on", "finishing"]), pcs: z.array(NetbootPc) });
export type ServerReport = z.infer<typeof ServerReport>;

export const offerPath = (run: string): string => join(run, "offer.json");
export const reportPath = (run: string): string => join(run, "server/report.json");
