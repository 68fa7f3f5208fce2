import { z } from "zod";
import { AgentCertificateRequest } from "./local-operations.ts";
import { FlushRequest, ShutdownOrder } from "./shutdown.ts";

/** TCP port of the API between members, on their mesh addresses only. */
export const PEER_API_PORT = 8687;

/** Body of topic `join-credentials`: a node requests the credentials for its role from a ready server. */
export const JoinCredentialsRequest = z.object({
  role: z.enum(["server", "worker"]),
  /** The bootstrap epoch that the credentials are for. A server in another epoch rejects the request. */
  epoch: z.int().min(0),
  /** The roles epoch of the operation. For a server's credentials, both sides must be in the same one. */
  rolesEpoch: z.int().min(0),
  /**
   * `join` for a node that is new to Kubernetes, `promote` for a worker that becomes a server, and `readmit`
   * for a node whose kubelet is no longer recognized.
   */
  act: z.enum(["join", "promote", "readmit"]),
});
export type JoinCredentialsRequest = z.infer<typeof JoinCredentialsRequest>;

/** Body of topic `step-down`: a demoted server requests instructions from another server for leaving the control plane. */
export const StepDownRequest = z.object({
  rolesEpoch: z.int().min(0),
  /** `demote` for an orderly demotion, or `set-aside` to archive the state of an incomplete promotion. */
  wish: z.enum(["demote", "set-aside"]),
});
export type StepDownRequest = z.infer<typeof StepDownRequest>;

/** Whether etcd still lists the node. If so, the node leaves cleanly. Otherwise it archives its state. */
export const StepDownResponse = z.object({ isMember: z.boolean() });
export type StepDownResponse = z.infer<typeof StepDownResponse>;

/**
 * Body of topic `snapshot-part`: a server uploads a chunk of an encrypted snapshot. An empty chunk queries
 * the progress.
 */
export const SnapshotPart = z.object({
  name: z.string().max(32),
  /** The total size in bytes. */
  size: z
    .int()
    .min(1)
    .max(2 ** 31),
  sha256: z.custom<Uint8Array>((value) => value instanceof Uint8Array && value.length === 32),
  offset: z.int().min(0),
  bytes: z.custom<Uint8Array>((value) => value instanceof Uint8Array),
});
export type SnapshotPart = z.infer<typeof SnapshotPart>;

/** The number of bytes received so far, which is the offset of the next chunk. */
export const SnapshotPartResponse = z.object({ next: z.int().min(0) });
export type SnapshotPartResponse = z.infer<typeof SnapshotPartResponse>;

/** Body of topic `snapshot-list`: a server requests the list of snapshots that a node stores. */
export const SnapshotListRequest = z.object({});

/** The snapshot names, newest first. */
export const SnapshotList = z.object({ names: z.array(z.string().max(32)).max(64) });
export type SnapshotList = z.infer<typeof SnapshotList>;

/** A byte offset in a file. */
const FileOffset = z
  .int()
  .min(0)
  .max(2 ** 31);

/** Body of topic `snapshot-read`: a server requests a chunk of an encrypted snapshot. */
export const SnapshotRead = z.object({ name: z.string().max(32), offset: FileOffset });
export type SnapshotRead = z.infer<typeof SnapshotRead>;

/**
 * As many bytes from the offset as fit into a response, or none at the end. `size` is the size of the whole
 * file.
 */
export const FilePiece = z.object({
  size: z
    .int()
    .min(1)
    .max(2 ** 31),
  bytes: z.custom<Uint8Array>((value) => value instanceof Uint8Array),
});
export type FilePiece = z.infer<typeof FilePiece>;

/** Identifies a Debian package by its SHA-256, as 64 hexadecimal digits. */
export const PackageDigest = z.string().regex(/^[0-9a-f]{64}$/);

/** Body of topic `package-read`: a member requests a chunk of a package that it was instructed to fetch. */
export const PackageRead = z.object({ sha256: PackageDigest, offset: FileOffset });
export type PackageRead = z.infer<typeof PackageRead>;

/** Body of topic `join-package`: before it joins Kubernetes, a node asks a ready server for the cluster's version. */
export const JoinPackageRequest = z.object({
  /** The version in the node's package. Empty after an interrupted installation. */
  version: z.string().max(40),
  /** Debian's name, for example "amd64". */
  architecture: z.string().max(16),
});
export type JoinPackageRequest = z.infer<typeof JoinPackageRequest>;

/** The cluster's Kubernetes version. If the node has another one, one of the optional fields is set. */
export const JoinPackage = z.object({
  version: z.string().max(40),
  /** The package with that version, which the node can fetch from this server. */
  sha256: PackageDigest.optional(),
  /** The server is still building the package. */
  isPacking: z.boolean().optional(),
  /** Why this server has no package for the node. */
  problem: z.string().optional(),
});
export type JoinPackage = z.infer<typeof JoinPackage>;

/** Body of topic `kubernetes-upgrade`: the leader instructs a node to upgrade one component. Idempotent. */
export const UpgradeOrder = z.object({
  /** `package` only installs the package, which does not affect running components. */
  part: z.enum(["package", "control-plane", "kubelet"]),
  /** For example "v1.35.4". */
  version: z.string().max(40),
  sha256: PackageDigest,
  /** In a cluster with several architectures: the packages for those that `sha256` is not for, by Debian's name. */
  otherPackages: z.record(z.string().max(16), PackageDigest).optional(),
  /** Identifies the upgrade request. A node that has failed retries only for a new one. */
  ask: z.string().max(64),
  /** The names of the nodes that have the package. */
  holders: z.array(z.string().max(64)).max(1024),
});
export type UpgradeOrder = z.infer<typeof UpgradeOrder>;

/** A node's upgrade progress. `what` describes the current step or the cause of the failure. */
export const UpgradeProgress = z.object({
  state: z.enum(["working", "failed", "done"]),
  what: z.string(),
});
export type UpgradeProgress = z.infer<typeof UpgradeProgress>;

/** Body of the response to topic `agent-certificate`. */
export const IssuedAgentCertificate = z.object({ certificatePem: z.string(), caPem: z.string() });
export type IssuedAgentCertificate = z.infer<typeof IssuedAgentCertificate>;

/**
 * The request schema of each peer API topic. The responses to `join-credentials` are specific to the
 * distribution.
 */
export const PEER_API_REQUESTS = {
  "join-credentials": JoinCredentialsRequest,
  "agent-certificate": AgentCertificateRequest,
  "step-down": StepDownRequest,
  "snapshot-part": SnapshotPart,
  "snapshot-list": SnapshotListRequest,
  "snapshot-read": SnapshotRead,
  "package-read": PackageRead,
  "join-package": JoinPackageRequest,
  "kubernetes-upgrade": UpgradeOrder,
  "shutdown-order": ShutdownOrder,
  flush: FlushRequest,
} as const;
