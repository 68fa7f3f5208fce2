import {
  CERTIFICATE_READY_CONDITION,
  describeDiskProblem,
  findCondition,
  OPERATOR_NAME,
  WORKSPACE_OPERATOR_NAME,
  type ClusterProblem,
  type Condition,
  type JupyterHubStatus,
  type ServiceStates,
  type SharedFilesystemStatus,
} from "@cluster-os/api";
import { ABSENT_REASONS, describeServices, NOT_RESPONDING, type Services } from "./overview.ts";

export interface ServiceObservation {
  readonly services: Services;
  /** The operators whose reports are out of date. Undefined if the API does not respond. */
  readonly silentOperators: readonly string[] | undefined;
}

const NAMES = [
  ["storage", "shared storage"],
  ["slurm", "SLURM"],
  ["hub", "JupyterHub"],
] as const;

/** Ceph only warns while requests hang. */
const STALLS = /\d slow ops|slow metadata IOs|slow requests/;

const UNOBSERVED = {
  kind: "status-unknown",
  message: "the state of the services is unknown, because the server is starting or cannot check them",
};
const API_DOWN = {
  kind: "api-down",
  message: "the Kubernetes API does not respond, so the state of the services is unknown",
};

/** A service whose state is unknown has a problem too, so that a list without problems means that everything works. */
export function judgeServices(observation: ServiceObservation | undefined): {
  readonly services: ServiceStates;
  readonly problems: readonly ClusterProblem[];
} {
  if (!observation) return { services: {}, problems: [UNOBSERVED] };
  const summaries = describeServices(observation.services);
  const services: ServiceStates = {};
  const problems: ClusterProblem[] = [];
  for (const [key, name] of NAMES) {
    const summary = summaries[key];
    const ready = findCondition(observation.services[key]?.conditions, "Ready");
    if (summary === undefined || ABSENT_REASONS.includes(ready?.reason ?? "")) continue;
    const state = stateOf(ready);
    services[key] = { state, summary };
    const what = state === "unknown" ? `the state of ${name} is unknown` : `${name} is not ready`;
    if (state !== "ready")
      problems.push({ kind: `${key}-not-ready`, message: `${what}: ${ready?.message || "it is starting"}` });
  }
  const { silentOperators } = observation;
  if (!silentOperators) return { services, problems: [API_DOWN] };
  for (const name of [OPERATOR_NAME, WORKSPACE_OPERATOR_NAME].filter((one) => silentOperators.includes(one)))
    problems.push({
      kind: `${name}-down`,
      message: `${name} is not running, so its reports are out of date`,
    });
  if (services.storage?.state === "ready") problems.push(...storageProblems(observation.services.storage));
  const certificate = certificateProblem(observation.services.hub);
  if (certificate) problems.push({ kind: "hub-certificate", message: `JupyterHub: ${certificate.message}` });
  return { services, problems };
}

/** The hub's certificate expires soon, or cannot be used. Neither affects the condition Ready. */
export function certificateProblem(hub: JupyterHubStatus | undefined): Condition | undefined {
  if (findCondition(hub?.conditions, "Ready")?.status === "Unknown") return undefined;
  const condition = findCondition(hub?.conditions, CERTIFICATE_READY_CONDITION);
  return condition?.status === "False" || condition?.reason === "ExpiresSoon" ? condition : undefined;
}

function stateOf(ready: Condition | undefined): NonNullable<ServiceStates["hub"]>["state"] {
  if (ready?.status === "True") return "ready";
  if (ready?.status === "Unknown") return "unknown";
  return ready?.reason === NOT_RESPONDING ? "not-responding" : "not-ready";
}

/** Writes can fail or hang although the file system is ready. */
function storageProblems(filesystem: SharedFilesystemStatus = {}): ClusterProblem[] {
  const { conditions = [], nodes = [], diskProblems = [] } = filesystem;
  const canBeRedundant = nodes.filter(({ stores }) => stores).length > 1;
  const ofDisks = diskProblems.map((one) => ({
    kind: "storage-disk",
    message: describeDiskProblem(one, one.node),
  }));
  const ofConditions = conditions.flatMap(({ type, status, reason, message }) => {
    if (type === "NearFull" && reason === "Full")
      return { kind: "storage-full", message: `shared storage is full: ${message}` };
    if (type === "Healthy" && (status === "False" || STALLS.test(message)))
      return { kind: "storage-unhealthy", message: `Ceph reports: ${message}` };
    if (type === "Redundant" && status === "False" && canBeRedundant)
      return { kind: "storage-degraded", message: `shared files lack copies: ${message}` };
    return [];
  });
  return [...ofDisks, ...ofConditions];
}
