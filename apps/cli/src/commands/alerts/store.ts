import { ALERTS_SECRET } from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import { changeConfiguration } from "../../cluster/configuration.ts";
import { changeSecret } from "../../cluster/secret.ts";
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
    return changeSecret(server, ALERTS_SECRET, secret);
  }
  await changeSecret(server, ALERTS_SECRET, secret);
  const { spec } = await changeConfiguration(server, () => ({ alerts: { [receiver]: setting } }));
  if (spec.alerts === undefined)
    throw new CommandError("the cluster does not support alerts until its upgrade has finished", {
      hint: `${server.context.program} upgrade status`,
    });
}
