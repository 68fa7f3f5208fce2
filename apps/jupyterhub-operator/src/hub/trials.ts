/** Starts and stops a real server with each spawner, and writes KubeSpawnerReady and SlurmSpawnerReady. */
import {
  JUPYTER_SPAWNERS,
  JUPYTERHUB_NAME,
  type JupyterHubObject,
  type JupyterSpawner,
} from "@cluster-os/api";
import { feed } from "@cluster-os/kube";
import { again, type Outcome } from "@cluster-os/reconcile";
import type { JupyterContext } from "../context.ts";
import { finding, JUPYTER_HUBS, writeStatus, type Finding } from "../objects.ts";
import { HubError, SPAWN_TIMEOUT_MS, type HubApi } from "./api.ts";
import { planTrial, TRIAL_CONDITIONS, trialRetryMs } from "./trial-plan.ts";

export function addTrialController(context: JupyterContext, api: HubApi): void {
  // Trials share one server name, and a controller handles one key at a time.
  const controller = context.addController(
    "trials",
    (spawner, signal) => reconcile(context, api, spawner as JupyterSpawner, signal),
    { timeoutMs: 2 * SPAWN_TIMEOUT_MS },
  );
  const map = (): readonly string[] => JUPYTER_SPAWNERS;
  feed(context.jupyterHubs, controller, { map });
  feed(context.clusterUsers, controller, { map });
}

async function reconcile(
  context: JupyterContext,
  api: HubApi,
  spawner: JupyterSpawner,
  signal: AbortSignal,
): Promise<Outcome | undefined> {
  const { client, clock, clusterUsers } = context;
  // The cache may not show the last result yet.
  const hub = await client.find(JUPYTER_HUBS, { name: JUPYTERHUB_NAME }, { signal });
  if (!hub || hub.metadata.deletionTimestamp !== undefined) return undefined;
  const type = TRIAL_CONDITIONS[spawner];
  const write = (object: JupyterHubObject, found: Finding, record?: Trial): Promise<JupyterHubObject> =>
    writeStatus(
      context,
      object,
      { owner: type, fields: record ? { trials: [record] } : {}, findings: [found] },
      signal,
    );

  const step = planTrial(hub, spawner, clusterUsers.store.list(), clock.wallTime());
  if (step.kind === "keep") return step.retryInMs === undefined ? undefined : again(step.retryInMs);
  if (step.kind === "report") return void (await write(hub, step.finding));

  const { user, profile, revision } = step;
  const what = `profile ${profile} for the user ${user}`;
  const trying =
    step.failures > 0 ? hub : await write(hub, finding(type, "Unknown", "Trying", `Starting the ${what}.`));
  await api.stopTrials(signal);
  // Other errors mean that the hub went away, which reveals nothing about the spawner.
  const problem = await api.startTrial(user, profile, signal).then(
    () => undefined,
    (error: unknown) => {
      if (error instanceof HubError) return error.message;
      throw error;
    },
  );
  await api.stopTrials(signal);
  if (problem === undefined) {
    await write(trying, finding(type, "True", "TrialSucceeded", `The ${what} started.`), {
      spawner,
      revision,
    });
    return undefined;
  }
  const failures = step.failures + 1;
  const retryAt = new Date(clock.wallTime() + trialRetryMs(failures)).toISOString();
  const failed = finding(type, "False", "TrialFailed", `The ${what} did not start: ${problem}`);
  await write(trying, failed, { spawner, revision, failures, retryAt });
  return again(trialRetryMs(failures));
}

type Trial = NonNullable<NonNullable<JupyterHubObject["status"]>["trials"]>[number];
