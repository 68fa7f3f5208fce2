import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Machine } from "@cluster-os/lab";
import { kubectlOn } from "./local-kubectl.ts";

const SCRIPT = "/run/object-writer.ts";

/** The result of a stream of writes. */
export interface WriteStreamResult {
  readonly acknowledged: readonly number[];
  /** The number of failed writes, by HTTP status or error. */
  readonly failed: Readonly<Record<string, number>>;
  readonly seconds: number;
  /** The longest time between two acknowledged writes, in milliseconds. */
  readonly longestGapMs: number;
}

export interface StreamOptions {
  /** Where the writer runs. It uses this machine's balancer, so the machine must stay powered on. */
  readonly from: Machine;
  /** The server whose admin kubeconfig the writer uses. */
  readonly server: Machine;
  readonly namespace: string;
  readonly perSecond: number;
}

/** Creates objects continuously, like many concurrent users, while a test injects a fault. */
export class WriteStream {
  readonly #options: StreamOptions;
  readonly #output: Promise<string>;

  private constructor(options: StreamOptions, output: Promise<string>) {
    this.#options = options;
    this.#output = output;
    // stop() reports a failure.
    output.catch(() => undefined);
  }

  static async start(options: StreamOptions): Promise<WriteStream> {
    const { from, server, namespace, perSecond } = options;
    const source = await readFile(join(import.meta.dirname, "object-writer.ts"), "utf8");
    await from.run(["tee", SCRIPT], { stdin: Buffer.from(source), stdout: "ignore" });
    const access = await kubectlOn(server, ["config", "view", "--raw", "--output=json"]);
    await server.run([
      "kubectl",
      "--kubeconfig=/etc/kubernetes/admin.conf",
      "create",
      "namespace",
      namespace,
    ]);
    const command = ["/usr/lib/cluster-os/bin/node", SCRIPT, namespace, String(perSecond)];
    return new WriteStream(options, from.run(command, { stdin: Buffer.from(access ?? "") }));
  }

  /**
   * Whether at least `count` objects exist. It checks no specific name, because writes are skipped while too many are in flight.
   */
  async has(count: number): Promise<boolean> {
    const { server, namespace } = this.#options;
    const list = await kubectlOn(server, [
      "get",
      `--raw=/api/v1/namespaces/${namespace}/configmaps?limit=${count}`,
    ]);
    return list !== undefined && (JSON.parse(list) as { readonly items: unknown[] }).items.length >= count;
  }

  async stop(): Promise<WriteStreamResult> {
    await this.#options.from.exec(["pkill", "--signal=TERM", "--full", SCRIPT]);
    return JSON.parse(await this.#output) as WriteStreamResult;
  }

  /** Returns the acknowledged writes that are missing from the API. */
  async missing({ acknowledged }: WriteStreamResult): Promise<readonly number[]> {
    const { server, namespace } = this.#options;
    const names = await kubectlOn(server, ["get", "configmaps", `--namespace=${namespace}`, "--output=name"]);
    if (names === undefined) throw new Error("cannot list the written objects");
    const existing = new Set(names.split("\n"));
    return acknowledged.filter((number) => !existing.has(`configmap/write-${number}`));
  }
}
