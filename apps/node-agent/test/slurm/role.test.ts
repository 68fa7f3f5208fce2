import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import type { Nomination } from "@cluster-os/replication";
import { tokenKeyDigest, type ControllerObserved } from "../../src/roles/slurm/controller.ts";
import type { ControllerDriverAction } from "../../src/roles/slurm/controller-role.ts";
import type { SlurmAction, SlurmObserved } from "../../src/roles/slurm/plan.ts";
import type { NodeQueryResult } from "../../src/roles/slurm/node-query.ts";
import type { RoleName } from "../../src/roles/role.ts";
import { SlurmRole, type SlurmDriver } from "../../src/roles/slurm/role.ts";
import type { ManageResult } from "../../src/roles/slurm/status.ts";
import type { SlurmState, StateObserved } from "../../src/roles/slurm/state.ts";
import type { Renewal, SlurmKube, SlurmObjects } from "../../src/roles/slurm/objects.ts";
import {
  BARE,
  CONFIG,
  replicaState,
  fencer,
  keys,
  lease,
  ME,
  NEXT_KEY,
  NOW_MS,
  OTHER,
  apiObjects,
  secret,
  THIRD,
  RUNNING,
} from "./fixtures.ts";
import { NEVER } from "../triggers.ts";

/** The time until the key switch, in milliseconds. */
const SWITCH_MS = 300;

/** A fake node and API that record all actions in one list. */
class World implements SlurmDriver, SlurmKube {
  readonly actions: string[] = [];
  slurmdRestarts = 0;
  now = 0;
  api: SlurmObjects | undefined = apiObjects();
  observed: SlurmObserved = BARE;
  controller: Omit<ControllerObserved, "state"> = { unit: "inactive" };
  copy: StateObserved = replicaState("leads");
  readonly state: SlurmState = {
    changed: NEVER,
    observe: () => this.copy,
    open: async () => void this.actions.push("open"),
    lead: ({ epoch }: Nomination) => void this.actions.push(`lead ${epoch}`),
    setReplicas: (replicas) => void this.actions.push(`replicas ${replicas.length}`),
    save: async () => {
      if (this.isCutOff) throw new Error("no majority");
      this.actions.push("save");
    },
    release: () => void this.actions.push("release"),
    [Symbol.asyncDispose]: async () => {},
  };
  /** No other replica responds. */
  isCutOff = false;
  rejection: string | undefined;
  /** The API's response time, or that it fails. */
  renewal: number | "fails" = 10;
  /** The duration in the last renewal. */
  leaseDuration: Renewal["leaseSeconds"] | undefined;
  isGoingDown = false;
  waitingFor: RoleName[] = [];
  readonly changed = NEVER;
  readonly role: SlurmRole;

  constructor(timeouts = Timeouts.DEFAULT) {
    this.role = new SlurmRole({
      kube: this,
      driver: this,
      state: this.state,
      self: async () => ME,
      selfChanged: NEVER,
      notReadyForJobs: () => this.waitingFor,
      readinessChanged: NEVER,
      timeouts,
      clock: { now: () => this.now, wallTime: () => NOW_MS + this.now },
      logger: silentLogger,
    });
  }

