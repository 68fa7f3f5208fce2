/** The shutdown of the whole cluster, and the flush that precedes every node's poweroff. */
import { z } from "zod";

/** The limits of `deadlineS`. systemd itself forces a poweroff after 30 minutes. */
export const SHUTDOWN_DEADLINE_S = { least: 60, most: 1800 } as const;

const Deadline = z
  .int()
  .min(SHUTDOWN_DEADLINE_S.least)
  .max(SHUTDOWN_DEADLINE_S.most)
  .describe("Seconds from the start until every node is off. Jobs get up to half of them.");
const Time = z.int().min(0).max(8e15);

export const ShutdownPlan = z.object({
  atMs: Time.describe("When the shutdown starts, in Unix milliseconds."),
  deadlineS: Deadline,
  isWarningOnly: z.boolean().optional().describe("True on a node that was a worker when it got the plan."),
});
export type ShutdownPlan = z.infer<typeof ShutdownPlan>;

/** `POST /v1/shutdown`. */
export const ShutdownRequest = z.object({
  action: z.enum(["check", "order", "cancel"]).describe("`check` changes nothing."),
  atMs: Time.optional().describe("When the shutdown starts, in Unix milliseconds. Default: now."),
  deadlineS: Deadline.optional(),
});
export type ShutdownRequest = z.infer<typeof ShutdownRequest>;

export const ShutdownReport = z.object({
  planned: ShutdownPlan.optional().describe("The shutdown that was planned before this request."),
  deadlineS: Deadline,
  nodes: z
    .array(
      z.object({
        name: z.string().describe("Node name."),
        isServer: z.boolean().describe("Whether it is a server, which can start a planned shutdown."),
        problem: z.string().optional().describe("Why the request did not reach it."),
      }),
    )
    .describe("All nodes of the cluster."),
});
export type ShutdownReport = z.infer<typeof ShutdownReport>;

/** `POST /v1/last-flush`. */
export const LastFlushRequest = z.object({
  runsCeph: z.boolean().describe("Whether other nodes may need this node to write their data."),
});
export type LastFlushRequest = z.infer<typeof LastFlushRequest>;

export const LastFlushReport = z.object({
  unconfirmed: z.array(z.string()).describe("The running nodes that did not confirm their flush, and why."),
});
export type LastFlushReport = z.infer<typeof LastFlushReport>;

/** The response to topic `shutdown-state`. */
export const ShutdownState = z.object({
  /** Random. It changes with every order, and when bootstrap starts. */
  challenge: z.string().max(64),
  planned: ShutdownPlan.optional(),
});
export type ShutdownState = z.infer<typeof ShutdownState>;

/** Body of topic `shutdown-order`: a server instructs a node. Only the node's current challenge is accepted. */
export const ShutdownOrder = z.object({
  challenge: z.string().max(64),
  order: z.discriminatedUnion("kind", [
    z.object({ kind: z.literal("start"), deadlineS: Deadline }),
    ShutdownPlan.extend({ kind: z.literal("plan") }),
    z.object({ kind: z.literal("cancel") }),
  ]),
});
export type ShutdownOrder = z.infer<typeof ShutdownOrder>;

/** Body of topic `flush`: the sender has finished its last flush, and is about to stop. It repeats the request with the same ID. */
export const FlushRequest = z.object({ id: z.string().max(64), runsCeph: z.boolean() });
export type FlushRequest = z.infer<typeof FlushRequest>;

export const FlushProgress = z.object({ isDone: z.boolean() });

/** These entries are part of `LOCAL_API`. */
export const SHUTDOWN_ROUTES = {
  shutdown: {
    method: "POST",
    path: "/v1/shutdown",
    access: "root",
    description:
      "Powers all nodes off, now or later, or cancels a planned shutdown. Requires a server, but no Kubernetes API.",
    request: ShutdownRequest,
    answer: ShutdownReport,
    timeoutMs: 60_000,
  },
  lastFlush: {
    method: "POST",
    path: "/v1/last-flush",
    access: "root",
    description:
      "Reports that this node, which is stopping, has written its data to shared storage. With `runsCeph`, it makes " +
      "the other nodes flush, and waits for them. Returns 409 on a node that is not stopping.",
    request: LastFlushRequest,
    answer: LastFlushReport,
    timeoutMs: 1_800_000,
  },
} as const;
