import { createHash } from "node:crypto";
import { K3S_ETCD_HTTP_PORT } from "../k3s-settings.ts";
import type { EtcdMember } from "./etcd.ts";

/**
 * Returns a token in k3s's secure format (docs.k3s.io/cli/token, "Secure"). It pins the cluster's CA by the SHA-256 of its PEM
 * file, so that the joining node sends its secret only to this cluster.
 */
export function secureToken(caCertificate: string, secret: string): string {
  const hash = createHash("sha256").update(caCertificate, "utf8").digest("hex");
  return `K10${hash}::${secret}`;
}

/** Returns the shared server token in the secure format. */
export function secureServerToken(caCertificate: string, serverToken: string): string {
  return secureToken(caCertificate, `server:${serverToken}`);
}

/** Returns the secret from a token in either format, without the user name. */
export function secretOf(token: string): string {
  const secret = token.trim().split("::").at(-1) ?? "";
  return secret.slice(secret.indexOf(":") + 1);
}

/**
 * Converts a k3s etcd member to the form that the driver expects. k3s appends eight random hexadecimal digits to the node name,
 * and lists only the gRPC port; HTTP is served on another port.
 */
export function normalizeK3sMember(member: EtcdMember): EtcdMember {
  return {
    ...member,
    name: member.name.replace(/-[0-9a-f]{8}$/, ""),
    clientURLs: member.clientURLs.map((url) => url.replace(/:2379$/, `:${K3S_ETCD_HTTP_PORT}`)),
  };
}

/** Returns the HTTP URL of the etcd member at this mesh address. */
export function memberUrl(meshAddress: string): string {
  return `https://${meshAddress}:${K3S_ETCD_HTTP_PORT}`;
}
