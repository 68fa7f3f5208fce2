import { z } from "zod";

/** The most entries in each list of a node's report. */
export const MAX_REPORTED_ACCOUNTS = 512;

export const AccountsNodeStatus = z
  .object({
    observedRevision: z
      .int()
      .min(0)
      .optional()
      .describe("Revision of the Secret user-accounts that the node last applied."),
    hasDottedNames: z
      .boolean()
      .optional()
      .describe("Whether the node read names with a dot from that revision. Older nodes skip them."),
    problems: z
      .array(
        z.object({
          user: z.string().max(31).describe("Login name."),
          message: z.string().max(512).describe("What failed and how to fix it."),
        }),
      )
      .max(MAX_REPORTED_ACCOUNTS)
      .optional()
      .describe("Users whose account on this node is not in the desired state."),
    groups: z
      .object({
        problems: z
          .array(
            z.object({
              group: z.string().max(30).describe("Name of the group."),
              message: z.string().max(512).describe("What failed and how to fix it."),
            }),
          )
          .max(MAX_REPORTED_ACCOUNTS)
          .optional()
          .describe("Groups that are not in the desired state on this node."),
      })
      .optional()
      .describe("Present if the node applied ClusterGroups. Older nodes skip them."),
    retained: z
      .array(z.object({ name: z.string().max(31).describe("Login name."), uid: z.int().describe("UID.") }))
      .max(MAX_REPORTED_ACCOUNTS)
      .optional()
      .describe(
        "Managed accounts that belong to no current user, and deleted groups as `@NAME`. Their IDs are not assigned to anyone else.",
      ),
    localIds: z
      .array(z.int())
      .max(MAX_REPORTED_ACCOUNTS)
      .optional()
      .describe(
        "UIDs and GIDs from 10000 to 59999 that Cluster-OS does not manage. They are never assigned.",
      ),
    hasLocalFiles: z
      .boolean()
      .optional()
      .describe("Whether a user has files in a home on this node's own disk. Absent if none has."),
    message: z.string().max(1024).optional().describe("A problem that affects all users."),
  })
  .describe("The user accounts on this node.");
export type AccountsNodeStatus = z.output<typeof AccountsNodeStatus>;
