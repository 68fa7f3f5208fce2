/** The accounts service: all that the hub may do with users, passwords and SLURM tokens. */
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { ACCOUNTS_PORT, isAdministrator, SETUP_CODE_SECRET } from "@cluster-os/api";
import { again } from "@cluster-os/reconcile";
import type { JupyterContext } from "../context.ts";
import { CallerCheck } from "./caller.ts";
import { accountsRouter } from "./routes.ts";
import { createAccountsServer } from "./server.ts";
import { Setup } from "./setup.ts";
import { AccountStore } from "./store.ts";

const RECHECK_MS = 60_000;

export interface AccountsService {
  readonly port: number;
  close(): Promise<void>;
}

/** Call it on every replica, before the manager runs. The server does not keep the process alive. */
export async function startAccountsService(
  context: Pick<JupyterContext, "client" | "clock" | "logger" | "addController" | "clusterUsers">,
  listen: { readonly port: number; readonly host?: string } = { port: ACCOUNTS_PORT },
): Promise<AccountsService> {
  const { client, clock, logger } = context;
  const accounts = { store: new AccountStore(client), clock, logger };
  const setup = new Setup(accounts);
  const controller = context.addController("setup-code", async () => {
    await setup.reconcile();
    return again(RECHECK_MS);
  });
  controller.enqueue(SETUP_CODE_SECRET);
  context.clusterUsers.store.onChange(({ object }) => {
    if (isAdministrator(object)) controller.enqueue(SETUP_CODE_SECRET);
  });
  const server = createAccountsServer(
    new CallerCheck(client, clock),
    accountsRouter(accounts, setup),
    logger,
  );
  await once(server.listen(listen).unref(), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    close: () => server[Symbol.asyncDispose](),
  };
}
