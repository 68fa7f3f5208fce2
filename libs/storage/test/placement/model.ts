/** A small model of nodes and Ceph around the real placement. Each step is five seconds, and checks the invariants. */
import {
  SHARED_FILESYSTEM_DEFAULTS,
  StorageNodeSpec,
  type SharedFilesystemSpec,
  type SharedFilesystemStatus,
  type StorageClusterReport,
  type StorageRecovery,
} from "@cluster-os/api";
import { seededRng } from "@cluster-os/std";
import { expect } from "chai";
import {
  mayReplaceDesired,
  NO_TIMERS,
  nodeSpecsOf,
  PlacementState,
  planPlacement,
  type PlacementEvent,
  type StorageNode,
} from "../../src/placement/index.ts";
import { planFilesystemStatus } from "../../src/status/index.ts";

export const GIB = 2 ** 30;
const STEP_MS = 5000;
const COPY_MS = 30_000;

export interface Host {
  /** What the API shows. It changes only while the node and the API are up. */
  node: StorageNode;
  isOn: boolean;
  isListed: boolean;
  hasPackage: boolean;
  isOsdBroken: boolean;
  isMonitorBroken: boolean;
  availableBytes: number;
  desired?: StorageNodeSpec | undefined;
  fsid?: string | undefined;
  monitorKey?: string | undefined;
}

interface Ceph {
  readonly fsid: string;
  readonly monitors: Set<string>;
  readonly osds: Map<string, { readonly uuid: string; outSince?: number | undefined }>;
  readonly clients: Map<string, string>;
}

export class Model {
  now = 0;
  spec: SharedFilesystemSpec = SHARED_FILESYSTEM_DEFAULTS;
  skipsWait = false;
  isApiUp = true;
  state: PlacementState | undefined;
  status: SharedFilesystemStatus | undefined;
  ceph: Ceph | undefined;
  creations = 0;
  usedBytes = 1.5 * GIB;
  readonly events: PlacementEvent[] = [];
  readonly hosts = new Map<string, Host>();
  readonly revoked = new Set<string>();
  readonly deleted = new Set<string>();
  #timers = NO_TIMERS;
  #secrets: readonly StorageNodeSpec[] = [];
  #queried: readonly string[] = [];
  readonly #rng = seededRng(1);

  constructor(names = "") {
    for (const name of names) this.add(name);
  }

  add(name: string, node: Partial<StorageNode> = {}, host: Partial<Host> = {}): this {
    this.hosts.set(name, {
      node: {
        name,
        address: `10.86.0.${this.hosts.size + 1}`,
        membership: "member",
        isUp: true,
        hasEverReported: true,
        isServer: false,
        memoryBytes: 16 * GIB,
        isSelected: true,
        storage: undefined,
        ...node,
      },
      isOn: true,
      isListed: true,
      hasPackage: true,
      isOsdBroken: false,
      isMonitorBroken: false,
      availableBytes: 100 * GIB,
      ...host,
    });
    return this;
  }

  at(name: string): Host {
    return this.hosts.get(name)!;
  }

  change(name: string, node: Partial<StorageNode>): this {
    this.at(name).node = { ...this.at(name).node, ...node };
    return this;
  }

  power(names: string, isOn: boolean): this {
    for (const name of names) this.at(name).isOn = isOn;
    return this;
  }

  remove(name: string, how: "revoked" | "deleted"): this {
    this[how].add(name);
    this.at(name).isListed = false;
    return this;
  }

  restartOperator(): this {
    this.#timers = NO_TIMERS;
    this.#queried = [];
    this.deleted.clear();
    return this;
  }

