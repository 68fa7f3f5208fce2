import { JUPYTERHUB_NAMESPACE, JUPYTERHUB_RELEASE } from "@cluster-os/api";
import type { AnyObject } from "@cluster-os/kube";
import { execa } from "execa";
import { parseAllDocuments } from "yaml";
import type { Installation } from "./installation.ts";
import { DIGEST_LABEL } from "./plan.ts";
import type { Values } from "./values.ts";

const HISTORY = "--history-max=10";
/** Leaves room in a condition's message for the pod's problem and the advice. */
const MAX_ERROR_LENGTH = 2000;

/** helm ran and failed. The message is its own. */
export class HelmError extends Error {
  override readonly name = "HelmError";
}

/** Runs the program helm on the one release. An abort kills it, which leaves a pending revision for the next pass. */
export class Helm {
  readonly #installation: Pick<Installation, "helm" | "chart">;
  readonly #kubeconfig: string;

  constructor(installation: Pick<Installation, "helm" | "chart">, kubeconfig: string) {
    this.#installation = installation;
    this.#kubeconfig = kubeconfig;
  }

  /** Installs or upgrades, waits for the pods, and undoes a failure. The values go through standard input. */
  async upgrade(values: Values, digest: string, timeoutMs: number, signal: AbortSignal): Promise<void> {
    const options = [
      "--install",
      "--rollback-on-failure",
      // Helm 3 installed the releases of upgraded clusters. With these two, all clusters apply and wait in its way.
      "--server-side=false",
      "--wait=legacy",
      "--reset-values",
      "--values=-",
      `--timeout=${Math.ceil(timeoutMs / 1000)}s`,
      `--labels=${DIGEST_LABEL}=${digest}`,
      HISTORY,
    ];
    await this.#run(
      ["upgrade", JUPYTERHUB_RELEASE, this.#installation.chart, ...options],
      signal,
      asYaml(values),
    );
  }

  async rollback(revision: number, signal: AbortSignal): Promise<void> {
    await this.#run(["rollback", JUPYTERHUB_RELEASE, String(revision), HISTORY], signal);
  }

  async uninstall(signal: AbortSignal): Promise<void> {
    await this.#run(["uninstall", JUPYTERHUB_RELEASE, "--ignore-not-found"], signal);
  }

  async manifest(revision: number, signal: AbortSignal): Promise<readonly AnyObject[]> {
    const text = await this.#run(["get", "manifest", JUPYTERHUB_RELEASE, `--revision=${revision}`], signal);
    return parseAllDocuments(text).flatMap((document) => (document.toJS() as AnyObject | null) ?? []);
  }

  async #run(args: readonly string[], signal: AbortSignal, input = ""): Promise<string> {
    const result = await execa(
      this.#installation.helm,
      [...args, `--namespace=${JUPYTERHUB_NAMESPACE}`, `--kubeconfig=${this.#kubeconfig}`],
      { input, cancelSignal: signal, killSignal: "SIGKILL", reject: false },
    );
    signal.throwIfAborted();
    if (!result.failed) return result.stdout;
    throw new HelmError(summarizeError(result.stderr) || (result.shortMessage ?? "helm failed"));
  }
}

/** Helm's error without the warnings before it, short enough for a condition. The cause is at the end, so the middle is cut. */
export function summarizeError(stderr: string): string {
  const error = stderr
    .slice(Math.max(0, stderr.search(/^Error: /m)))
    // The API server quotes the whole object when it rejects a patch. That object may be a Secret.
    .replaceAll(/Invalid value: "(?:\{|map\[)(?:[^"\\]|\\.)*"/g, "Invalid value")
    .trim();
  if (error.length <= MAX_ERROR_LENGTH) return error;
  return `${error.slice(0, MAX_ERROR_LENGTH / 2)} … ${error.slice(-MAX_ERROR_LENGTH / 2)}`;
}

/** JSON is YAML, except that YAML rejects or folds these characters unless they are escaped. */
export function asYaml(values: Values): string {
  return JSON.stringify(values).replaceAll(
    /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
