/** The messages and the stored state of the rollout of `spec.hosts`. Only optional fields may be added. */
import { hash } from "node:crypto";
import { DebianMirror, HostEntry, ProxySettings } from "@cluster-os/api";
import { z } from "zod";
import type { StateFormat } from "../stored-state.ts";

export const digestOf = (value: unknown): string => hash("sha256", JSON.stringify(value)).slice(0, 32);

/** From the leader to a node. Repeating an order only queries the progress. A new `id` makes a node that failed try again. */
export const HostOrder = z.object({ id: z.string().max(32) });
export type HostOrder = z.infer<typeof HostOrder>;

/** What a node should have. The node requests it from the leader, because only responses are encrypted and may be large. */
export const Assignment = z.object({
  /** Empty without entries. */
  digest: z.string(),
  entries: z.array(HostEntry),
  apt: z.object({ mirror: DebianMirror.optional(), proxy: ProxySettings.optional() }),
});
export type Assignment = z.infer<typeof Assignment>;

export const HostProgress = z.discriminatedUnion("state", [
  z.object({ state: z.enum(["working", "failed"]), what: z.string() }),
  z.object({ state: z.literal("current"), digest: z.string() }),
]);
export type HostProgress = z.infer<typeof HostProgress>;

export const HostsState = z.looseObject({
  id: z.string(),
  /** The digest of `spec.hosts`. */
  spec: z.string(),
  /** The digest of each node's entries, by node name. A node that may have applied only a part has "partial". */
  applied: z.record(z.string(), z.string()),
  failures: z.record(z.string(), z.string()),
  /** The nodes that were new, offline or not Ready while they had something to apply. */
  late: z.array(z.string()),
  /** The late nodes that take no jobs yet. */
  held: z.array(z.string()),
  /** The one node whose result all others wait for. */
  current: z.object({ node: z.string(), wasReady: z.boolean() }).optional(),
  /** What that node does. */
  what: z.string().optional(),
});
export type HostsState = z.infer<typeof HostsState>;

export const HOSTS_STATE: StateFormat<HostsState> = {
  name: "hosts-rollout",
  parse: (data) =>
    data?.["rollout"] === undefined ? undefined : HostsState.parse(JSON.parse(data["rollout"])),
  print: (state) => ({ rollout: JSON.stringify(HostsState.parse(state)) }),
};
