import { setImmediate } from "node:timers/promises";
import type { StorageDecision } from "@cluster-os/api";
import type { NodeId } from "@cluster-os/identity";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { RolloutDriver, type DriverOptions, type RolloutCluster } from "../../../src/upgrades/driver.ts";
import type { InstallAttempt, ReleaseInstaller } from "../../../src/upgrades/release/installer.ts";
import { NodeUpgrade } from "../../../src/upgrades/release/node-upgrade.ts";
import type { ReleaseNode } from "../../../src/upgrades/release/plan.ts";
import {
  isUpdate,
  RolloutState,
  type NodeProgress,
  type ReleaseOrder,
} from "../../../src/upgrades/release/protocol.ts";
import { RELEASE as STRATEGY } from "../../../src/upgrades/release/strategy.ts";

export const UPDATE = { id: "7", debian: true, timeoutSeconds: 120, apt: {} };
const RELEASE = {
  id: "1",
  version: "0.3.0",
  sha256: "a".repeat(64),
  bytes: 1,
  debian: false,
  timeoutSeconds: 120,
};

/** A node with the real NodeUpgrade and a simulated installer. */
class SimulatedNode implements ReleaseNode {
  readonly nodeId: NodeId;
  readonly name: string;
  readonly role: "server" | "worker";
  readonly index: number;
  version = "0.2.0";
  isAlive = true;
  hasJobs = false;
  hasJoined = true;
  needsReboot = false;
  hasCeph = false;
  hasUpdates = true;
  isUpdateRecorded = false;
  heldBack: string[] = [];
  rejection: string | undefined;
  /** What is wrong with the new release on this node. */
  defect: "unresponsive" | "crashing" | "no SLURM" | "no GPU" | undefined;
  attempt: InstallAttempt | undefined;
  bootstrap: NodeUpgrade;
  #deadline = 0;
  readonly #cluster: SimulatedCluster;

  constructor(name: string, cluster: SimulatedCluster) {
    this.nodeId = name as NodeId;
    this.name = name;
    this.role = name.startsWith("s") ? "server" : "worker";
    this.index = Number(name.slice(1));
    this.#cluster = cluster;
    this.bootstrap = this.#boot();
  }

  get symptom(): SimulatedNode["defect"] {
    return this.attempt?.phase === "trial" ? this.defect : undefined;
  }

  get conditions(): readonly string[] {
    if (!this.hasJoined) return [];
    return this.symptom === "no SLURM" ? ["Ready"] : ["Ready", "SlurmRegistered"];
  }

  tick(): void {
    const { attempt } = this;
    if (attempt?.phase === "installing") this.attempt = { ...attempt, phase: "trial" };
    if (attempt?.phase === "trial" && this.#cluster.now() > this.#deadline)
      this.attempt = { ...attempt, phase: "failed", reason: "rolled back" };
    if (attempt === this.attempt && this.symptom !== "crashing") return;
    this.bootstrap = this.#boot();
    if (this.#cluster.leader === this.name) this.#cluster.elect("s2");
  }

  #boot(): NodeUpgrade {
    const cluster = this.#cluster;
    const installer: ReleaseInstaller = {
      version: async () => this.version,
      attempt: async () =>
        this.attempt && { ...this.attempt, problem: this.symptom === "no GPU" ? "a GPU is gone" : undefined },
      download: async ({ driver }) => ({
        directory: "",
        packages: [],
        driver,
        requested: [],
        inUse: [],
        heldBack: [],
      }),
      updatedAt: async () => 0,
      recordUpdate: async () => void (this.isUpdateRecorded = true),
      check: async (source) => {
        if (this.rejection !== undefined) throw new Error(this.rejection);
        return {
          version: RELEASE.version,
          isCurrent: typeof source === "string" ? this.version === RELEASE.version : !this.hasUpdates,
          hasCeph: this.hasCeph,
          changes: this.hasUpdates ? [{ name: "libssl", from: "1", to: "2" }] : [],
          heldBack: this.heldBack,
          needsReboot: this.needsReboot,
        };
      },
      start: async (_, { id, timeoutSeconds }) => {
        cluster.events.push(`install ${this.name}`);
        this.attempt = { id, phase: "installing" };
        this.#deadline = cluster.now() + timeoutSeconds * 1000;
      },
      confirm: async () => {
        cluster.events.push(`confirm ${this.name}`);
        this.attempt &&= { ...this.attempt, phase: "confirmed" };
        if (isUpdate(cluster.rollout.release)) this.hasUpdates = false;
        else this.version = RELEASE.version;
      },
    };
    return new NodeUpgrade({ installer, fetch: async () => "/bundle", clock: cluster });
  }
}

/** The servers s1 to s3 and the workers w4 and w5, with an upgrade just requested. */
export class SimulatedCluster {
  readonly events: string[] = [];
  readonly cordoned = new Set<string>();
  rollout: RolloutState = {
    format: 1,
    release: RELEASE,
    from: "s1",
    acceptStall: false,
    upgraded: [],
    state: "upgrading",
    what: "",
  };
  leader = "s1";
  pause: string | undefined;
  etcdProblem: string | undefined;
  pods: string | undefined;
  lockHolder: string | undefined;
  storage: StorageDecision["verdict"] = "yes";
  monitors: readonly string[] = [];
  readonly access = this.#access();
  #now = 0;
  #leading = this.#lead();
  readonly #nodes = new Map<string, SimulatedNode>();

