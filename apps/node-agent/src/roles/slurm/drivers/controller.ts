import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { runProgram, systemUnits } from "@cluster-os/host";
import {
  DrainRecovery,
  JOB_IDS_ARGUMENTS,
  NODE_LIST_PATH,
  parseJobs,
  parseNodes,
  parseUnfinishedJobIds,
  renderNodeList,
  SQUEUE_QUERY,
  summarise,
  unsavedNode,
  unsavedStart,
  type DrainAction,
  type NodeView,
  type DuplicateJobAction,
  type RunningJob,
} from "@cluster-os/slurm";
import { describeError, type Logger, type Timeouts } from "@cluster-os/std";
import { systemClock, writeFileIfChanged } from "@cluster-os/std/drivers";
import { EnvironmentFiles } from "../../environments/files.ts";
import { tokenKeyDigest, type ControllerObserved } from "../controller.ts";
import type { FencingObserved } from "../fencing.ts";
import type { JobUsage } from "../report.ts";
import type { ManageResult } from "../status.ts";
import { isIdle, type NodeQueryResult } from "../node-query.ts";
import type { DesiredController } from "../desired.ts";
import { rotateCompletions } from "./completions.ts";
import { observeConfiguration, RECONFIGURE_MS } from "./configuration.ts";
import { DATABASE_UNIT, observeDatabase, reloadDatabaseKeys } from "./database.ts";
import {
  readHash,
  readSecret,
  readTokenKeyDigest,
  SLURM_PATHS,
  writeSecret,
  writeTokenKeyDigest,
} from "./files.ts";
import { JobUsageReader } from "./job-usage.ts";
import { readMailSettings } from "./mail.ts";
import {
  CONTROLLER_ENVIRONMENT,
  CONTROLLER_UNIT,
  fencer,
  scontrol,
  slurmctldStatus,
  TIMEOUT_MS,
} from "./programs.ts";
import type { RegisteredNodes } from "./registered.ts";
import { REST_UNIT, restAddress } from "./rest.ts";
import { emptyUpdate, selectorOf, type Query } from "./single-job.ts";

export async function observeController(
  timeouts: Timeouts,
  signal: AbortSignal,
): Promise<Omit<ControllerObserved, "state">> {
  const units = await systemUnits.states([CONTROLLER_UNIT, REST_UNIT, DATABASE_UNIT], signal);
  const { [CONTROLLER_UNIT]: unit, [REST_UNIT]: rest, [DATABASE_UNIT]: database } = units;
  const status =
    unit === "inactive"
      ? undefined
      : await fencer(timeouts)
          .status(signal)
          .catch(() => undefined);
  return {
    unit,
    fencer: status,
    ...(await observeConfiguration()),
    tokenKeyDigest: await observeTokenKey(),
    rest: { unit: rest, address: await restAddress() },
    database: { unit: database, ...(await observeDatabase()) },
    mail: await readMailSettings(),
  };
}

export async function observeFencing(
  timeouts: Timeouts,
  signal: AbortSignal,
): Promise<Omit<FencingObserved, "state">> {
  return {
    fencer: await fencer(timeouts)
      .status(signal)
      .catch(() => undefined),
    configHash: await readHash(SLURM_PATHS.controller),
  };
}

/** The digest of the token key that slurmctld has loaded; undefined if the key file no longer holds that key. */
async function observeTokenKey(): Promise<string | undefined> {
  const key = await readSecret(SLURM_PATHS.controllerKey, "slurm");
  const loaded = await readTokenKeyDigest(SLURM_PATHS.controller);
  return key && tokenKeyDigest(key) === loaded ? loaded : undefined;
}

/**
 * Installs the REST API's token key, which slurmctld reads at its start and at each reload. The digest is written last, so an
 * interrupted change is repeated.
 */
