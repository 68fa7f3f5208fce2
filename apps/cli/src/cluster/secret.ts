import { unlessConflict } from "@cluster-os/kube/error";
import { RESOURCES } from "@cluster-os/kube/resource";
import type { Server } from "./server.ts";

/** Sets keys of a Secret, and deletes those whose value is null. It creates a missing Secret. */
export function changeSecret(
  server: Server,
  metadata: { readonly namespace: string; readonly name: string },
  values: Readonly<Record<string, string | null>>,
): Promise<void> {
  const data = Object.fromEntries(
    Object.entries(values).map(([key, value]) => [key, value && Buffer.from(value).toString("base64")]),
  );
  return server.call(`change the Secret ${metadata.name}`, async (client) => {
    await unlessConflict(client.create(RESOURCES.secret, { apiVersion: "v1", kind: "Secret", metadata }));
    await client.patch(RESOURCES.secret, metadata, { data });
  });
}
