import { fromBase64 } from "@cluster-os/std";
import { z } from "zod";

/** A SlurmCluster's database credentials. */
export interface DatabaseLogin {
  readonly user: string;
  /** Must never appear in a log, an event or a status. */
  readonly password: string;
}

/** Strips a trailing newline, because Secrets are often created from files. */
const Text = z
  .base64()
  .min(1)
  .transform((text) => Buffer.from(fromBase64(text)).toString("utf8").replace(/\n$/, ""));
const SecretShape = z.object({ data: z.object({ username: Text, password: Text }) });

/**
 * Parses a Secret of type kubernetes.io/basic-auth. Returns undefined if it is missing or incomplete. It
 * never throws, because the error could quote the password.
 */
export function readDatabaseLogin(secret: unknown): DatabaseLogin | undefined {
  const { data: parsed } = SecretShape.safeParse(secret);
  return parsed && { user: parsed.data.username, password: parsed.data.password };
}
