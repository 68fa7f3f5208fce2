import { z } from "zod";
import { MemberHealth } from "./cli-output.ts";

/** `GET /v1/ring-keys`, `POST /v1/rotate-ring-key`, `cluster-os key status -o json`. */
export const GossipKeyReport = z.object({
  number: z.int().min(1).describe("The number of the newest ring key. A cluster's first key is 1."),
  stage: z
    .enum(["staged", "active"])
    .describe("`staged` while the key is being distributed, `active` once members encrypt with it."),
  madeAtMs: z
    .int()
    .min(0)
    .optional()
    .describe("When the key was created, in Unix milliseconds. Absent for the first key."),
  members: z
    .array(
      z.object({
        name: z.string().describe("The member's node name."),
        status: MemberHealth.describe("The member's state, as seen by the responding node."),
        number: z
          .int()
          .min(1)
          .optional()
          .describe("The newest ring key that the member has reported. Absent if it has reported none."),
        isNewest: z.boolean().describe("Whether that is the cluster's newest key."),
      }),
    )
    .describe("Every admitted member, lowest index first."),
});
export type GossipKeyReport = z.infer<typeof GossipKeyReport>;
