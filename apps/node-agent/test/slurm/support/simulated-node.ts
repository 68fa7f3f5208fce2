import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { Credentials } from "@cluster-os/replication/drivers";
import { bootTimeMs, type FencerStatus } from "@cluster-os/fencer";
import { repeat } from "@cluster-os/reconcile/drivers";
import { parseConfigRecord, type ConfigRecord } from "@cluster-os/slurm";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { systemClock, systemRng } from "@cluster-os/std/drivers";
import { SLURM_PATHS } from "../../../src/roles/slurm/drivers/files.ts";
import { ReplicatedState } from "../../../src/roles/slurm/drivers/state.ts";
import type { ConfigFiles } from "../../../src/roles/slurm/configuration.ts";
import { tokenKeyDigest } from "../../../src/roles/slurm/controller.ts";
import type { ControllerDriverAction } from "../../../src/roles/slurm/controller-role.ts";
import type { SlurmKube } from "../../../src/roles/slurm/objects.ts";
import type { SlurmObserved } from "../../../src/roles/slurm/plan.ts";
import { SlurmRole, type SlurmDriver } from "../../../src/roles/slurm/role.ts";
import { NEVER } from "../../triggers.ts";
import { fencer, RUNNING } from "../fixtures.ts";
import { Slurmctld } from "./slurmctld.ts";

const RECORD = basename(SLURM_PATHS.configRecord);

/** Shorter than in production, because each test of a node failure waits for it. */
const HOLD_MS = 1000;
/** Written only by a slurmctld that exits cleanly. */
export const LAST_JOB = 999;

export interface SimulatedNodeOptions {
  readonly name: string;
  readonly address: string;
  readonly directory: string;
  readonly port: number;
  readonly credentials: Credentials;
  readonly meshAddressOf: (name: string) => string | undefined;
  readonly kubeOf: (name: string) => SlurmKube;
}

/** A node with a real disk, a replica that uses TLS, and a fake fencer and units. */
export class SimulatedNode implements SlurmDriver {
  readonly name: string;
  readonly directory: string;
  readonly store: string;
  readonly actions: string[] = [];
  slurmctld: Slurmctld | undefined;
  agent: Agent | undefined;
  /** slurmctld's latest deadline. */
  deadlineMs = 0;
  readonly #options: SimulatedNodeOptions;
  #fencer: FencerStatus | undefined;
  #config: ConfigFiles | undefined;
  #tokenKeyDigest: string | undefined;

  constructor(options: SimulatedNodeOptions) {
    this.#options = options;
    this.name = options.name;
    this.directory = join(options.directory, "state");
    this.store = join(options.directory, "store");
    mkdirSync(this.directory, { recursive: true });
  }

  /** Starts node-agent, which does not affect a running slurmctld. */
  startAgent(): void {
    this.agent = new Agent(this, this.#options);
  }

  /** Stops node-agent, as in a restart. */
  async stopAgent(): Promise<void> {
    await this.agent?.[Symbol.asyncDispose]();
    this.agent = undefined;
  }

  /** Simulates a power cut. */
  async powerOff(): Promise<void> {
    this.slurmctld = undefined;
    this.#fencer = undefined;
    await this.stopAgent();
  }

  async observe(): Promise<SlurmObserved> {
    const units = RUNNING;
    const limits = { MemoryMax: "infinity", AllowedCPUs: "" };
    return {
      keyFiles: {},
      jwks: {},
      hosts: "",
      units,
      limits,
      cpuCount: 4,
    };
  }
  async execute(): Promise<void> {}
  async pauseMessages() {
    return new AsyncDisposableStack();
  }
  async observeController() {
    const unit = this.#fencer ? ("active" as const) : ("inactive" as const);
    return {
      unit,
      fencer: this.#fencer,
      configHash: this.#config?.hash,
      configRecord: this.#record(),
      tokenKeyDigest: this.#tokenKeyDigest,
    };
  }
  observeFencing() {
    return this.observeController();
  }
  async applyControllerAction(action: ControllerDriverAction) {
    this.actions.push(action.kind);
    if (action.kind === "apply-config" && action.config.files["slurm.conf"]?.includes("nonsense")) {
      const refused = { hash: action.config.hash, message: "no such plugin" };
      this.#writeRecord({ ...this.#record(), refused });
      return refused.message;
    }
    if (action.kind === "apply-config" || action.kind === "restore-config") this.#config = action.config;
    if (action.kind === "note-config") this.#writeRecord({ ran: this.#config, refused: action.refused });
    if (action.kind === "use-token-key") this.#tokenKeyDigest = tokenKeyDigest(action.key);
    if (action.kind === "start-controller") this.#fencer = fencer({ state: "waiting", pid: 0, epoch: 0 });
    if (action.kind === "stop-controller") {
      this.slurmctld?.submit(LAST_JOB);
      this.slurmctld = undefined;
      this.#fencer = undefined;
    }
    return undefined;
  }
  async extend(epoch: number, deadlineMs: number) {
    this.slurmctld ??= new Slurmctld(this.directory);
    this.deadlineMs = Math.max(this.deadlineMs, deadlineMs);
    this.#fencer = fencer({ epoch });
    return this.#fencer;
  }
  async staysUp() {
    return true;
  }
  bootTimeMs() {
    return bootTimeMs();
  }
  #record(): ConfigRecord {
    const path = join(this.directory, RECORD);
    return parseConfigRecord(existsSync(path) ? readFileSync(path, "utf8") : undefined);
  }
  #writeRecord(record: ConfigRecord): void {
    writeFileSync(join(this.directory, RECORD), JSON.stringify(record));
  }
  async view() {
    return "no-response" as const;
  }
  async manage() {
    return {
      jobs: { running: 0, pending: 0 },
      nodes: { total: 0, available: 0, down: 0, drained: 0 },
      drains: [],
    };
  }
}

/** The SLURM role with its own loops and triggers. */
export class Agent implements AsyncDisposable {
  readonly state: ReplicatedState;
  readonly role: SlurmRole;
  readonly #stopping = new AbortController();
  readonly #loop: Promise<unknown>;

  constructor(driver: SimulatedNode, options: SimulatedNodeOptions) {
    const { name, address, port, credentials, meshAddressOf, kubeOf } = options;
    const { directory, store } = driver;
    const owner = async () => ({ uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 });
    const shared = { logger: silentLogger, clock: systemClock };
    const context = { ...shared, credentials: () => credentials, meshAddressOf };
    this.state = new ReplicatedState({ ...context, directory, store, port, owner, holdMs: HOLD_MS });
    const self = async () => ({ name, address });
    const node = {
      self,
      selfChanged: NEVER,
      notReadyForJobs: () => [],
      readinessChanged: NEVER,
      timeouts: Timeouts.DEFAULT,
    };
    this.role = new SlurmRole({ ...shared, ...node, kube: kubeOf(name), driver, state: this.state });
    const loops = this.role
      .loops()
      .map((loop) => repeat({ ...loop, ...shared, rng: systemRng }, this.#stopping.signal));
    this.#loop = Promise.all(loops);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort();
    await this.#loop;
    await this.state[Symbol.asyncDispose]();
  }
}