  seen() {
    return this.api;
  }
  async renewController({ leaseSeconds }: Renewal): Promise<void> {
    if (this.renewal === "fails") throw new Error("another writer changed the Lease");
    this.now += this.renewal;
    this.actions.push(leaseSeconds === "release" ? "release lease" : "renew");
    this.leaseDuration = leaseSeconds;
  }
  async observe() {
    return this.observed;
  }
  async storeRegisteredEpoch(registeredEpoch: number) {
    this.observed = { ...this.observed, registeredEpoch };
  }
  hasNoFilter = false;
  /** The action that fails on this node. */
  broken: SlurmAction["kind"] | undefined;
  async execute(action: SlurmAction): Promise<void> {
    if (action.kind === this.broken) throw new Error(`no ${action.kind} here`);
    this.actions.push(action.kind);
    if (action.kind === "write-environment") this.observed = { ...this.observed, environment: action.text };
    if (action.kind === "restart-unit" && action.unit === "slurmd.service") this.slurmdRestarts += 1;
    if (action.kind === "start-unit" && action.unit === "slurmd.service")
      this.observed = { ...this.observed, units: RUNNING };
  }
  async pauseMessages(network: string): Promise<AsyncDisposable> {
    if (this.hasNoFilter) throw new Error("there is no nft on this node");
    this.actions.push(`pause ${network}`);
    this.now += SWITCH_MS;
    const pause = new AsyncDisposableStack();
    pause.defer(() => void this.actions.push("resume"));
    return pause;
  }
  async observeController() {
    return { tokenKeyDigest: tokenKeyDigest(keys().jwt), ...this.controller };
  }
  observeFencing() {
    return this.observeController();
  }
  async applyControllerAction(action: ControllerDriverAction) {
    this.actions.push(action.kind);
    if (action.kind !== "apply-config" || this.rejection === undefined) return undefined;
    const refused = { hash: action.config.hash, message: this.rejection };
    this.controller = { ...this.controller, configRecord: { refused } };
    return this.rejection;
  }
  async extend(epoch: number, deadlineMs: number) {
    this.actions.push(`extend ${epoch} ${deadlineMs}`);
    return fencer({ epoch });
  }
  async staysUp() {
    return !this.isGoingDown;
  }
  bootTimeMs() {
    return 100_000 + this.now;
  }
  async view(): Promise<NodeQueryResult> {
    return { states: ["IDLE"] };
  }
  async manage(): Promise<ManageResult> {
    return {
      jobs: { running: 1, pending: 2 },
      nodes: { total: 2, available: 2, down: 0, drained: 0 },
      drains: [],
    };
  }
  reconcile = async () => {
    await this.role.reconcile(new AbortController().signal);
    await this.role.updateStatus(new AbortController().signal);
  };
  maintainReplica = () => this.role.maintainReplica(new AbortController().signal);
  renew = () => this.role.renew(new AbortController().signal);
  extendForRestart = () => this.role.extendForRestart(new AbortController().signal);
  extendByMajority = () => this.role.extendByMajority(new AbortController().signal);
}

const RUNS: World["controller"] = {
  unit: "active",
  fencer: fencer(),
  configHash: CONFIG.hash,
  configRecord: { ran: CONFIG },
};

