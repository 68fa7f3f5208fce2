import type { CommandError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { callApi, type ApiCall } from "./api-call.ts";
import type { Context } from "./context.ts";
import type { Host } from "./hosts.ts";
import { waitForServer } from "./kubectl.ts";
import { findSite } from "./site.ts";

const WAIT_MS = 90_000;

/** The server on which the command acts as the cluster's administrator. */
export class Server {
  readonly host: Host;
  readonly context: Context;

  constructor(host: Host, context: Context) {
    this.host = host;
    this.context = context;
  }

  static async find(context: Context): Promise<Server> {
    return new Server(await waitForServer((await findSite(context)).hosts, context), context);
  }

  call<T>(what: string, call: ApiCall<T>): Promise<T> {
    return callApi(this.host, this.context, what, call);
  }

  /** Repeats `attempt` until it has a result, and throws `timeout` if that takes too long. */
  async until<T>(attempt: () => Promise<T | false | undefined>, timeout: CommandError): Promise<T> {
    const { clock, pollMs } = this.context;
    const end = clock.now() + WAIT_MS;
    for (;;) {
      const result = await attempt();
      if (result !== false && result !== undefined) return result;
      if (clock.now() >= end) throw timeout;
      await delay(pollMs);
    }
  }
}
