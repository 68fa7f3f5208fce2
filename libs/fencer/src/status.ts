import { z } from "zod";

/** The fencer's response to every request. Times are milliseconds of CLOCK_BOOTTIME, see {@link bootTimeMs}. */
export const FencerStatus = z
  .object({
    version: z.literal(1),
    /** `waiting`: the program is not running; `stopping`: it was sent SIGTERM. */
    state: z.enum(["waiting", "running", "stopping"]),
    /** The controller epoch of the last accepted extension; 0 before the first. */
    epoch: z.int().min(0),
    /** The program's process ID; 0 if it is not running. */
    pid: z.int().min(0),
    deadlineMs: z.int(),
    nowMs: z.int(),
    /** How often this fencer has started the program. */
    starts: z.int().min(0),
    /** The program's last exit status. */
    lastExit: z.object({ code: z.int(), signal: z.int() }),
    /** The reason why the request was rejected. */
    refused: z.string().optional(),
  })
  .readonly();
export type FencerStatus = z.infer<typeof FencerStatus>;