export async function useTokenKey(key: Uint8Array, timeouts: Timeouts, signal: AbortSignal): Promise<void> {
  await writeSecret(SLURM_PATHS.controllerKey, key, "slurm");
  await reloadSecrets("the token signing key", timeouts, signal);
  await writeTokenKeyDigest(SLURM_PATHS.controller, tokenKeyDigest(key));
}

/** Makes a running slurmctld reload its secrets without a restart. Throws with its message if that fails. */
export async function reloadSecrets(what: string, timeouts: Timeouts, signal: AbortSignal): Promise<void> {
  await reloadDatabaseKeys(timeouts, signal);
  if (((await slurmctldStatus(timeouts, signal))?.pid ?? 0) === 0) return;
  const { failed, stderr } = await scontrol(["reconfigure"], timeouts, signal, RECONFIGURE_MS);
  if (failed) throw new Error(`slurmctld did not load ${what}: ${stderr}`);
}

/** This node's state in SLURM. */
export async function viewOf(
  node: string,
  timeouts: Timeouts,
  signal: AbortSignal,
): Promise<NodeQueryResult> {
  try {
    const args = ["show", "node", node, "--json"];
    const stdout = await runProgram("scontrol", args, { signal, timeoutMs: timeouts.ms(TIMEOUT_MS) });
    const seen = parseNodes(stdout).find(({ name }) => name === node);
    if (!seen) return "unknown";
    const reason = seen.reason.slice(0, 256);
    return { states: seen.states.slice(0, 16), ...(reason !== "" && { reason }) };
  } catch {
    signal.throwIfAborted();
    return "no-response";
  }
}

/** Applies the desired drains and registrations, and returns the state of all nodes and jobs. Throws if slurmctld does not respond. */
export async function manage(
  desired: Pick<DesiredController, "drains" | "config">,
  registered: RegisteredNodes,
  logger: Logger,
  timeouts: Timeouts,
  signal: AbortSignal,
): Promise<ManageResult> {
  const env = { ...CONTROLLER_ENVIRONMENT, ...SQUEUE_QUERY.env };
  const query = (program: string, args: readonly string[]): Promise<string> =>
    runProgram(program, args, { signal, timeoutMs: timeouts.ms(TIMEOUT_MS), env });
  const showNodes = async () => parseNodes(await query("scontrol", ["show", "nodes", "--json"]));
  let nodes = await showNodes();
  const queue = parseJobs(await query("squeue", SQUEUE_QUERY.args));
  const registrations = await registered.reconcile(desired.config, nodes, signal);
  // A deleted node notices that by a change of the counts. They would stay the same if another node had just returned.
  const earlierCounts = registrations.isChanged ? summarise(nodes) : undefined;
  if (registrations.isChanged) nodes = await showNodes();
  const drains = drainsOf(desired.drains, registrations.drains);
  const slurmConf = desired.config.files["slurm.conf"] ?? "";
  const actions = recovery.plan({ desired: drains, nodes, queue, slurmConf, now: systemClock.now() });
  for (const action of actions) {
    const args = await argumentsOf(action, query);
    if (!args) continue;
    // SLURM rejects some, such as resuming a node with an invalid registration. That must not block the others.
    const { failed, stderr } = await scontrol(args, timeouts, signal);
    if (failed) logger.warn("cannot update a SLURM node or job", { ...action, error: stderr });
    else logger.info("updated a SLURM node or job", { ...action });
  }
  if (actions.length > 0) nodes = await showNodes();
  await writeFileIfChanged(NODE_LIST_PATH, renderNodeList(nodes), { mode: 0o644 }).catch((error: unknown) =>
    logger.warn("cannot list the nodes for slurmctld's submit hook", { error: describeError(error) }),
  );
  const { counts, running } = queue;
  const wereSaved = await ensureNodesSaved(nodes, timeouts, signal);
  await ensureStartsSaved(running, query, timeouts, signal);
  // The next call retries it, and the result does not depend on it.
  await rotateCompletions(timeouts, signal).catch((error: unknown) => {
    signal.throwIfAborted();
    logger.warn("cannot trim the job completion log", { error: describeError(error) });
  });
  const usage = await observeJobUsage(() => query("squeue", JOB_IDS_ARGUMENTS)).catch((error: unknown) => {
    signal.throwIfAborted();
    logger.warn("cannot find out which environments the jobs use", { error: describeError(error) });
    return undefined;
  });
  const drained = nodes.filter(({ states }) => states.includes("DRAIN"));
  const hasJobs = counts.running + counts.pending > 0 || !usage || (usage.jobIds?.highest ?? 0) > 0;
  const registeredNames = new Set(nodes.map(({ name }) => name));
  const areNodesIdle =
    nodes.every(isIdle) && Object.keys(desired.config.nodes).every((name) => registeredNames.has(name));
  return {
    isIdle: !hasJobs && areNodesIdle && wereSaved && registrations.isSettled && actions.length === 0,
    jobs: counts,
    ...usage,
    nodes: earlierCounts ?? summarise(nodes),
    drains: drained.map(({ name, states, reason }) => ({
      node: name,
      drained: states.includes("IDLE") && !states.includes("COMPLETING"),
      reason: reason.slice(0, 256),
    })),
  };
}

