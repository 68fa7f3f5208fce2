import { z } from "zod";
import { hashOfFiles } from "./render.ts";

const HashedConfig = z
  .object({ hash: z.string(), files: z.record(z.string(), z.string()) })
  .refine(({ hash, files }) => hashOfFiles(files) === hash);

/**
 * The configuration history that the controller node needs. It is stored in slurmctld's state directory, so it is replicated with
 * the jobs to every node that may become the controller.
 */
const ConfigRecord = z.object({
  /** The last configuration that slurmctld ran with. */
  ran: HashedConfig.optional().catch(undefined),
  /** The last rejected configuration, with slurmctld's error message. */
  refused: z.object({ hash: z.string(), message: z.string() }).optional().catch(undefined),
});
export type ConfigRecord = z.infer<typeof ConfigRecord>;

/** Parses the record. Missing or invalid parts are omitted. */
export function parseConfigRecord(text: string | undefined): ConfigRecord {
  try {
    return ConfigRecord.parse(JSON.parse(text ?? "{}"));
  } catch {
    return {};
  }
}
