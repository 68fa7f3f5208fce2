/** The steps of `drain` that concern users' jobs and notebooks. */
import { CommandError } from "@cluster-os/std";
import type { DrainCluster } from "./cluster.ts";
import { DrainRefusal, type Obstacle } from "./waiting.ts";
import {
  describeWork,
  isNotebook,
  notebookPods,
  renderWork,
  untouchable,
  type Consent,
  type Work,
} from "./work.ts";

export interface WorkFlags {
  readonly requeue?: boolean;
  readonly "stop-notebooks"?: boolean;
  readonly anyway?: boolean;
  readonly yes?: boolean;
}

/** Lists the node's work, and settles what may be ended. It changes nothing. */
export async function askConsent(cluster: DrainCluster, flags: WorkFlags): Promise<Consent> {
  const { node, context } = cluster;
  let mayIgnoreSlurm = false;
  const { jobs } = await cluster.jobs(await cluster.nodes()).catch((error: unknown) => {
    if (!(error instanceof CommandError)) throw error;
    if (flags.anyway !== true)
      throw new CommandError(`${node} was not drained: cannot see its jobs: ${error.message}`, {
        hint: `try again once ${context.program} status shows that SLURM works; --anyway goes on, but also demotes a server`,
      });
    context.stderr.write(`Warning: cannot see the jobs on ${node}, and going on: ${error.message}\n`);
    mayIgnoreSlurm = true;
    return { jobs: [] };
  });
  const work = [...jobs, ...notebookPods(await cluster.hubPods(), node)].filter(({ isEnding }) => !isEnding);
  if (work.length > 0) context.stdout.write(`Running on ${node}:\n${renderWork(work)}`);

  const notebooks = work.filter(isNotebook);
  const mayStopAll = flags["stop-notebooks"] === true;
  const mayAsk = flags.yes !== true && context.stdout.isTerminal && context.stdin().isTTY === true;
  const asks = notebooks.length > 0 && !mayStopAll && mayAsk;
  if (
    asks &&
    (await context.confirm?.("Stop these notebooks? Their kernels and unsaved changes are lost.")) !== true
  )
    throw new CommandError(`${node} was not drained: it runs ${describeWork(notebooks)}`, {
      hint: `ask the owners to stop them, or wait until they end: ${context.program} drain ${node} --yes`,
    });
  const consent: Consent = {
    mayIgnoreSlurm,
    mayRequeue: flags.requeue === true,
    mayStop: ({ id }) => mayStopAll || (asks && notebooks.some((notebook) => notebook.id === id)),
  };
  requireNoWait(cluster, "was not drained", untouchable(work, consent), consent);
  return consent;
}

/** Ends what `consent` allows, and returns what is left on the cordoned node. */
export async function clearWork(cluster: DrainCluster, consent: Consent): Promise<Obstacle | undefined> {
  const { node, context } = cluster;
  const nodes = await cluster.nodes();
  if (nodes.some(({ metadata, spec }) => metadata.name === node && spec?.unschedulable !== true))
    throw new DrainRefusal(`${node} was uncordoned during the drain`, {
      hint: `${context.program} drain ${node}`,
    });
  const { jobs, isOpen } = await cluster.jobs(nodes).catch((error: unknown) => {
    if (!consent.mayIgnoreSlurm || !(error instanceof CommandError)) throw error;
    return { jobs: [], isOpen: false };
  });
  // A requeued job could start here again.
  if (isOpen) return { reason: "waiting for SLURM to drain it" };
  const work = [...jobs, ...notebookPods(await cluster.hubPods(), node)];
  const staying = untouchable(work, consent);
  requireNoWait(cluster, "is cordoned, but must not be powered off", staying, consent);
  for (const one of work) if (!one.isEnding && !staying.includes(one)) await cluster.end(one);
  if (staying.length === 0)
    return work.length === 0 ? undefined : { reason: `stopping ${describeWork(work)}` };
  const flags = new Set(
    staying.flatMap((one) => (isNotebook(one) ? "--stop-notebooks" : one.canRequeue ? "--requeue" : [])),
  );
  const advice = flags.size > 0 ? `; see ${[...flags].join(" and ")}` : "";
  return { reason: `waiting for ${describeWork(staying)}${advice}`, isOpenEnded: true };
}

/** `--requeue` promises not to wait, and does not allow work to be lost. */
function requireNoWait(
  { node }: DrainCluster,
  outcome: string,
  staying: readonly Work[],
  consent: Consent,
): void {
  if (!consent.mayRequeue || staying.length === 0) return;
  throw new DrainRefusal(`${node} ${outcome}: SLURM cannot requeue ${describeWork(staying)}`, {
    hint: "end jobs with scancel and notebooks with --stop-notebooks, or wait for them without --requeue",
  });
}
