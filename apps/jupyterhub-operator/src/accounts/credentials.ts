import { createHash } from "node:crypto";
import type { ClusterUserObject } from "@cluster-os/api";

/** A user, and the password hash that a request was checked against. */
export interface Credentials {
  readonly user: ClusterUserObject;
  readonly passwordHash: string | undefined;
}

/**
 * Changes when the password or the address changes, or the user is disabled or added again. The hub then ends the user's
 * sessions. The hash's salt stays secret, so the stamp does not help to guess the password.
 */
export function stampOf({ user, passwordHash }: Credentials): string {
  const facts = [user.metadata.uid, user.status?.disabledGeneration, passwordHash];
  if (user.spec?.email !== undefined) facts.push(user.spec.email);
  return createHash("sha256").update(JSON.stringify(facts)).digest("hex");
}