const recovery = new DrainRecovery();
const jobUsage = new JobUsageReader(SLURM_PATHS.state);

/** Empty until the cluster has had an environment: an older CRD would reject SLURM's whole status because of these fields. */
async function observeJobUsage(listJobs: () => Promise<string>): Promise<JobUsage> {
  const desired = await new EnvironmentFiles().readDesired();
  if (!desired) return {};
  const { imageIds = [], environments = [] } = desired.foreign ?? {};
  const versions = [...new Set([...desired.images.map(({ id }) => id), ...imageIds])];
  return jobUsage.read(parseUnfinishedJobIds(await listJobs()), versions, [
    ...desired.environments,
    ...environments,
  ]);
}

/** Merges the drains by node. A requested drain takes precedence over one for a changed registration. */
function drainsOf(
  wanted: DesiredController["drains"],
  needed: DesiredController["drains"],
): DesiredController["drains"] {
  return [...wanted, ...needed.filter(({ node }) => !wanted.some((drain) => drain.node === node))];
}

/** An update that changes nothing makes slurmctld save all its nodes. Returns whether they were saved already. */
async function ensureNodesSaved(
  nodes: readonly NodeView[],
  timeouts: Timeouts,
  signal: AbortSignal,
): Promise<boolean> {
  const saved = await readFile(join(SLURM_PATHS.state, "node_state")).catch(() => undefined);
  const node = unsavedNode(nodes, saved);
  if (node) await scontrol(["update", `NodeName=${node.name}`, `Comment=${node.comment}`], timeouts, signal);
  return !node;
}

/** An update that changes nothing makes slurmctld save all its jobs. If the job has finished meanwhile, that has caused a save. */
async function ensureStartsSaved(
  running: readonly RunningJob[],
  query: Query,
  timeouts: Timeouts,
  signal: AbortSignal,
): Promise<void> {
  const saved = await stat(join(SLURM_PATHS.state, "job_state")).catch(() => undefined);
  const job = saved && unsavedStart(running, saved.mtimeMs, systemClock.wallTime());
  const update = job && (await emptyUpdate(job.id, query));
  if (update) await scontrol(update, timeouts, signal);
}

async function argumentsOf(
  action: DrainAction | DuplicateJobAction,
  query: Query,
): Promise<readonly string[] | undefined> {
  switch (action.kind) {
    case "drain":
      return ["update", `NodeName=${action.node}`, "State=DRAIN", `Reason=${action.reason}`];
    case "resume":
      return ["update", `NodeName=${action.node}`, "State=RESUME"];
    case "release": {
      const job = await selectorOf(action.job, query);
      return job === undefined ? undefined : ["release", job];
    }
    default:
      return action satisfies never;
  }
}