  /** Takes an etcd snapshot. The result restores it. */
  snapshot(): () => Model {
    const { state, status } = this;
    const secrets = this.#secrets;
    const nodes = new Map([...this.hosts].map(([name, { node }]) => [name, node]));
    return () => {
      [this.state, this.status, this.#secrets] = [state, status, secrets];
      for (const [name, host] of this.hosts)
        host.node = nodes.get(name) ?? { ...host.node, storage: undefined, hasEverReported: false };
      // The operator gets to see the restored statuses before any node has reported.
      this.restartOperator().#operate();
      return this;
    };
  }

  get storing(): string {
    return [...(this.ceph?.osds.keys() ?? [])].sort().join("");
  }

  get monitors(): string {
    return [...(this.ceph?.monitors ?? [])].sort().join("");
  }

  get reasons(): string[] {
    return this.events.map(({ reason }) => reason);
  }

  condition(type: string) {
    return this.status?.conditions?.find((condition) => condition.type === type);
  }

  entry(name: string) {
    return this.status?.nodes?.find((node) => node.name === name);
  }

  run(seconds: number): this {
    for (const end = this.now + seconds * 1000; this.now < end;) {
      this.now += STEP_MS;
      if (this.isApiUp) this.#deliver();
      this.#found();
      const leader = this.#quorum()[0];
      if (leader !== undefined) this.#lead(this.at(leader).desired);
      if (!this.isApiUp) continue;
      for (const host of this.hosts.values()) this.#report(host);
      this.#operate();
    }
    return this;
  }

  #deliver(): void {
    for (const spec of this.#secrets) {
      const host = this.at(spec.node.name);
      if (host.isOn && mayReplaceDesired(host.desired, spec, host.fsid)) host.desired = spec;
    }
  }

