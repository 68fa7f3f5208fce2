/** Writes the URL, the number of servers and the condition Ready. */
import { findCondition, FRONT_DOOR_READY_CONDITION, JUPYTERHUB_NAME, jupyterHubUrl } from "@cluster-os/api";
import { feed, type Informer } from "@cluster-os/kube";
import { again } from "@cluster-os/reconcile";
import { describeError } from "@cluster-os/std";
import type { JupyterContext } from "../context.ts";
import { finding, THE_HUB, writeStatus, type Finding } from "../objects.ts";
import { podProblem, type Pod } from "../pods.ts";
import type { FrontDoorReporter } from "../tls/index.ts";
import { TRIAL_SERVER, type HubApi } from "./api.ts";

/** The hub has no events. Only the number of servers and a hung hub need the poll, because its pods are watched. */
const POLL_MS = 60_000;
const RETRY_MS = 3000;

export interface HubObservation {
  readonly released: Finding | undefined;
  readonly hasPods: boolean;
  readonly podProblem: string | undefined;
  readonly apiProblem: string | undefined;
  readonly frontDoor: Finding | undefined;
}

/** A hub that Helm rolled back still serves, so Ready does not depend on Released. */
export function readiness(seen: HubObservation): Finding {
  const notReady = (reason: string, message: string): Finding => finding("Ready", "False", reason, message);
  if (!seen.hasPods && seen.released?.status !== "True")
    return notReady(
      seen.released?.reason ?? "Releasing",
      seen.released?.message ?? "The release has not started.",
    );
  if (seen.podProblem !== undefined) return notReady("PodNotReady", seen.podProblem);
  if (seen.apiProblem !== undefined)
    return notReady("HubNotAnswering", `The hub does not respond: ${seen.apiProblem}`);
  if (seen.frontDoor?.status !== "True")
    return notReady("NoFrontDoor", seen.frontDoor?.message ?? "No node serves the page yet.");
  return finding("Ready", "True", "Serving", "The hub is serving.");
}

export interface StatusSources {
  readonly hub: HubApi;
  readonly pods: Informer<Pod>;
  readonly frontDoor: FrontDoorReporter;
}

export function addStatusController(context: JupyterContext, { hub, pods, frontDoor }: StatusSources): void {
  const controller = context.addController("status", async (name, signal) => {
    const object = context.jupyterHubs.store.get(name);
    if (!object) return undefined;
    const { spec, status } = object;
    const problem = podProblem(pods.store.list());
    // While the hub is away, its servers keep running.
    let servers = status?.servers ?? 0;
    let apiProblem: string | undefined;
    if (problem === undefined) {
      try {
        servers = (await hub.activeServers(signal)).filter((server) => server.name !== TRIAL_SERVER).length;
      } catch (error) {
        signal.throwIfAborted();
        apiProblem = describeError(error);
      }
    }
    const { report } = frontDoor;
    if (report) {
      const { url, caFingerprint, conditions } = report;
      const fields = { url, ...(caFingerprint !== undefined && { caFingerprint }) };
      await writeStatus(context, object, { owner: "front-door", fields, findings: conditions }, signal);
    } else if (status?.url === undefined) {
      const fields = { url: jupyterHubUrl(spec) };
      await writeStatus(context, object, { owner: "front-door", fields, findings: [] }, signal);
    }
    const doorConditions: readonly Finding[] = report?.conditions ?? status?.conditions ?? [];
    const ready = readiness({
      released: findCondition(status?.conditions, "Released"),
      hasPods: pods.store.size > 0,
      podProblem: problem,
      apiProblem,
      frontDoor: doorConditions.find(({ type }) => type === FRONT_DOOR_READY_CONDITION),
    });
    await writeStatus(context, object, { owner: "status", fields: { servers }, findings: [ready] }, signal);
    return again(apiProblem === undefined ? POLL_MS : context.timeouts.ms(RETRY_MS));
  });
  feed(context.jupyterHubs, controller);
  feed(pods, controller, THE_HUB);
  frontDoor.onChange(() => controller.enqueue(JUPYTERHUB_NAME));
}