  constructor() {
    for (const name of ["s1", "s2", "s3", "w4", "w5"]) this.node(name);
  }

  now(): number {
    return this.#now;
  }

  wallTime(): number {
    return this.#now;
  }

  /** Returns the named node. An unknown name joins the cluster. */
  node(name: string): SimulatedNode {
    const node = this.#nodes.get(name) ?? new SimulatedNode(name, this);
    this.#nodes.set(name, node);
    return node;
  }

  elect(name: string): void {
    this.leader = name;
    this.#leading = this.#lead();
  }

  /** Runs reconcile passes of ten simulated seconds each. */
  async run(passes = 80): Promise<void> {
    const store = {
      read: async () => this.rollout,
      update: async (rollout: RolloutState) => {
        this.rollout = RolloutState.parse(JSON.parse(JSON.stringify(rollout)));
        return true;
      },
    };
    for (let pass = 0; pass < passes; pass += 1) {
      await this.#leading.round(store);
      await setImmediate();
      this.#now += 10_000;
      for (const node of this.#nodes.values()) node.tick();
    }
  }

  #lead(): RolloutDriver<RolloutState, ReleaseNode, ReleaseOrder, NodeProgress> {
    const { access } = this;
    const context = {
      self: this.leader as NodeId,
      timeouts: Timeouts.DEFAULT,
      clock: this,
      logger: silentLogger,
    };
    return new RolloutDriver(STRATEGY, {
      ...context,
      cluster: access,
      nodes: access.nodes,
      order: access.order,
    });
  }

  #access(): RolloutCluster &
    Pick<DriverOptions<ReleaseNode, ReleaseOrder, NodeProgress>, "nodes" | "order"> {
    return {
      record: async () => undefined,
      monitors: async () => this.monitors,
      nodes: async () => [...this.#nodes.values()],
      controlPlaneProblem: async (_signal, among = [...this.#nodes.keys()]) =>
        this.etcdProblem ?? among.find((name) => name.startsWith("s") && !this.node(name).hasJoined),
      pause: () => this.pause,
      order: async ({ name }, order) => {
        const { isAlive, symptom, bootstrap } = this.node(name);
        return isAlive && symptom !== "unresponsive" ? bootstrap.order(order) : undefined;
      },
      storage: async () => () => ({ verdict: this.storage, reason: "storage needs it" }),
      setCordon: async (name, isCordoned) => void this.cordoned[isCordoned ? "add" : "delete"](name),
      evict: async () => this.pods,
      lock: async ({ name }) => (this.lockHolder ??= name) === name,
      unlock: async ({ name }) => {
        if (this.lockHolder === name) this.lockHolder = undefined;
      },
    };
  }
}
