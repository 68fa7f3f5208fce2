/** A JupyterHub client for scenarios and benchmarks. Each call runs in a child process, so that it can be on the lab's network. */
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { execa } from "execa";
import type { Actions } from "./actions.ts";
import { authorized, type HttpResponse } from "./http.ts";
import type { Session } from "./login.ts";
import type { StartRequest, StartResult } from "./servers.ts";

/** Runs this host's programs in another network namespace, as the lab's laptop does. */
export interface Runner {
  run(
    argv: readonly string[],
    options: { readonly stdin: Uint8Array; readonly env: Readonly<Record<string, string>> },
  ): Promise<string>;
}

/** Runs programs on this host, behind a command prefix such as one that enters a network namespace. */
export function localRunner(prefix: readonly string[]): Runner {
  return {
    run: async (argv, { stdin, env }) => {
      const [program = "", ...args] = [...prefix, ...argv];
      return (await execa(program, args, { input: stdin, env, extendEnv: false })).stdout;
    },
  };
}

export class JupyterClient {
  readonly timeoutScale: number;
  readonly #runner: Runner;
  readonly #env: Readonly<Record<string, string>>;

  /** `caFile` has the certificate of the cluster's CA. `timeoutScale` multiplies all timeouts, for emulated nodes. */
  constructor(runner: Runner, caFile?: string, timeoutScale = 1) {
    this.timeoutScale = timeoutScale;
    this.#runner = runner;
    this.#env = {
      CLUSTER_OS_TIMEOUT_SCALE: String(timeoutScale),
      ...(caFile !== undefined && { NODE_EXTRA_CA_CERTS: caFile }),
    };
  }

  async call<Name extends keyof Actions>(
    name: Name,
    argument: Parameters<Actions[Name]>[0],
  ): Promise<Awaited<ReturnType<Actions[Name]>>> {
    const argv = [process.execPath, join(import.meta.dirname, "main.ts"), name];
    const output = await this.#runner.run(argv, {
      stdin: Buffer.from(JSON.stringify(argument)),
      env: this.#env,
    });
    return JSON.parse(output) as Awaited<ReturnType<Actions[Name]>>;
  }

  /** Sets the user's password with the link that `cluster-os user add` printed, which also logs in. */
  async redeemLink(hub: string, user: string, link: string, password: string): Promise<HubUser> {
    const fields = { token: new URL(link).hash.slice(1), password, confirm: password };
    const { status, session } = await this.call("submitForm", {
      hub,
      user,
      path: "/hub/set-password",
      fields,
    });
    if (session === undefined)
      throw new Error(`the hub rejected the password link of ${user} with status ${status}`);
    return new HubUser(this, hub, user, session);
  }
}

/** A user who is logged in. */
export class HubUser {
  readonly name: string;
  readonly #client: JupyterClient;
  readonly #hub: string;
  readonly #session: Session;

  constructor(client: JupyterClient, hub: string, name: string, session: Session) {
    this.name = name;
    this.#client = client;
    this.#hub = hub;
    this.#session = session;
  }

  /** The same login at another node's address. */
  at(hub: string): HubUser {
    return new HubUser(this.#client, hub, this.name, this.#session);
  }

  request(path: string, method = "GET", json?: object): Promise<HttpResponse> {
    return this.#client.call("request", {
      url: this.#hub + path,
      headers: authorized(this.#session.token),
      method,
      ...(json && { body: JSON.stringify(json) }),
    });
  }

  page(path: string): Promise<HttpResponse> {
    return this.#client.call("request", { url: this.#hub + path, headers: { cookie: this.#session.cookie } });
  }

  tryStart(profile: string, size?: StartRequest["size"]): Promise<StartResult> {
    return this.#client.call("start", {
      hub: this.#hub,
      user: this.name,
      token: this.#session.token,
      profile,
      size,
    });
  }

  async start(profile: string, size?: StartRequest["size"]): Promise<void> {
    const { isReady, message } = await this.tryStart(profile, size);
    if (!isReady) throw new Error(`the profile ${profile} did not start for ${this.name}: ${message}`);
  }

  /** Returns what the cell printed. */
  runCell(code: string, kernel?: string): Promise<string> {
    return this.#client.call("runCell", {
      server: `${this.#hub}/user/${this.name}`,
      token: this.#session.token,
      code,
      kernel,
    });
  }

  /** Whether the hub has a server of this user that runs, starts or stops. */
  async hasServer(): Promise<boolean> {
    const { status, text } = await this.request(`/hub/api/users/${this.name}`);
    if (status !== 200) throw new Error(`the hub returned ${status} for ${this.name}: ${text.slice(0, 500)}`);
    const { server, pending } = JSON.parse(text) as { readonly server: unknown; readonly pending: unknown };
    return server !== null || pending !== null;
  }

  /** Stops the server, if there is one, and waits for that. */
  async stop(): Promise<void> {
    const deadline = performance.now() + 180_000 * this.#client.timeoutScale;
    for (;;) {
      const { status, text } = await this.request(`/hub/api/users/${this.name}/server`, "DELETE");
      if (status === 204 || !(await this.hasServer())) return;
      if (performance.now() > deadline)
        throw new Error(`the server of ${this.name} did not stop: ${status} ${text}`);
      await setTimeout(1000 * this.#client.timeoutScale);
    }
  }
}
