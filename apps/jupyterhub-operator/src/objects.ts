/** Reads and writes of the JupyterHub. Each controller owns its own fields of the status. */
import {
  JUPYTERHUB_API_VERSION,
  JUPYTERHUB_NAME,
  JUPYTERHUB_OPERATOR_NAME,
  JupyterHub,
  type JupyterHubObject,
  type JupyterHubStatus,
  type ObservedCondition,
  findCondition,
  setCondition,
} from "@cluster-os/api";
import { applyIfNeeded, resourceOfDefinition } from "@cluster-os/kube";
import type { JupyterContext } from "./context.ts";

export const JUPYTER_HUBS = resourceOfDefinition<JupyterHubObject>(JupyterHub);

/** For `feed`: every change concerns the one JupyterHub. */
export const THE_HUB = { map: (): readonly string[] => [JUPYTERHUB_NAME] };

const MAX_MESSAGE_LENGTH = 4000;

export type Finding = Omit<ObservedCondition, "observedGeneration">;

export function finding(type: string, status: Finding["status"], reason: string, message: string): Finding {
  return { type, status, reason, message };
}

export interface StatusUpdate {
  /** Names the field manager. A write replaces all that this owner wrote before. */
  readonly owner: string;
  readonly fields?: Omit<JupyterHubStatus, "conditions">;
  readonly findings: readonly Finding[];
}

/** Writes fields and conditions in one request if they changed, and returns the new object. */
export function writeStatus(
  { client, clock }: Pick<JupyterContext, "client" | "clock">,
  hub: JupyterHubObject,
  { owner, fields, findings }: StatusUpdate,
  signal: AbortSignal,
): Promise<JupyterHubObject> {
  const nowIso = new Date(clock.wallTime()).toISOString().replace(/\.\d+Z$/, "Z");
  const { name, generation = 0 } = hub.metadata;
  const conditions = findings.flatMap((one) => {
    const before = findCondition(hub.status?.conditions, one.type);
    const observed = {
      ...one,
      message: one.message.slice(0, MAX_MESSAGE_LENGTH),
      observedGeneration: generation,
    };
    return setCondition(before ? [before] : [], observed, nowIso);
  });
  return applyIfNeeded(
    client,
    JUPYTER_HUBS,
    hub,
    {
      apiVersion: JUPYTERHUB_API_VERSION,
      kind: JupyterHub.kind,
      metadata: { name },
      status: { ...fields, conditions },
    },
    { fieldManager: `${JUPYTERHUB_OPERATOR_NAME}.${owner}`, force: true, subresource: "status", signal },
  );
}
