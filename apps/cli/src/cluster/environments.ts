import {
  ENVIRONMENT_AGENT_PATH,
  ENVIRONMENTS_REPORT_PATH,
  EnvironmentsNodeStatus,
  SoftwareEnvironment,
  type SoftwareEnvironmentObject,
} from "@cluster-os/api";
import { parseJson } from "@cluster-os/std";
import { viewOf, type EnvironmentView } from "../output/environments.ts";
import { readObject } from "./api-objects.ts";
import type { Host } from "./hosts.ts";
import { readFrom } from "./read.ts";

export interface EnvironmentFacts {
  /** The node's own report, which does not need the Kubernetes API. */
  readonly report: EnvironmentsNodeStatus | undefined;
  /** Undefined if the API cannot be read, as on a worker. */
  readonly all: readonly EnvironmentView[] | undefined;
}

/** Whether the package cluster-os-environments is installed. */
export async function hasEnvironments(host: Host): Promise<boolean> {
  return (await readFrom(host, ["ls", ENVIRONMENT_AGENT_PATH]))?.trim() === ENVIRONMENT_AGENT_PATH;
}

/** Undefined without the package. */
export async function readEnvironments(host: Host): Promise<EnvironmentFacts | undefined> {
  if (!(await hasEnvironments(host))) return undefined;
  const query = { resource: SoftwareEnvironment };
  const [report, list] = await Promise.all([
    readFrom(host, ["cat", ENVIRONMENTS_REPORT_PATH]),
    readObject<{ readonly items: SoftwareEnvironmentObject[] }>(host, query).catch(() => undefined),
  ]);
  return { report: parseJson(EnvironmentsNodeStatus, report), all: list?.items.map(viewOf) };
}
