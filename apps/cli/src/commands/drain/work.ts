/** Users' jobs and notebooks on a node, and what `drain` does with them. */
import { JUPYTERHUB_NAMESPACE } from "@cluster-os/api";
import type { KubeObject } from "@cluster-os/kube";
import type { Rng } from "@cluster-os/std";
import { renderTable } from "../../output/table.ts";

export interface Work {
  /** A job's ID as squeue prints it, or a pod's name. */
  readonly id: string;
  readonly kind: "job" | "notebook job" | "notebook pod";
  readonly owner: string;
  readonly name?: string;
  readonly timeLeft?: string;
  readonly canRequeue?: boolean;
  /** It needs no action, but may still be writing its files. */
  readonly isEnding: boolean;
}

export interface Pod extends KubeObject {
  readonly spec?: { readonly nodeName?: string };
  readonly status?: {
    readonly phase?: string;
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
}

export interface Consent {
  readonly mayRequeue: boolean;
  readonly mayStop: (notebook: Work) => boolean;
  /** Whether to go on without the list of jobs. Only if slurmctld was down from the start, because a cordon can move it. */
  readonly mayIgnoreSlurm: boolean;
}

const FIELDS = ["JobArrayID", "State", "UserName", "TimeLeft", "BatchFlag", "Requeue", "Name", "Comment"];

export interface JobQuery {
  readonly argv: readonly string[];
  readonly parse: (output: string) => readonly Work[];
}

/** Lists the jobs on a node, or all running jobs. It leaves out loans, which only stand for pods. */
export function jobQuery(rng: Rng, node?: string): JobQuery {
  // Users choose a job's name and comment, so they must not be able to guess this. squeue reads leading digits as a width.
  const separator = `|${Buffer.from(rng.bytes(16)).toString("hex")}|`;
  const format = FIELDS.map((field) => `${field}:${separator}`).join(",");
  const selection = node === undefined ? "--states=RUNNING,SUSPENDED" : `--nodelist=${node}`;
  const argv = ["squeue", "--all", "--array", "--noheader", selection, `--Format=${format}`];
  return { argv, parse: (output) => parseJobs(output, node, separator) };
}

function parseJobs(text: string, node: string | undefined, separator: string): readonly Work[] {
  const cells = text.split(separator).map((cell) => cell.trim());
  const jobs: Work[] = [];
  for (let at = 0; at + FIELDS.length < cells.length; at += FIELDS.length) {
    const [id = "", state, owner = "", timeLeft = "", batch, requeue, name = "", comment = ""] = cells.slice(
      at,
      at + FIELDS.length,
    );
    const isLoan = node === undefined ? name.startsWith("pod-loan@") : name === `pod-loan@${node}`;
    if (state === "PENDING" || isLoan) continue;
    const kind = comment.startsWith("jupyterhub-") ? "notebook job" : "job";
    const canRequeue = batch !== "0" && requeue !== "0";
    jobs.push({ id, kind, owner, name, timeLeft, canRequeue, isEnding: state === "COMPLETING" });
  }
  return jobs;
}

/** The unfinished pods of one of JupyterHub's components. */
export function podsOf(pods: readonly Pod[], component: string): readonly Pod[] {
  return pods.filter(
    ({ metadata, status }) =>
      metadata.namespace === JUPYTERHUB_NAMESPACE &&
      metadata.labels?.["component"] === component &&
      !["Succeeded", "Failed"].includes(status?.phase ?? ""),
  );
}

export function notebookPods(pods: readonly Pod[], node: string): readonly Work[] {
  return podsOf(pods, "singleuser-server")
    .filter(({ spec }) => spec?.nodeName === node)
    .map(({ metadata: { name, annotations, labels, deletionTimestamp } }) => ({
      id: name,
      kind: "notebook pod",
      owner: { ...labels, ...annotations }["hub.jupyter.org/username"] ?? "",
      isEnding: deletionTimestamp !== undefined,
    }));
}

export function isNotebook({ kind }: Work): boolean {
  return kind !== "job";
}

/** The work that keeps running until it ends or its owner stops it. */
export function untouchable(work: readonly Work[], { mayRequeue, mayStop }: Consent): readonly Work[] {
  return work.filter(
    (one) => !one.isEnding && !(isNotebook(one) ? mayStop(one) : mayRequeue && one.canRequeue),
  );
}

export function renderWork(work: readonly Work[]): string {
  const rows = work.map(({ kind, id, owner, name = "", timeLeft = "" }) => [
    kind,
    id,
    owner,
    timeLeft,
    name.slice(0, 40),
  ]);
  return renderTable(
    ["KIND", "ID", "OWNER", "TIME LEFT", "NAME"],
    rows.map((row) => row.map(printable)),
  );
}

/** For example "job 7 (ada), notebook job 9 (bob)". */
export function describeWork(work: readonly Work[]): string {
  const named = work.slice(0, 5).map(({ kind, id, owner }) => printable(`${kind} ${id} (${owner})`));
  return named.join(", ") + (work.length > named.length ? ` and ${work.length - named.length} more` : "");
}

function printable(text: string): string {
  return text.replaceAll(/\p{C}/gu, "?");
}
