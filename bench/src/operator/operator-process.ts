import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NAMESPACE, OPERATOR_NAME } from "@cluster-os/api";
import { waitFor } from "@cluster-os/std/drivers";
import type { ApiServer } from "@cluster-os/tools/api-server";
import { bundle } from "@cluster-os/tools/bundle";
import { execa } from "execa";
import { parseUsage, type Usage } from "../daemons.ts";
import { Cgroup, type Limits } from "./cgroup.ts";
import { parseSamples, type Sample } from "./samples.ts";

const APPS = join(import.meta.dirname, "../../../apps");
/** Joins the cgroups listed before "--", and execs the command after it. */
const ENTER = 'while [ "$1" != -- ]; do echo $$ > "$1" || exit; shift; done; shift; exec "$@"';

/** A snapshot of the operator's resource usage and metrics. */
export interface OperatorSnapshot {
  readonly at: number;
  readonly usage: Usage;
  /** Memory that counts against its limit, in bytes. */
  readonly charged: number;
  readonly samples: readonly Sample[];
}

/** Runs the operator as its image does: bundled, under the chart's limits, as its own service account. */
export class OperatorProcess implements AsyncDisposable {
  readonly #directory: string;
  readonly #cgroup: Cgroup;
  readonly #child: ReturnType<typeof spawn>;
  #port: number | undefined;
  /** Rejects when the process exits. */
  readonly failed: Promise<never>;

  private constructor(directory: string, cgroup: Cgroup, child: ReturnType<typeof spawn>) {
    this.#directory = directory;
    this.#cgroup = cgroup;
    this.#child = child;
    this.failed = child.then(({ exitCode, signal }) => {
      throw new Error(
        `the operator exited (${exitCode ?? signal}): the API server may be too slow for it here`,
      );
    });
    this.failed.catch(() => {});
  }

  /** Starts the operator without waiting for it to be ready. `startedAt` is in milliseconds of performance.now(). */
  static async start(
    api: ApiServer,
    limits: Limits,
  ): Promise<{ readonly operator: OperatorProcess; readonly startedAt: number }> {
    const directory = await mkdtemp(join(tmpdir(), "operator-bench-"));
    await bundle(APPS, [OPERATOR_NAME], directory);
    await writeFile(join(directory, "package.json"), '{ "type": "module" }');
    const kubeconfig = join(directory, "kubeconfig");
    await writeFile(kubeconfig, JSON.stringify(await kubeconfigOf(api)), { mode: 0o600 });
    const cgroup = await Cgroup.create("cluster-os-bench-operator", limits);
    const startedAt = performance.now();
    return {
      operator: new OperatorProcess(directory, cgroup, spawn(directory, kubeconfig, cgroup)),
      startedAt,
    };
  }

  /** Reads the operator's metrics and its resource usage. */
  async snapshot(): Promise<OperatorSnapshot> {
    const pid = this.#child.pid ?? 0;
    const read = (name: string): Promise<string> => readFile(`/proc/${pid}/${name}`, "utf8");
    const port = (this.#port ??= await this.#listening());
    const samples = parseSamples(await (await fetch(`http://127.0.0.1:${port}/metrics`)).text());
    const usage = parseUsage(await read("smaps_rollup"), await read("stat"));
    return { at: performance.now(), usage, charged: (await this.#cgroup.memory()).charged, samples };
  }

  /** Returns the peak memory charged to it, in bytes, and the number of 100 ms periods in which it was throttled. */
  async limitUsage(): Promise<{ readonly peak: number; readonly throttled: number }> {
    const throttled = await this.#cgroup.throttledPeriods();
    return { peak: (await this.#cgroup.memory()).peak, throttled };
  }

  /** Returns the end of its log. */
  async logTail(): Promise<string> {
    return (await readFile(logOf(this.#directory), "utf8")).slice(-2000);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill("SIGTERM");
    const killTimer = setTimeout(() => this.#child.kill("SIGKILL"), 10_000);
    await this.#child;
    clearTimeout(killTimer);
    await this.#cgroup[Symbol.asyncDispose]();
    await rm(this.#directory, { recursive: true });
  }

  /** Waits until the operator has logged its port, and returns it. */
  async #listening(): Promise<number> {
    const find = async (): Promise<string | undefined> =>
      /"port":([0-9]+)/.exec(await readFile(logOf(this.#directory), "utf8"))?.[1];
    return Number(await waitFor(find, { what: "the operator's port", timeoutMs: 30_000 }));
  }
}

function spawn(directory: string, kubeconfig: string, cgroup: Cgroup) {
  const program = [process.execPath, join(directory, `${OPERATOR_NAME}.js`), "--kubeconfig", kubeconfig];
  const stderr = { file: logOf(directory) };
  return execa("sh", ["-c", ENTER, "sh", ...cgroup.procsFiles, "--", ...program, "--port", "0"], {
    stdin: "ignore",
    stdout: "ignore",
    stderr,
    reject: false,
  });
}

function logOf(directory: string): string {
  return join(directory, "log");
}

async function kubeconfigOf(api: ApiServer): Promise<object> {
  const args = ["create", "token", OPERATOR_NAME, "--namespace", NAMESPACE, "--duration", "1h"];
  const { isDone, stdout, stderr } = await api.kubectl(args);
  if (!isDone) throw new Error(`no token for the operator: ${stderr}`);
  const name = "bench";
  const ca = Buffer.from(api.caPem).toString("base64");
  return {
    clusters: [{ name, cluster: { server: api.url, "certificate-authority-data": ca } }],
    users: [{ name, user: { token: stdout.trim() } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    "current-context": name,
  };
}
