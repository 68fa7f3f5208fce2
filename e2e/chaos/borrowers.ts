import { describeError } from "@cluster-os/std";
import { delay, waitFor } from "@cluster-os/std/drivers";
import { create, kubectl, kubectlJson } from "../support/cluster-os.ts";
import { clusterNodes } from "../support/nodes.ts";
import { MINUTE_MS, waitForValue } from "../support/scenario.ts";
import { scaled } from "./deadline.ts";
import { onMachine } from "../support/slurm.ts";
import { countBorrowers, loanViolations } from "./loan-invariants.ts";
import { log, withProgress } from "./log.ts";
import {
  BORROWER_LABEL,
  LIST_JOBS,
  LIST_NODES,
  LIST_OBJECTS,
  parsePool,
  type ListedObject,
  type PoolState,
} from "./pool-state.ts";

/** Above the 128 MiB that need no loan. Such a pod starts at once, and borrows afterwards. */
const SMALL_MIB = 192;
const PAUSE_MS = 15_000;
/** After an unused loan, slurm-operator avoids the node for five minutes. */
const CONVERGENCE_MS = 8 * MINUTE_MS;

/** Runs about one sleeping pod on a loan per node, and replaces the pods in rotation. */
export class Borrowers {
  readonly #nodes: readonly string[];
  /** Above every node's allowance, so the pod cannot start before it has its loan. */
  readonly #largeMib: number;
  /** Oldest first. It includes pods whose creation was not acknowledged, because they may exist. */
  readonly #pods: string[] = [];
  #count = 0;

  private constructor(nodes: readonly string[], largeMib: number) {
    this.#nodes = nodes;
    this.#largeMib = largeMib;
  }

  /** Starts a pod on each node. Throws unless all get their loans. */
  static async prepare(): Promise<Borrowers> {
    const nodes = await waitForValue("every node to be in the pool (sharing: Pool)", async () => {
      const all = await clusterNodes();
      return all.every(({ status }) => status?.slurm?.pool) ? all : undefined;
    });
    const allowanceMib = Math.max(...nodes.map(({ status }) => status?.slurm?.pool?.allowanceMib ?? 0));
    const names = nodes.map(({ metadata }) => metadata.name);
    const borrowers = new Borrowers(names, allowanceMib + SMALL_MIB);
    const keys: string[] = [];
    while (keys.length < names.length) keys.push(await borrowers.#add());
    await converge(keys);
    return borrowers;
  }

  /** Creates a pod on the next node, and deletes the oldest ones. */
  async replace(): Promise<void> {
    await this.#add();
    const oldest = this.#pods.slice(0, -this.#nodes.length);
    await kubectl("delete", "pod", ...oldest, "--ignore-not-found", "--wait=false");
    this.#pods.splice(0, oldest.length);
  }

  /** Replaces pods until the signal is aborted, and returns how many replacements were complete by then. It never throws. */
  async churn(signal: AbortSignal): Promise<number> {
    let replaced = 0;
    while (!signal.aborted) {
      try {
        await this.replace();
        if (!signal.aborted) replaced += 1;
      } catch (error) {
        log(`cannot replace a pod: ${describeError(error)}`);
      }
      await delay(PAUSE_MS, signal).catch(() => undefined);
    }
    return replaced;
  }

  /** Waits until the existing loans are correct, and then until a new pod has one. Returns the number of pods on loans, or throws. */
  async verify(): Promise<number> {
    await converge([]);
    return converge([await this.#add(this.#largeMib)]);
  }

  /** Returns the pod's key. */
  async #add(memoryMib = this.#count % 2 === 0 ? this.#largeMib : SMALL_MIB): Promise<string> {
    const node = this.#nodes[this.#count % this.#nodes.length];
    this.#count += 1;
    const name = `borrower-${this.#count}`;
    this.#pods.push(name);
    const resources = { requests: { memory: `${memoryMib}Mi` } };
    await create({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name, namespace: "default", labels: { [BORROWER_LABEL]: "true" } },
      spec: {
        nodeSelector: { "kubernetes.io/hostname": node },
        terminationGracePeriodSeconds: 1,
        // The pod and its loan must outlast the failure of their node.
        tolerations: [{ operator: "Exists", effect: "NoExecute" }],
        containers: [
          { name: "probe", image: "registry.local/cluster-os/probe:1", args: ["sleep"], resources },
        ],
      },
    });
    return `default/${name}`;
  }
}

/** Waits until no invariant is violated, and returns the number of pods on loans. A timeout reports the last violations. */
function converge(required: readonly string[]): Promise<number> {
  const check = async (): Promise<number> => {
    const pool = await observePool();
    const found = loanViolations(pool, required);
    if (found.length > 0) throw new Error(found.join("; "));
    return countBorrowers(pool);
  };
  return waitFor(withProgress(check), {
    what: "the loans to converge",
    timeoutMs: scaled(CONVERGENCE_MS),
    everyMs: scaled(5_000),
  });
}

async function observePool(): Promise<PoolState> {
  const { items } = await kubectlJson<{ readonly items: readonly ListedObject[] }>(...LIST_OBJECTS);
  return parsePool(items, await onMachine(1, ...LIST_NODES), await onMachine(1, ...LIST_JOBS));
}