  #found(): void {
    for (const [name, host] of this.hosts) {
      const { desired } = host;
      if (!host.isOn || !desired) continue;
      if (desired.founder === name && host.fsid === undefined) {
        this.creations += 1;
        this.ceph = { fsid: desired.fsid, monitors: new Set([name]), osds: new Map(), clients: new Map() };
      }
      if (desired.osd ?? desired.monitorKey) host.fsid ??= desired.fsid;
      if (host.fsid === desired.fsid) host.monitorKey = desired.monitorKey ?? host.monitorKey;
    }
  }

  #runsCeph(name: string): boolean {
    const { isOn, desired, fsid } = this.at(name);
    return isOn && !desired?.disabled && fsid === this.ceph?.fsid;
  }

  #isOsdUp(name: string): boolean {
    return this.#runsCeph(name) && !this.at(name).isOsdBroken;
  }

  #quorum(): string[] {
    const monitors = [...(this.ceph?.monitors ?? [])];
    const up = monitors.filter((name) => this.#runsCeph(name) && !this.at(name).isMonitorBroken);
    return up.length * 2 > monitors.length ? up : [];
  }

  #isSafeToDestroy(name: string): boolean {
    const { osds } = this.ceph!;
    const successors = [...osds].filter(
      ([other, { outSince }]) => outSince === undefined && this.#isOsdUp(other),
    );
    return successors.length > 0 && this.now - (osds.get(name)?.outSince ?? Infinity) >= COPY_MS;
  }

  #lead(desired: StorageNodeSpec | undefined): void {
    const { osds, clients, monitors } = this.ceph!;
    if (!desired?.members) return;
    for (const { name, clientKey, osd, state } of desired.members) {
      if (clientKey === undefined) clients.delete(name);
      else clients.set(name, clientKey);
      if (state === "active" && osd && !osds.has(name)) osds.set(name, { uuid: osd.uuid });
      const existing = osds.get(name);
      if (!existing) continue;
      if (state !== "active" && this.#isSafeToDestroy(name)) osds.delete(name);
      existing.outSince = state === "active" ? undefined : (existing.outSince ?? this.now);
    }
    const wanted = desired.monitors.map(({ name }) => name);
    const joining = wanted.find(
      (name) => !monitors.has(name) && this.#runsCeph(name) && this.at(name).desired?.monitorKey,
    );
    const surplus = [...monitors].filter(
      (name) => !wanted.includes(name) && desired.members?.some((one) => one.name === name),
    );
    const quorum = this.#quorum();
    const absent = surplus.find((name) => !quorum.includes(name));
    if (absent !== undefined) monitors.delete(absent);
    else if (joining !== undefined) monitors.add(joining);
    else if (surplus[0] !== undefined && wanted.every((name) => quorum.includes(name)))
      monitors.delete(surplus[0]);
  }

  #clusterReport(desired: StorageNodeSpec | undefined): StorageClusterReport {
    const { osds, clients, monitors } = this.ceph!;
    const staying = [...osds].filter(([, { outSince }]) => outSince === undefined).map(([name]) => name);
    const replicas = Math.min(3, staying.length);
    const isClean = staying.length === osds.size && staying.every((name) => this.#isOsdUp(name));
    const isGone = (name: string): boolean =>
      !osds.has(name) && (!monitors.has(name) || desired!.monitors.some((monitor) => monitor.name === name));
    return {
      observedAt: new Date(this.now).toISOString(),
      created: osds.size > 0,
      available: staying.filter((name) => this.#isOsdUp(name)).length >= (replicas === 3 ? 2 : 1),
      health: "HEALTH_OK",
      messages: [],
      capacityBytes: 100 * GIB,
      usedBytes: this.usedBytes,
      replicas,
      redundant: isClean && replicas >= 2,
      nearFull: false,
      full: false,
      quorum: this.#quorum(),
      osds: [...osds].map(([node, { uuid, outSince }], id) => ({
        node,
        uuid,
        id,
        up: this.#isOsdUp(node),
        in: outSince === undefined,
        okToStop: isClean && replicas >= 2,
        safeToDestroy: this.#isSafeToDestroy(node),
      })),
      removed: (desired?.members ?? [])
        .filter(
          ({ name, state, clientKey }) =>
            state !== "active" && isGone(name) && clients.get(name) === clientKey,
        )
        .map(({ name }) => name),
    };
  }

  #report(host: Host): void {
    const { node, isOn, desired, fsid, availableBytes } = host;
    host.node = { ...node, isUp: isOn && node.membership !== "left" };
    if (!isOn || !host.hasPackage) return;
    const storage = {
      mount: { state: "Starting" as const },
      availableBytes,
      ...(fsid !== undefined && { fsid }),
      ...(desired && {
        desired: { fsid: desired.fsid, revision: desired.revision ?? 0, takeover: desired.takeover?.id },
      }),
      ...(this.ceph?.monitors.has(node.name) && { monitor: "InQuorum" as const }),
      ...(this.#quorum()[0] === node.name && desired && { cluster: this.#clusterReport(desired) }),
    };
    host.node = { ...host.node, hasEverReported: true, storage };
  }

  #recoveries(): Map<string, StorageRecovery> {
    const recoveries = new Map<string, StorageRecovery>();
    for (const name of this.#queried) {
      const { isOn, fsid, monitorKey, desired } = this.at(name);
      if (isOn && fsid && monitorKey && (!desired || desired.monitorKey))
        recoveries.set(name, { fsid, monitorKey, ...(desired && { desired }) });
    }
    return recoveries;
  }

  #operate(): void {
    const { spec, skipsWait, revoked, deleted, now } = this;
    const nodes = [...this.hosts.values()].filter(({ isListed }) => isListed).map(({ node }) => node);
    const common = { spec, nodes, wallTime: now };
    const input = {
      ...common,
      skipsWait,
      revoked,
      deleted,
      now,
      patience: 1,
      recoveries: this.#recoveries(),
    };
    const placement = planPlacement({ ...input, state: this.state, timers: this.#timers }, this.#rng);
    const { state, wait } = placement;
    if (state && state !== this.state) this.#check(state);
    [this.state, this.#timers, this.#queried] = [state, placement.timers, placement.recoverFrom ?? []];
    this.events.push(...(placement.events ?? []));
    if (state) this.#secrets = nodeSpecsOf(state, spec);
    this.status = planFilesystemStatus({
      ...common,
      state,
      wait,
      generation: 1,
      previous: this.status,
    }).status;
  }

  #check(state: PlacementState): void {
    expect(PlacementState.parse(state)).to.deep.equal(state);
    expect(new Set(state.monitors.map(({ name }) => name)).size)
      .to.equal(state.monitors.length)
      .and.be.at.most(3);
    if (this.state?.fsid === state.fsid) expect(state.revision).to.be.above(this.state.revision);
    for (const spec of nodeSpecsOf(state, this.spec)) {
      expect(StorageNodeSpec.parse(spec)).to.deep.equal(spec);
      const { fsid } = this.at(spec.node.name);
      if (fsid !== undefined && fsid !== state.fsid && state.founder === undefined)
        expect(spec, "a node with other data only mounts").not.to.have.any.keys("osd", "monitorKey");
    }
  }
}
