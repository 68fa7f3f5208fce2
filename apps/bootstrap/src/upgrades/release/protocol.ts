/** The messages and the stored state of a rollout. Two releases always share them, so only optional fields may be added. */
import {
  DebianMirror,
  GpuDriver,
  PackageChange,
  PackageDigest,
  ProxySettings,
  ReleaseReport,
} from "@cluster-os/api";
import { z } from "zod";
import { PeerApiError } from "../../peer-api/protocol.ts";
import { DEBIAN_ROLLOUT, RELEASE_ROLLOUT } from "../../server/watches.ts";
import type { StateFormat } from "../stored-state.ts";

export const RELEASE_TOPIC = "release-upgrade";
/** Updates without a bundle have their own topic and ConfigMap, so a version that does not know them never sees one. */
export const UPDATE_TOPIC = "debian-update";
export const ROLLOUT_FORMAT = 1;

const Request = z.looseObject({
  /** Identifies the request. A node that failed tries again only for a new one. */
  id: z.string().regex(/^\d{1,20}$/),
  debian: z.boolean(),
  timeoutSeconds: z.int().positive(),
});

const Bundle = Request.extend({ version: z.string().max(100), sha256: PackageDigest, bytes: z.int().min(0) });
export type Bundle = z.infer<typeof Bundle>;

/** An update from apt sources. */
const Update = Request.extend({
  apt: z.object({
    mirror: DebianMirror.optional(),
    proxy: ProxySettings.optional(),
    driver: GpuDriver.optional(),
    /** The node only reports what would change, and cannot install it. */
    isDryRun: z.boolean().optional(),
  }),
});
export type Update = z.infer<typeof Update>;

const Release = z.union([Bundle, Update]);
export type Release = z.infer<typeof Release>;

export function isUpdate(release: Release): release is Update {
  return "apt" in release && !("sha256" in release);
}

/** From the leader to a node. Repeating an order only queries the progress. */
export const ReleaseOrder = z.object({
  action: z.enum(["prepare", "install", "confirm"]),
  release: Release,
  /** Names of nodes that have the bundle. */
  holders: z.array(z.string().max(64)).max(128),
  isDrained: z.boolean(),
});
export type ReleaseOrder = z.infer<typeof ReleaseOrder>;

export const NodeProgress = z.discriminatedUnion("state", [
  z.object({ state: z.literal("working"), what: z.string() }),
  z.object({ state: z.literal("failed"), what: z.string() }),
  z.object({
    state: z.literal("prepared"),
    needsReboot: z.boolean(),
    hasCeph: z.boolean().optional(),
    heldBack: ReleaseReport.shape.heldBack,
    /** Only in a dry run. */
    changes: z.array(PackageChange).optional(),
  }),
  /** `startedAt` changes when bootstrap restarts. `problem` is what only the node can see. */
  z.object({ state: z.literal("trial"), startedAt: z.number(), problem: z.string().optional() }),
  z.object({ state: z.literal("current"), heldBack: ReleaseReport.shape.heldBack }),
]);
export type NodeProgress = z.infer<typeof NodeProgress>;

const CurrentNode = z.looseObject({
  node: z.string(),
  needsReboot: z.boolean(),
  /** The conditions that must be true again after the installation. Absent until the installation may start. */
  conditions: z.array(z.string()).optional(),
  /** The last reason why the node was not healthy. */
  problem: z.string().optional(),
});
export type CurrentNode = z.infer<typeof CurrentNode>;

/** Everything that the next leader needs to continue. */
export const RolloutState = z.looseObject({
  format: z.literal(ROLLOUT_FORMAT),
  release: Release,
  /** The server on which the administrator supplied the bundle. */
  from: z.string(),
  acceptStall: z.boolean(),
  /** The names to which the rollout is limited. */
  only: z.array(z.string()).optional(),
  isScheduled: z.boolean().optional(),
  /** Whether an update also serves nodes that return or join. One that an older version started does not. */
  includesLateNodes: z.boolean().optional(),
  heldBack: ReleaseReport.shape.heldBack,
  upgraded: z.array(z.string()),
  /** The rollout slot: the one node that may be out of service. */
  turn: CurrentNode.optional(),
  /** Set once the rollout has been done. It then only serves nodes that return or join. */
  wasDone: z.boolean().optional(),
  state: ReleaseReport.shape.state,
  what: z.string(),
});
export type RolloutState = z.infer<typeof RolloutState>;

const stateIn = ({ name }: { readonly name: string }): StateFormat<RolloutState> => ({
  name,
  parse: (data) => {
    const text = data?.["rollout"];
    if (text === undefined) return undefined;
    const stored = z.looseObject({ format: z.int() }).parse(JSON.parse(text));
    if (stored.format > ROLLOUT_FORMAT)
      throw new PeerApiError(409, `a newer version wrote the ConfigMap ${name}; upgrade this server`);
    return RolloutState.parse(stored);
  },
  // Parsing puts the fields in a fixed order.
  print: (rollout) => ({ rollout: JSON.stringify(RolloutState.parse(rollout)) }),
});

export const BUNDLE_STATE = stateIn(RELEASE_ROLLOUT);
export const UPDATE_STATE = stateIn(DEBIAN_ROLLOUT);