describe("slurm: the role", () => {
  it("renews the Lease first, and counts the deadline from the request", async () => {
    const world = new World();
    world.controller = RUNS;
    world.renewal = 1500;
    await world.renew();
    expect(world.actions).to.deep.equal(["renew", "extend 3 107500"]);
  });

  it("grants nothing when the renewal fails", async () => {
    const world = new World();
    world.controller = RUNS;
    world.renewal = "fails";
    expect(String(await world.renew().catch((error: unknown) => error))).to.include("another writer");
    expect(world.actions).to.deep.equal([]);
  });

  it("extends the deadline through a majority of the replicas while the API is down", async () => {
    const world = new World();
    world.controller = RUNS;
    world.copy = replicaState("leads", { heldUntil: 106_000 });
    await world.extendByMajority();
    expect(world.actions, "before the first renewal").to.deep.equal([]);
    await world.renew();
    world.renewal = "fails";
    await world.extendByMajority();
    expect(world.actions.slice(2)).to.deep.equal(["extend 3 105500"]);
    await world.extendByMajority();
    expect(world.actions.slice(3), "an unchanged deadline").to.deep.equal([]);
    world.copy = replicaState("leads", { heldUntil: 107_000 });
    world.now = 10_000;
    await world.extendByMajority();
    expect(world.actions.slice(3), "a deadline that has passed").to.deep.equal([]);
  });

  it("saves the state and releases the replicas after another node is elected", async () => {
    const world = new World();
    world.copy = replicaState("leads", { heldUntil: 106_000 });
    world.controller = RUNS;
    await world.reconcile();
    world.api = apiObjects({ lease: lease({ holder: OTHER.name, epoch: 4 }) });
    world.now += 500;
    await world.reconcile();
    expect(world.actions.at(-1)).to.equal("stop-controller");
    world.controller = { ...RUNS, unit: "inactive", fencer: undefined };
    world.now += 500;
    await world.reconcile();
    expect(world.actions.slice(-2)).to.deep.equal(["save", "release"]);
  });

  it("extends the deadline through a majority while API objects are missing", async () => {
    const world = new World();
    world.controller = RUNS;
    world.copy = replicaState("leads", { heldUntil: 106_000 });
    await world.renew();
    for (const [api, heldUntil] of [
      [undefined, 110_000],
      [{ ...apiObjects(), config: undefined }, 120_000],
    ] as const) {
      world.api = api;
      world.copy = replicaState("leads", { heldUntil });
      await world.renew();
      await world.extendByMajority();
      expect(world.actions.at(-1)).to.equal(`extend 3 ${heldUntil - 500}`);
    }
  });

  it("renews in time, and no more often", async () => {
    const world = new World();
    world.controller = RUNS;
    for (; world.now < 20_000; world.now += 500) await world.renew();
    const renewals = world.actions.filter((action) => action === "renew").length;
    expect(renewals).to.be.within(20 / 2, 20 / 1.25);
  });

  it("renews a longer Lease less often on a slow node", async () => {
    const world = new World(new Timeouts(10));
    world.controller = RUNS;
    for (; world.now < 60_000; world.now += 500) await world.renew();
    expect(world.actions.filter((action) => action === "renew")).to.have.length(5);
    expect(world.actions[1]).to.equal("extend 3 159500");
    expect(world.leaseDuration).to.equal(60);
  });

  it("scales the period of fencing only while half of the Lease is left", async () => {
    const world = new World(new Timeouts(10));
    const { signal } = new AbortController();
    world.controller = RUNS;
    expect(await world.role.renew(signal)).to.equal(5000);
    expect(await world.role.extendByMajority(signal)).to.equal(5000);
    world.now += 30_000;
    expect(await world.role.extendByMajority(signal)).to.equal(500);
  });

  it("keeps the short period of fencing if the fencer rejected the deadline", async () => {
    const world = new World(new Timeouts(10));
    const { signal } = new AbortController();
    world.controller = RUNS;
    world.extend = async (epoch) => ({ ...fencer({ epoch }), refused: "another epoch" });
    await world.role.renew(signal);
    expect(await world.role.extendByMajority(signal)).to.equal(500);
  });

  it("changes neither the Lease nor the deadline if another node holds the Lease", async () => {
    const world = new World();
    world.api = apiObjects({ lease: lease({ holder: OTHER.name }) });
    world.controller = RUNS;
    await world.renew();
    expect(world.actions).to.deep.equal([]);
  });

  it("does nothing before the watches have synced", async () => {
    const world = new World();
    world.api = undefined;
    await world.reconcile();
    await world.renew();
    expect(world.actions).to.deep.equal([]);
    expect(world.role.report()).to.equal(undefined);
  });

  it("stops nothing while an object is missing", async () => {
    const world = new World();
    world.api = { ...apiObjects(), config: undefined };
    world.observed = { ...BARE, units: RUNNING };
    world.controller = RUNS;
    await world.reconcile();
    await world.renew();
    expect(world.actions).to.deep.equal([]);
  });

  it("renews the Lease but changes nothing until the logins are known", async () => {
    const world = new World();
    world.api = { ...apiObjects(), areLoginsPending: true };
    world.controller = RUNS;
    await world.reconcile();
    await world.renew();
    expect(world.actions).to.deep.equal(["renew", "extend 3 107500"]);
  });

  it("sets up a new node and reports it", async () => {
    const world = new World();
    await world.reconcile();
    expect(world.actions).to.include.members([
      "use-key",
      "write-hosts",
      "start-unit",
      "apply-config",
      "start-controller",
    ]);
    world.controller = RUNS;
    world.now += 5000;
    await world.reconcile();
    expect(world.role.report()).to.deep.include({
      slurmd: { state: "Running" },
      view: { states: ["IDLE"] },
      configHash: CONFIG.hash,
    });
    expect(world.role.report()?.controller).to.deep.include({
      epoch: 3,
      running: true,
      replica: { epoch: 3, sequence: 41 },
      members: [ME.name, OTHER.name, THIRD.name],
      jobs: { running: 1, pending: 2 },
    });
  });

  describe("at a key switch", () => {
    const rotating = (auth: "munge" | "slurm") => {
      const switchAt = new Date(NOW_MS + SWITCH_MS).toISOString();
      const world = new World();
      world.api = apiObjects({
        auth,
        keys: keys({ next: NEXT_KEY, switchAt }),
        lease: lease({ holder: OTHER.name }),
      });
      world.observed = { ...BARE, keyFiles: { current: secret(1), next: secret(2) } };
      return world;
    };
    const keyActions = (world: World) =>
      world.actions.filter((action) => /^(pause|resume|use-key|restart-unit)/.test(action));

    it("pauses new connections until munge has the key", async () => {
      const world = rotating("munge");
      await world.reconcile();
      expect(keyActions(world)).to.deep.equal([]);
      await world.reconcile();
      expect(keyActions(world)).to.deep.equal(["pause 10.86.0.0/16", "use-key", "restart-unit", "resume"]);
    });

    it("schedules a pass shortly before it", async () => {
      const world = rotating("munge");
      world.now = SWITCH_MS - 3500;
      expect(await world.role.reconcile(new AbortController().signal)).to.equal(2500);
    });

    it("switches the key on a node that cannot pause connections", async () => {
      const world = rotating("munge");
      world.hasNoFilter = true;
      await world.reconcile();
      world.now += SWITCH_MS - 10;
      await world.reconcile();
      world.now += 20;
      await world.reconcile();
      expect(keyActions(world)).to.deep.equal(["use-key", "restart-unit"]);
    });

    it("pauses nothing with auth/slurm, which accepts both keys", async () => {
      const world = rotating("slurm");
      await world.reconcile();
      world.now += SWITCH_MS - 10;
      await world.reconcile();
      expect(keyActions(world)).to.deep.equal([]);
    });
  });

  it("keeps the report from before a restart until SLURM responds, or for 20 s", async () => {
    for (const [respondsAt, reportedAt] of [
      [9000, 9000],
      [Infinity, 21_000],
    ] as const) {
      const world = new World();
      world.observed = { ...world.observed, units: RUNNING };
      world.view = async () => (world.now >= respondsAt ? { states: ["IDLE"] } : "no-response");
      for (; world.now < reportedAt; world.now += 3000) {
        await world.reconcile();
        expect(world.role.report()).to.equal(undefined);
      }
      await world.reconcile();
      expect(world.role.report()?.slurmd?.state).to.equal("Running");
    }
  });

  it("restarts slurmd if slurmctld does not know this node", async () => {
    const world = new World();
    world.observed = { ...world.observed, units: RUNNING };
    world.view = async () => "unknown";
    const runPasses = async (untilMs: number) => {
      for (; world.now < untilMs; world.now += 3000) await world.reconcile();
    };
    await runPasses(3000);
    const before = world.slurmdRestarts;
    await runPasses(20_000);
    expect(world.slurmdRestarts).to.equal(before);
    await runPasses(30_000);
    expect(world.slurmdRestarts).to.equal(before + 1);
    expect(world.role.report()?.view?.states).to.deep.equal(["UNKNOWN"]);
    world.view = async () => ({ states: ["IDLE"] });
    await runPasses(90_000);
    expect(world.slurmdRestarts).to.equal(before + 1);
    expect(world.role.report()?.view?.states).to.deep.equal(["IDLE"]);
  });

  it("restarts slurmd if slurmctld has marked this node as down", async () => {
    const world = new World();
    world.observed = { ...world.observed, units: RUNNING };
    const restartsWhile = async (states: string[]): Promise<number> => {
      world.view = async () => ({ states });
      const [before, until] = [world.slurmdRestarts, world.now + 45_000];
      for (; world.now < until; world.now += 3000) await world.reconcile();
      return world.slurmdRestarts - before;
    };
    await restartsWhile(["IDLE"]);
    // slurmctld still pings the node, or an administrator has set it down.
    expect(await restartsWhile(["IDLE", "NOT_RESPONDING"])).to.equal(0);
    expect(await restartsWhile(["DOWN"])).to.equal(0);
    expect(await restartsWhile(["DOWN", "DYNAMIC_NORM", "NOT_RESPONDING"])).to.equal(1);
    expect(world.role.report()?.view?.states).to.include("DOWN");
    expect(await restartsWhile(["IDLE"])).to.equal(0);
  });

  it("reloads slurmd to report its jobs to a new controller", async () => {
    const world = new World();
    world.observed = { ...world.observed, units: RUNNING };
    world.view = async () => ({ states: ["ALLOCATED"] });
    const runPasses = async (forMs: number) => {
      for (const until = world.now + forMs; world.now < until; world.now += 3000) await world.reconcile();
    };
    await runPasses(60_000);
    const restarts = world.slurmdRestarts;
    expect(world.actions).not.to.include("reload-unit");
    world.api = apiObjects({ lease: lease({ epoch: 4, holder: OTHER.name }) });
    await runPasses(120_000);
    expect(world.actions.filter((action) => action === "reload-unit")).to.have.length(1);
    expect(world.slurmdRestarts).to.equal(restarts);
  });

  describe("after a restart of node-agent", () => {
    /** Runs a new node-agent on the node that `before` has left, and lets it see each epoch for that many seconds. */
    async function runAgent(before: SlurmObserved, ...epochs: (readonly [epoch: number, forS: number])[]) {
      const world = new World();
      world.observed = before;
      world.view = async () => ({ states: ["ALLOCATED"] });
      for (const [epoch, forS] of epochs) {
        world.api = apiObjects({ lease: lease({ epoch, holder: OTHER.name }) });
        for (const until = world.now + forS * 1000; world.now < until; world.now += 3000)
          await world.reconcile();
      }
      return { node: world.observed, reloads: world.actions.filter((one) => one === "reload-unit").length };
    }
    const running = { ...BARE, units: RUNNING };

    it("reloads slurmd if the controller moved meanwhile", async () => {
      const { node } = await runAgent(running, [3, 60]);
      expect(await runAgent(node, [4, 600])).to.include({ reloads: 1 });
    });

    it("makes up for the reload that was pending after a failover, also after another restart", async () => {
      const first = await runAgent(running, [3, 60], [4, 21]);
      const second = await runAgent(first.node, [4, 12]);
      const third = await runAgent(second.node, [4, 600]);
      const fourth = await runAgent(third.node, [4, 600]);
      expect([first, second, third, fourth].map(({ reloads }) => reloads)).to.deep.equal([0, 0, 1, 0]);
    });

    it("makes up for the reload that was pending after a boot", async () => {
      const { node, reloads } = await runAgent(BARE, [3, 15]);
      expect(reloads).to.equal(0);
      expect(await runAgent(node, [3, 600])).to.include({ reloads: 1 });
    });

    it("leaves slurmd alone under the same controller, or if an older version stored no epoch", async () => {
      const { node, reloads } = await runAgent(running, [3, 600]);
      expect(reloads).to.equal(0);
      expect(await runAgent(node, [3, 600])).to.include({ reloads: 0 });
    });
  });

  describe("with slurmd's copy of the configuration", () => {
    const OLD = { "slurm.conf": "ClusterName=old\n" };

    async function restartsIn(
      forMs: number,
      cachedConfig: Record<string, string>,
      {
        appliedHash = CONFIG.hash,
        view = { states: ["ALLOCATED"] },
      }: { appliedHash?: string; view?: NodeQueryResult } = {},
    ) {
      const world = new World();
      world.observed = { ...world.observed, units: RUNNING, cachedConfig };
      world.view = async () => view;
      const { cluster = expect.fail("no SlurmCluster"), ...others } = apiObjects();
      const status = { ...cluster.status, config: { hash: CONFIG.hash, appliedHash } };
      world.api = { ...others, cluster: { ...cluster, status } };
      await world.reconcile();
      const before = world.slurmdRestarts;
      for (; world.now < forMs; world.now += 3000) await world.reconcile();
      return world.slurmdRestarts - before;
    }

    it("restarts a slurmd that missed a change, after slurmctld has had time to send it", async () => {
      expect(await restartsIn(18_000, OLD)).to.equal(0);
      expect(await restartsIn(30_000, OLD)).to.equal(1);
    });

    it("backs off if that does not help", async () => {
      expect(await restartsIn(3_600_000, OLD)).to.be.within(6, 9);
    });

    it("ignores the files that only slurmctld has", async () => {
      expect(await restartsIn(300_000, { "slurm.conf": "ClusterName=cluster\n" })).to.equal(0);
    });

    it("does not restart it while slurmctld runs an earlier configuration, or does not respond", async () => {
      expect(await restartsIn(300_000, OLD, { appliedHash: "earlier" })).to.equal(0);
      expect(await restartsIn(300_000, OLD, { view: "no-response" })).to.equal(0);
    });
  });

  it("backs off if restarts of slurmd do not help", async () => {
    const world = new World();
    world.observed = { ...world.observed, units: RUNNING };
    world.view = async () => "unknown";
    const before = world.slurmdRestarts;
    for (; world.now < 3_600_000; world.now += 3000) await world.reconcile();
    expect(world.slurmdRestarts - before).to.be.within(6, 12);
  });

  it("starts slurmd without the redirect, and reports the failure", async () => {
    const world = new World();
    world.broken = "write-redirect";
    await world.reconcile();
    expect(world.observed.units["slurmd.service"]).to.equal("active");
    expect(world.role.report()?.slurmd?.message ?? "").to.include("no write-redirect here");
  });

  it("starts slurmd as soon as the accounts exist, and not before", async () => {
    const world = new World();
    world.waitingFor = ["accounts"];
    await world.reconcile();
    expect(world.observed.units["slurmd.service"]).to.not.equal("active");
    expect(world.role.report()?.slurmd?.message).to.equal(
      "slurmd waits for the node's accounts to be set up",
    );
    world.waitingFor = [];
    await world.reconcile();
    expect(world.observed.units["slurmd.service"]).to.equal("active");
  });

  it("leaves a running slurmd alone while the accounts are not ready, as after a restart of node-agent", async () => {
    const world = new World();
    world.observed = { ...world.observed, units: RUNNING };
    world.waitingFor = ["accounts"];
    await world.reconcile();
    expect(world.actions).to.not.include("stop-unit");
    expect(world.role.report()?.slurmd).to.deep.equal({ state: "Running" });
  });

  it("skips the actions that depend on a failed one", async () => {
    const world = new World();
    world.broken = "write-environment";
    await world.reconcile();
    expect(world.actions).not.to.include("start-unit");
  });

  it("does not restart slurmd while slurmctld is unresponsive", async () => {
    const world = new World();
    world.observed = { ...world.observed, units: RUNNING };
    world.view = async () => "no-response";
    for (; world.now < 90_000; world.now += 3000) await world.reconcile();
    // The one restart is for the new environment file.
    expect(world.slurmdRestarts).to.equal(1);
  });

  it("reports an outage of slurmctld only after a minute", async () => {
    const world = new World();
    world.observed = { ...world.observed, units: RUNNING };
    const viewAfter = async (ms: number) => {
      for (const until = world.now + ms; world.now < until; world.now += 3000) await world.reconcile();
      return world.role.report()?.view;
    };
    world.view = async () => ({ states: ["IDLE"] });
    expect(await viewAfter(30_000)).to.deep.equal({ states: ["IDLE"] });
    world.view = async () => "no-response";
    expect(await viewAfter(45_000)).to.equal(undefined);
    expect(await viewAfter(45_000)).to.deep.equal({
      states: [],
      reason: "slurmctld has not responded for a minute",
    });
    world.view = async () => ({ states: ["IDLE"] });
    expect(await viewAfter(6000)).to.deep.equal({ states: ["IDLE"] });
  });

  it("reports slurmctld's message, and tries a rejected configuration once", async () => {
    const world = new World();
    world.rejection = "scontrol: fatal: Unable to process configuration file";
    world.controller = { ...RUNS, configHash: "before" };
    for (let times = 0; times < 6; times += 1, world.now += 5000) await world.reconcile();
    expect(world.actions.filter((action) => action === "apply-config")).to.have.length(1);
    expect(world.role.report()?.configRefused).to.deep.equal({ hash: CONFIG.hash, message: world.rejection });
    expect(world.role.report()?.configHash).to.equal("before");
  });

  it("releases the Lease once a majority has the state", async () => {
    const world = new World();
    world.api = apiObjects({ lease: lease({ isReleaseWanted: true }) });
    world.controller = RUNS;
    await world.reconcile();
    expect(world.actions).to.include("stop-controller").and.not.include("release lease");
    world.controller = { unit: "inactive", configHash: CONFIG.hash };
    world.isCutOff = true;
    world.now += 5000;
    await world.reconcile();
    expect(world.actions).not.to.include("release lease");
    expect(world.role.report()?.slurmd?.message).to.include("no majority");
    world.isCutOff = false;
    world.now += 5000;
    await world.reconcile();
    expect(world.actions.slice(-3)).to.deep.equal(["save", "release", "release lease"]);
  });

  it("starts slurmctld as soon as the state is in place, and not before", async () => {
    const world = new World();
    world.controller = { unit: "inactive", configHash: CONFIG.hash };
    world.copy = replicaState("follows");
    await world.reconcile();
    expect(world.actions).to.include("lead 3").and.not.include("start-controller");
    world.copy = replicaState("takes-over");
    world.now += 500;
    await world.reconcile();
    expect(world.role.report()?.slurmd?.message).to.equal(undefined);
    world.now += 3000;
    await world.reconcile();
    expect(world.role.report()?.slurmd?.message).to.include("waiting for a majority");
    expect(world.actions).not.to.include("start-controller");
    world.copy = replicaState("leads");
    world.now += 500;
    await world.reconcile();
    expect(world.actions.at(-1)).to.equal("start-controller");
  });

  it("renews the Lease for a limited time during a takeover, without extending the deadline", async () => {
    const world = new World();
    world.controller = { unit: "inactive", configHash: CONFIG.hash };
    world.copy = replicaState("takes-over");
    for (; world.now < 120_000; world.now += 500) await world.renew();
    expect(world.actions.every((action) => action === "renew")).to.equal(true);
    expect(world.actions).to.have.length.within(24 / 2, 24 / 1.25);
  });

  it("renews the Lease only while a takeover makes progress", async () => {
    const world = new World();
    world.controller = { unit: "inactive", configHash: CONFIG.hash };
    const renewedWith = async (left: number): Promise<boolean> => {
      world.copy = replicaState("takes-over", {
        role: { kind: "candidate", epoch: 3, waitingFor: "blocks", left },
      });
      const before = world.actions.length;
      // Long enough for a renewal to be due.
      world.now += 5000;
      await world.renew();
      return world.actions.length > before;
    };
    for (let left = 1000; left > 0; left -= 10)
      expect(await renewedWith(left), `${left} left`).to.equal(true);
    const again = [900, 10, 900, 10, 900, 10];
    const renewed: boolean[] = [];
    for (const left of again) renewed.push(await renewedWith(left));
    expect(renewed[0]).to.equal(true);
    expect(renewed.at(-1)).to.equal(false);
  });

  it("extends the deadline as soon as the takeover is complete", async () => {
    const world = new World();
    world.controller = RUNS;
    world.copy = replicaState("takes-over");
    world.controller = { ...RUNS, fencer: fencer({ state: "waiting", pid: 0, epoch: 0, starts: 0 }) };
    await world.renew();
    world.copy = replicaState("leads");
    world.now += 500;
    await world.renew();
    expect(world.actions).to.deep.equal(["renew", "renew", "extend 3 108010"]);
  });

  it("extends the deadline and the Lease across a restart of node-agent", async () => {
    const world = new World();
    world.controller = RUNS;
    await world.extendForRestart();
    expect(world.actions, "before the first renewal").to.deep.equal([]);
    await world.renew();
    expect(world.leaseDuration).to.equal(8);
    world.now = 1000;
    await world.extendForRestart();
    expect(world.actions.slice(2)).to.deep.equal(["renew", "extend 3 120500"]);
    expect(world.leaseDuration).to.equal(20);

    const next = new World();
    next.controller = RUNS;
    next.api = apiObjects({ lease: lease({ leaseSeconds: 20 }) });
    const leaseDuration: unknown[] = [];
    for (next.now = 3000; next.now < 30_000; next.now += 2000) {
      await next.renew();
      leaseDuration.push(next.leaseDuration);
    }
    // The Lease covers the previous process's deadline, and then returns to its normal duration.
    expect(leaseDuration.slice(0, 8)).to.deep.equal([20, 18, 16, 14, 12, 10, 8, 8]);
    expect(next.actions[1], "the new process's own deadline").to.equal("extend 3 110500");

    // The watched Lease may be outdated, so the fencer's deadline counts too.
    const outdated = new World();
    outdated.controller = { ...RUNS, fencer: fencer({ deadlineMs: 119_500 }) };
    await outdated.renew();
    expect(outdated.leaseDuration).to.equal(20);
  });

  it("allows a slow node longer for that restart, up to the longest Lease that the API accepts", async () => {
    const granted: unknown[] = [];
    for (const scale of [2, 3, 10]) {
      const world = new World(new Timeouts(scale));
      world.controller = RUNS;
      await world.renew();
      world.now = 1000;
      await world.extendForRestart();
      granted.push([world.leaseDuration, world.actions.at(-1)]);
    }
    expect(granted).to.deep.equal([
      [40, "extend 3 140500"],
      [60, "extend 3 160500"],
      [60, "extend 3 160500"],
    ]);
  });

  it("does not extend them if the node shuts down, or another node leads", async () => {
    for (const change of [{ isGoingDown: true }, { copy: replicaState("outvoted") }]) {
      const world = new World();
      world.controller = RUNS;
      await world.renew();
      Object.assign(world, change);
      const before = world.actions.length;
      await world.extendForRestart();
      expect(world.actions.slice(before)).to.deep.equal([]);
    }
  });

  it("renews at the fast pace from its election until slurmctld may run, but not forever", async () => {
    const world = new World();
    world.controller = { unit: "inactive", configHash: CONFIG.hash };
    world.copy = replicaState("takes-over");
    expect(await world.renew()).to.equal(100);
    world.now += 20_000;
    expect(await world.renew(), "it waits for other nodes").to.equal(500);

    const later = new World();
    later.api = apiObjects({ lease: lease({ holder: OTHER.name }) });
    await later.renew();
    later.now += 60_000;
    later.api = apiObjects();
    expect(await later.renew(), "long after it last held the Lease").to.equal(100);

    const quick = new World();
    quick.controller = { ...RUNS, fencer: fencer({ state: "waiting", pid: 0, epoch: 0, starts: 0 }) };
    expect([await quick.renew(), await quick.extendByMajority()], "slurmctld may run").to.deep.equal([
      500, 500,
    ]);
    quick.api = apiObjects({ lease: lease({ epoch: 4 }) });
    expect(await quick.renew(), "it is elected again").to.equal(100);
    quick.api = apiObjects({ lease: lease({ epoch: 5, holder: OTHER.name }) });
    expect([await quick.renew(), await quick.extendByMajority()], "another node is elected").to.deep.equal([
      RESYNC_MS,
      RESYNC_MS,
    ]);
  });

  describe("its queries to slurmctld", () => {
    /** An idle controller node. `run` follows the returned periods, and counts the queries. */
    async function idle() {
      const world = new World();
      const cluster = { isIdle: true, isRenewed: true, status: {}, states: ["IDLE", "DYNAMIC_NORM"] };
      let counts = { view: 0, manage: 0 };
      const result = await world.manage();
      world.controller = RUNS;
      world.view = async () => (++counts.view, { states: cluster.states });
      world.manage = async () => (++counts.manage, { ...result, isIdle: cluster.isIdle });
      const run = async (ms: number) => {
        counts = { view: 0, manage: 0 };
        for (const until = world.now + ms; world.now < until;) {
          world.api = apiObjects({ lease: lease({ renewTime: cluster.isRenewed ? String(world.now) : "" }) });
          Object.assign(world.api.cluster?.status ?? {}, cluster.status);
          world.now += await world.role.updateStatus(new AbortController().signal);
        }
        return counts;
      };
      await world.reconcile();
      await run(60_000);
      return { world, cluster, run };
    }

    it("are rare while nothing changes", async () => {
      const { run } = await idle();
      expect(await run(600_000)).to.deep.equal({ view: 5, manage: 10 });
    });

    it("show that the local slurmctld hangs a minute after the first one fails", async () => {
      const { world, run } = await idle();
      while ((await run(1)).view === 0);
      world.view = async () => "no-response";
      world.manage = () => Promise.reject(new Error("scontrol did not finish within 5 s"));
      await run(60_000 + 75_000);
      expect(world.role.report()?.view?.reason).to.include("has not responded");
    });

    it("keep their short periods while there are jobs", async () => {
      const { cluster, run } = await idle();
      Object.assign(cluster, { isIdle: false, states: ["ALLOCATED"] });
      await run(300_000);
      const { view, manage } = await run(60_000);
      expect(view).to.be.within(3, 4);
      expect(manage).to.be.within(11, 12);
    });

    for (const [when, change] of [
      ["the cluster reports a change", { status: { jobs: { running: 1, pending: 0 } } }],
      ["the Lease is no longer renewed", { isRenewed: false }],
    ] as const)
      it(`resume when ${when}`, async () => {
        const { cluster, run } = await idle();
        Object.assign(cluster, change);
        expect((await run(30_000)).view).to.be.greaterThan(0);
      });
  });

  it("opens the replica if the Lease names the node, and applies the replica set", async () => {
    const world = new World();
    world.copy = { kind: "closed", hasData: false };
    await world.maintainReplica();
    world.copy = replicaState("leads");
    world.api = apiObjects({ lease: lease({ replicas: [ME.name] }) });
    await world.maintainReplica();
    expect(world.actions).to.deep.equal(["open", "replicas 1"]);
  });

  const tokenKeys: readonly {
    readonly name: string;
    readonly controller: World["controller"];
    readonly generation: number | undefined;
  }[] = [
    { name: "the key from the API", controller: RUNS, generation: keys().current.generation },
    { name: "another key", controller: { ...RUNS, tokenKeyDigest: "another" }, generation: undefined },
    { name: "no key yet", controller: { ...RUNS, tokenKeyDigest: undefined }, generation: undefined },
    { name: "no running slurmctld", controller: { unit: "inactive" }, generation: undefined },
  ];
  for (const { name, controller, generation } of tokenKeys)
    it(`reports the generation of slurmctld's token key: ${name}`, async () => {
      const world = new World();
      world.controller = controller;
      await world.reconcile();
      world.now += 20_000;
      await world.reconcile();
      const report = world.role.report()?.controller;
      expect(report).to.include({ running: controller.fencer !== undefined });
      expect(report?.tokenKeyGeneration).to.equal(generation);
    });

  it("withdraws the replicated sequence while replication has stopped, and reports the cause", async () => {
    const world = new World();
    const acknowledged = { epoch: 3, sequence: 41 };
    world.observed = { ...BARE, units: RUNNING };
    world.controller = RUNS;
    world.copy = replicaState("leads", { acknowledged });
    await world.reconcile();
    expect(world.role.report()?.controller).to.include({ running: true, replicatedSequence: 41 });

    world.copy = replicaState("leads", { acknowledged, isStalled: true, trouble: "the disk is full" });
    world.now += 5000;
    await world.reconcile();
    expect(world.role.report()?.controller)
      .to.include({ running: true })
      .and.not.have.property("replicatedSequence");
    expect(world.role.report()?.slurmd?.message).to.include("the disk is full");
  });

  it("reports the replica of a node that runs no controller", async () => {
    const world = new World();
    world.api = apiObjects({ lease: lease({ holder: OTHER.name }) });
    world.copy = replicaState("follows");
    await world.reconcile();
    expect(world.role.report()?.controller).to.deep.equal({
      epoch: 2,
      running: false,
      replica: { epoch: 2, sequence: 41 },
      members: [ME.name, OTHER.name, THIRD.name],
    });
  });
});
