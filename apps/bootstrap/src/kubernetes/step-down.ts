import { StepDownResponse, StepDownRequest } from "@cluster-os/api";
import { decodeCbor, encodeCbor, nodeName, type NodeId } from "@cluster-os/identity";
import type { Distribution, EtcdMemberStatus } from "@cluster-os/kubernetes";
import type { PeerApiClient } from "../peer-api/client.ts";
import { PeerApiError, type PeerHandler } from "../peer-api/protocol.ts";
import type { RecordAuditEvent } from "../server/audit/log.ts";
import type { JoinSlot } from "./join-slot.ts";

export const STEP_DOWN_TOPIC = "step-down";

export interface StepDownOptions {
  readonly distribution: Pick<Distribution, "removeVoter">;
  /** Returns etcd's members with their node names. */
  readonly members: (signal: AbortSignal) => Promise<readonly EtcdMemberStatus[]>;
  /** The etcd change lock; undefined unless this node is a ready server. */
  readonly slot: () => Pick<JoinSlot, "tryTake"> | undefined;
  readonly rolesEpoch: () => number;
  /** The node IDs of the elected servers. */
  readonly servers: () => readonly NodeId[];
  readonly record: RecordAuditEvent;
}

/**
 * Returns a server's handler that decides how another server becomes a worker. A node that etcd no longer lists, or whose member
 * is unhealthy, has nothing to hand over: its member is removed, and it archives its data. A healthy one leaves gracefully, but
 * only while all other voters are healthy, and after its replacement has joined.
 */
export function stepDownHandler(options: StepDownOptions): PeerHandler {
  return async (from, body, signal) => {
    const request = StepDownRequest.parse(decodeCbor(body));
    const slot = options.slot();
    if (!slot) throw new PeerApiError(503, "this server is not ready yet");
    if (request.rolesEpoch !== options.rolesEpoch()) {
      throw new PeerApiError(
        503,
        `this server is at roles epoch ${options.rolesEpoch()}, but the request is for ${request.rolesEpoch}`,
      );
    }
    const name = nodeName(from);
    const isElected = options.servers().includes(from);
    // An elected server may roll back an incomplete promotion, after which it is promoted again.
    if (isElected && request.wish === "demote")
      throw new PeerApiError(409, `${name} is still an elected server`);
    const decision = evaluateStepDown({
      name,
      members: await options.members(signal),
      servers: options.servers().map(nodeName),
      mode: request.wish,
    });
    if (decision.kind === "wait") throw new PeerApiError(503, decision.reason);
    // A node that is not an etcd member does not change the membership, so it needs no lock.
    if (decision.kind !== "forgotten" && !(await slot.tryTake(from)))
      throw new PeerApiError(503, "another node is changing its etcd membership");
    const { rolesEpoch: epoch, wish: mode } = request;
    await options.record({ kind: "step-down", nodeId: from, epoch, wish: mode }, from);
    if (decision.kind === "remove") await options.distribution.removeVoter(name, signal);
    return encodeCbor({ isMember: decision.kind === "hand-over" } satisfies StepDownResponse);
  };
}

export type StepDownDecision =
  /** The node removes its own etcd member gracefully. */
  | { readonly kind: "hand-over" }
  /** This server removes the node's etcd member. */
  | { readonly kind: "remove" }
  /** etcd does not list the node. */
  | { readonly kind: "forgotten" }
  | { readonly kind: "wait"; readonly reason: string };

/** Decides from etcd's member list how a server steps down. */
export function evaluateStepDown(input: {
  readonly name: string;
  readonly members: readonly EtcdMemberStatus[];
  /** The names of the elected servers. */
  readonly servers: readonly string[];
  readonly mode: StepDownRequest["wish"];
}): StepDownDecision {
  const { name, members, servers, mode } = input;
  if (members.length === 0) return { kind: "wait", reason: "etcd is not responding" };
  const own = members.find((member) => member.name === name);
  if (!own) return { kind: "forgotten" };
  const others = members.filter((member) => member !== own && !member.isLearner);
  const healthyVoters = others.filter(({ healthy }) => healthy);
  if (healthyVoters.length * 2 <= others.length)
    return { kind: "wait", reason: "etcd would lose quorum without this node" };
  if (own.isLearner || !own.healthy) return { kind: "remove" };
  const unhealthy = others.find(({ healthy }) => !healthy);
  if (unhealthy)
    return { kind: "wait", reason: `${unhealthy.name} is not responding, and its vote is needed` };
  const missing = servers.find(
    (server) => server !== name && !others.some((member) => member.name === server),
  );
  if (missing !== undefined) return { kind: "wait", reason: `${missing} has to become a server first` };
  return { kind: mode === "demote" ? "hand-over" : "remove" };
}

export interface StepDownCall {
  readonly peers: Pick<PeerApiClient, "request">;
  readonly from: NodeId;
  readonly address: string;
  readonly rolesEpoch: number;
  readonly mode: StepDownRequest["wish"];
  readonly signal: AbortSignal;
}

/** Requests step-down instructions from a ready server. Returns undefined if the request should be retried in the next pass. */
export async function requestStepDown(options: StepDownCall): Promise<StepDownResponse | undefined> {
  const { rolesEpoch, mode } = options;
  const body = encodeCbor({ rolesEpoch, wish: mode } satisfies StepDownRequest);
  try {
    const call = {
      to: options.from,
      address: options.address,
      topic: STEP_DOWN_TOPIC,
      body,
      signal: options.signal,
    };
    return StepDownResponse.parse(decodeCbor(await options.peers.request(call)));
  } catch (error) {
    if (error instanceof PeerApiError && error.status === 503) return undefined;
    throw error;
  }
}
