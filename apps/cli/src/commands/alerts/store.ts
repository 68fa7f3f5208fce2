import { ALERTS_SECRET } from "@cluster-os/api";
import { unlessConflict } from "@cluster-os/kube/error";
import { RESOURCES } from "@cluster-os/kube/resource";
import { CommandError } from "@cluster-os/std";
import { changeConfiguration } from "../../cluster/configuration.ts";
import type { Server } from "../../cluster/server.ts";
import type { ReceiverChange } from "./receiver.ts";

/** Stores a change, in an order that never leaves an enabled receiver without its credentials. */
export async function storeReceiver(
  server: Server,
  { receiver, setting, secret }: ReceiverChange,
): Promise<void> {
  if (setting === null) {
    await changeConfiguration(server, ({ alerts = {} }) => ({
      alerts: Object.keys(alerts).some((name) => name !== receiver) ? { [receiver]: null } : null,
    }));
    return changeSecret(server, secret);
  }
  await changeSecret(server, secret);
  const { spec } = await changeConfiguration(server, () => ({ alerts: { [receiver]: setting } }));
  if (spec.alerts === undefined)
    throw new CommandError("the cluster does not support alerts until its upgrade has finished", {
      hint: `${server.context.program} upgrade status`,
    });
}

function changeSecret(server: Server, values: ReceiverChange["secret"]): Promise<void> {
  const data = Object.fromEntries(
    Object.entries(values).map(([key, value]) => [key, value && Buffer.from(value).toString("base64")]),
  );
  return server.call("change the Secret alerts", async (client) => {
    await unlessConflict(
      client.create(RESOURCES.secret, { apiVersion: "v1", kind: "Secret", metadata: ALERTS_SECRET }),
    );
    await client.patch(RESOURCES.secret, ALERTS_SECRET, { data });
  });
}
