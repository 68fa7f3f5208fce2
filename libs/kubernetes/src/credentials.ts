import { z } from "zod";

/** A bootstrap token. It only allows a kubelet to request its certificate. */
const BootstrapToken = z.string().regex(/^[a-z0-9]{6}\.[a-z0-9]{16}$/);
/** 32 random bytes as hexadecimal digits. */
const Key = z.string().regex(/^[0-9a-f]{64}$/);

/** The cluster's CA certificate in PEM. It is public, but must come from a trusted source, so the credentials include it. */
const caCertificate = z.string().startsWith("-----BEGIN CERTIFICATE-----");

const Worker = z.object({
  distribution: z.enum(["kubeadm", "k3s"]),
  role: z.literal("worker"),
  token: BootstrapToken,
  caCertificate,
});

const KubeadmServer = z.object({
  distribution: z.literal("kubeadm"),
  role: z.literal("server"),
  token: BootstrapToken,
  caCertificate,
  /** AES key that decrypts the certificates uploaded to the cluster for this join. */
  certificateKey: Key,
  /** The key with which API servers encrypt Secrets in etcd: 32 bytes in base64. */
  secretsKey: z.base64().length(44),
});

/**
 * k3s has no per-join credential for servers. All servers share one server token, which also encrypts the cluster's keys in etcd.
 * Only elected servers receive it, and it must be rotated when one of them is revoked.
 */
const K3sServer = z.object({
  distribution: z.literal("k3s"),
  role: z.literal("server"),
  caCertificate,
  serverToken: Key,
  /** The same on all servers. Agents never receive it. */
  agentToken: Key,
});

/**
 * The credentials that a ready server issues for one join. They are sent point to point, encrypted to the joining node. A
 * worker's credentials are created for that join and contain no server secrets.
 */
export const JoinCredentials = z.union([Worker, KubeadmServer, K3sServer]);
export type JoinCredentials = z.infer<typeof JoinCredentials>;
export type KubeadmServerCredentials = z.infer<typeof KubeadmServer>;
export type K3sServerCredentials = z.infer<typeof K3sServer>;
export type WorkerCredentials = z.infer<typeof Worker>;
