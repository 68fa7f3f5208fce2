import {
  ENVIRONMENTS_CONFIG_MAP,
  ENVIRONMENTS_DESIRED_KEY,
  EnvironmentsDesired,
  environmentsKeyFor,
  type EnvironmentsNodeStatus,
} from "@cluster-os/api";
import { imageArchitecture, mayTakeJobs, parseJson, readyCondition } from "@cluster-os/environments/node";
import { RESOURCES, type ConfigMap } from "@cluster-os/kube";
import type { LoopSpec } from "@cluster-os/reconcile/drivers";
import { parsedOnce } from "../parsed.ts";
import type { NodeRole, RoleCondition, RoleContext, RoleStatus, Watched } from "../role.ts";
import type { EnvironmentFiles } from "./files.ts";

const desiredKey = (): string => environmentsKeyFor(ENVIRONMENTS_DESIRED_KEY, imageArchitecture());
const readDesired = parsedOnce(({ data }: ConfigMap) => parseJson(data?.[desiredKey()], EnvironmentsDesired));

type Context = Pick<RoleContext, "watch" | "self">;
type Source = Watched<ConfigMap | undefined>;

/** Connects environment-agent, which has no API access, to the operator. A missing ConfigMap changes nothing on the node. */
export class EnvironmentsRole implements NodeRole {
  readonly name = "environments";
  readonly #context: Context;
  readonly #files: EnvironmentFiles;
  #nodeName: string | undefined;
  #observed:
    | { readonly desired: EnvironmentsDesired | undefined; readonly report: EnvironmentsNodeStatus }
    | undefined;

  constructor(context: Context, files: EnvironmentFiles) {
    this.#context = context;
    this.#files = files;
  }

  loops(): readonly LoopSpec[] {
    const source = this.#context.watch(RESOURCES.configMap, ENVIRONMENTS_CONFIG_MAP);
    return [
      {
        name: "environments-desired",
        triggers: [source.changed],
        round: (signal) => this.#copyDesired(source, signal),
      },
      {
        name: "environments-report",
        triggers: [source.changed, this.#files.desiredChanged, this.#files.reportChanged],
        round: () => this.#readReport(source),
      },
    ];
  }

  status(): RoleStatus | undefined {
    return this.#observed && { environments: this.#observed.report };
  }

  conditions(): readonly RoleCondition[] | undefined {
    return this.#observed && [readyCondition(this.#observed.desired, this.#observed.report)];
  }

  isReadyForJobs(): boolean {
    return this.#observed !== undefined && mayTakeJobs(this.#observed.desired, this.#observed.report);
  }

  stop(): Promise<void> {
    return Promise.resolve();
  }

  async #copyDesired(source: Source, signal: AbortSignal): Promise<void> {
    // The operator adds an architecture's key after the first such node has reported.
    if (source.value?.data?.[desiredKey()] === undefined) return;
    const desired = readDesired(source.value);
    if (!desired)
      throw new Error(
        `ConfigMap ${ENVIRONMENTS_CONFIG_MAP} is damaged or from a newer version; keeping the local copy`,
      );
    this.#nodeName ??= (await this.#context.self(signal)).name;
    await this.#files.writeDesired(desired, this.#nodeName);
  }

  async #readReport(source: Source): Promise<void> {
    // The local copy lacks the environments that were created while this node was off.
    if (!source.hasSynced && !source.isDenied) return;
    this.#observed = {
      desired: readDesired(source.value) ?? (await this.#files.readDesired()),
      report: await this.#files.readReport(),
    };
  }
}
