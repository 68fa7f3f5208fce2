import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Machine } from "@cluster-os/lab";
import { kubectlOn } from "./own-api.ts";

const PROGRAM = "/run/object-writer.ts";

/** What became of a stream of writes. */
export interface Written {
  readonly acknowledged: readonly number[];
  /** How many were not, by what was heard of them instead. */
  readonly refused: Readonly<Record<string, number>>;
  readonly seconds: number;
  /** Longest time between two acknowledged ones, in milliseconds. */
  readonly longestGapMs: number;
}

export interface StreamOptions {
  /** Where the writer runs. It uses this machine's balancer, and is to keep its power. */
  readonly from: Machine;
  /** Has the administrator's access, which the writer borrows. */
  readonly server: Machine;
  readonly namespace: string;
  readonly perSecond: number;
}

/** Objects that are created without a pause, as by many users at once, while something happens to the cluster. */
export class WriteStream {
  readonly #options: StreamOptions;
  readonly #ended: Promise<string>;

  private constructor(options: StreamOptions, ended: Promise<string>) {
    this.#options = options;
    this.#ended = ended;
    // Whoever stops it hears of a failure.
    ended.catch(() => undefined);
  }

  static async start(options: StreamOptions): Promise<WriteStream> {
    const { from, server, namespace, perSecond } = options;
    const source = await readFile(join(import.meta.dirname, "object-writer.ts"), "utf8");
    await from.run(["tee", PROGRAM], { stdin: Buffer.from(source), stdout: "ignore" });
    const access = await kubectlOn(server, ["config", "view", "--raw", "--output=json"]);
    await server.run([
      "kubectl",
      "--kubeconfig=/etc/kubernetes/admin.conf",
      "create",
      "namespace",
      namespace,
    ]);
    const command = ["/usr/lib/cluster-os/bin/node", PROGRAM, namespace, String(perSecond)];
    return new WriteStream(options, from.run(command, { stdin: Buffer.from(access ?? "") }));
  }

  /** Whether so many were written. Not whether a certain one was: while others have no answer, none is begun. */
  async has(count: number): Promise<boolean> {
    const { server, namespace } = this.#options;
    const list = await kubectlOn(server, [
      "get",
      `--raw=/api/v1/namespaces/${namespace}/configmaps?limit=${count}`,
    ]);
    return list !== undefined && (JSON.parse(list) as { readonly items: unknown[] }).items.length >= count;
  }

  async stop(): Promise<Written> {
    await this.#options.from.exec(["pkill", "--signal=TERM", "--full", PROGRAM]);
    return JSON.parse(await this.#ended) as Written;
  }

  /** Those of these writes that the API does not have. */
  async missing({ acknowledged }: Written): Promise<readonly number[]> {
    const { server, namespace } = this.#options;
    const names = await kubectlOn(server, ["get", "configmaps", `--namespace=${namespace}`, "--output=name"]);
    if (names === undefined) throw new Error("the API does not say what was written");
    const there = new Set(names.split("\n"));
    return acknowledged.filter((number) => !there.has(`configmap/write-${number}`));
  }
}
