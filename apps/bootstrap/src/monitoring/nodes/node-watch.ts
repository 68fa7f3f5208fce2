import { dirname, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { describePc, PRODUCT_ANNOTATION, type ClusterNodeObject, type ClusterProblem } from "@cluster-os/api";
import { nodeName } from "@cluster-os/identity";
import type { KubeClient } from "@cluster-os/kube";
import { describeError, parseJson } from "@cluster-os/std";
import { readFileIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import type { ModuleContext } from "../../module.ts";
import type { ControlPlane } from "../../server/control-plane.ts";
import { CLUSTER_NODES, FIELD_MANAGER } from "../../server/kube.ts";
import { Watched } from "../../server/watched.ts";
import type { PlacedMember, RosterEntry } from "../../view.ts";
import { bootAgeMs } from "../boot-age.ts";
import { gauge, labeledGauge } from "../metrics.ts";
import { requestReport } from "../peer-reports.ts";
import { JOIN_PROBLEMS, nodeProblems, type Poll } from "./problems.ts";
import { NodeRecords, planRecord, productOf } from "./records.ts";
import { NODE_REPORT_TOPIC, NodeReport } from "./report.ts";
import { Startup } from "./startup.ts";

const CONCURRENT_REQUESTS = 16;
const TIMEOUT_MS = 5000;

/** On a server, collects the nodes' reports, and remembers which PC each node is. */
export class NodeWatch implements Disposable {
  readonly #context: ModuleContext;
  readonly #controlPlane: Pick<ControlPlane, "kube">;
  readonly #objects: Watched<ClusterNodeObject>;
  readonly #startup = new Startup();
  #polls: ReadonlyMap<string, Poll> = new Map();
  #saved: NodeRecords | undefined;

  constructor(context: ModuleContext, controlPlane: Pick<ControlPlane, "kube">) {
    const { clock, rng, logger } = context;
    this.#context = context;
    this.#controlPlane = controlPlane;
    this.#objects = new Watched({ clock, rng, logger, resource: CLUSTER_NODES, keep: trim });
  }

  async round(signal: AbortSignal): Promise<void> {
    const { self, view, settings } = this.#context;
    const kube = view.isServer(self) ? this.#controlPlane.kube : undefined;
    if (kube) this.#objects.start(kube);
    else this.#objects.stop();
    if (!view.isServer(self)) {
      this.#polls = new Map();
      return;
    }
    const path = join(dirname(settings.protocolStatePath), "nodes.json");
    this.#saved ??= parseJson(NodeRecords, (await readFileIfExists(path))?.toString()) ?? {};
    this.#polls = await this.#pollAll(signal);
    const responding = [...this.#polls].flatMap(([name, { failures }]) => (failures === 0 ? name : []));
    this.#startup.observe(this.#expectedNames(), responding, bootAgeMs());
    this.#saved = this.records();
    await writeFileIfChanged(path, JSON.stringify(this.#saved), { mode: 0o600 });
    if (kube) await this.#annotate(kube, signal);
  }

  /** The admitted nodes that have not left. */
  expected(): readonly RosterEntry[] {
    const records = this.records();
    return this.#context.view.roster().filter(({ nodeId }) => !records[nodeName(nodeId)]?.hasLeft);
  }

  /** The names of the expected nodes that have failed, or are unseen. */
  failed(): readonly string[] {
    const live = new Set(this.#live().map(({ member }) => member.name));
    return this.#expectedNames().filter((name) => !live.has(name));
  }

  records(): NodeRecords {
    const { view } = this.#context;
    const objects = this.#objectsByName();
    const gossip = new Map(view.members().map(({ member }) => [member.name, member.status]));
    const entries = view.roster().map(({ nodeId }) => {
      const name = nodeName(nodeId);
      const reported = this.#polls.get(name)?.report?.product;
      const sources = { saved: this.#saved?.[name], object: objects.get(name), gossip: gossip.get(name) };
      return [name, planRecord({ ...sources, reported })] as const;
    });
    return Object.fromEntries(entries);
  }

  problems(areConditionsCurrent: boolean): readonly (ClusterProblem & { readonly node: string })[] {
    const objects = this.#objectsByName();
    return this.#live().flatMap(({ member: { name, description } }) =>
      nodeProblems({
        poll: this.#polls.get(name),
        kubernetes: description?.kubernetes.state,
        status: areConditionsCurrent ? objects.get(name)?.status : undefined,
      }).map((problem) => ({ ...problem, node: name })),
    );
  }

  metrics(): string {
    const age = bootAgeMs();
    const pcs = Object.entries(this.records()).map(([instance, record]) => ({
      instance,
      pc: describePc(record),
    }));
    const awaited = this.#expectedNames().filter((name) => this.#startup.awaits(name, age));
    const errors = this.problems(false).filter(({ kind }) => JOIN_PROBLEMS.includes(kind));
    const flags = (name: string, help: string, all: readonly Record<string, string>[]): string =>
      labeledGauge(
        `cluster_os_node_${name}`,
        help,
        all.map((labels) => ({ labels, value: 1 })),
      );
    return [
      gauge(
        "cluster_os_starting",
        "Whether the cluster is returning from a restart.",
        Number(this.#startup.isOn(age)),
      ),
      flags(
        "awaited",
        "A node that has not returned yet.",
        awaited.map((instance) => ({ instance })),
      ),
      flags(
        "info",
        "Which PC a node is.",
        pcs.filter(({ pc }) => pc !== ""),
      ),
      flags(
        "join_error",
        "Why a node cannot join.",
        errors.map(({ node, message }) => ({ instance: node, error: message })),
      ),
    ].join("");
  }

  [Symbol.dispose](): void {
    this.#objects.stop();
  }

  #expectedNames(): readonly string[] {
    return this.expected().map(({ nodeId }) => nodeName(nodeId));
  }

  #live(): readonly PlacedMember[] {
    return this.#context.view.members().filter(({ member }) => ["alive", "suspect"].includes(member.status));
  }

  #objectsByName(): ReadonlyMap<string, ClusterNodeObject> {
    return new Map(this.#objects.cached?.map((object) => [object.metadata.name, object]));
  }

  async #pollAll(signal: AbortSignal): Promise<ReadonlyMap<string, Poll>> {
    const { peers, timeouts } = this.#context;
    const polls = new Map<string, Poll>();
    const queue = this.#live().values();
    const work = async (): Promise<void> => {
      for (const node of queue) {
        const request = {
          topic: NODE_REPORT_TOPIC,
          shape: NodeReport,
          signal: timeouts.signal(TIMEOUT_MS, signal),
        };
        const failures = (this.#polls.get(node.member.name)?.failures ?? 0) + 1;
        const poll = await requestReport(peers, node, request).then(
          (report): Poll => ({ report, failures: 0 }),
          (error: unknown): Poll => ({ failures, error: describeError(error) }),
        );
        polls.set(node.member.name, poll);
      }
    };
    await Promise.all(Array.from({ length: CONCURRENT_REQUESTS }, work));
    return polls;
  }

  /** A node that becomes a server later needs the details of the nodes that are dead by then. */
  async #annotate(kube: KubeClient, signal: AbortSignal): Promise<void> {
    for (const [name, object] of this.#objectsByName()) {
      const product = this.#polls.get(name)?.report?.product;
      if (!product || isDeepStrictEqual(product, productOf(object) ?? {})) continue;
      const patch = { metadata: { annotations: { [PRODUCT_ANNOTATION]: JSON.stringify(product) } } };
      const limited = this.#context.timeouts.signal(TIMEOUT_MS, signal);
      await kube.patch(CLUSTER_NODES, { name }, patch, { fieldManager: FIELD_MANAGER, signal: limited });
    }
  }
}

function trim({ status, ...object }: ClusterNodeObject): ClusterNodeObject {
  const { conditions = [], jupyter, ingress, mounts } = status ?? {};
  return {
    ...object,
    status: {
      conditions,
      ...(jupyter && { jupyter }),
      ...(ingress && { ingress }),
      ...(mounts && { mounts }),
    },
  };
}
