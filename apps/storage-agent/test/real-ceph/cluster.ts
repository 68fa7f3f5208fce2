/** Nodes around the real placement. A timer stands in for the API and node-agent. */
import { renameSync, rmSync, writeFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import {
  SHARED_FILESYSTEM_DEFAULTS,
  type SharedFilesystemStatus,
  type StorageCaches,
  type StorageClusterReport,
  type StorageRecovery,
} from "@cluster-os/api";
import { systemClock, systemRng, waitFor } from "@cluster-os/std/drivers";
import {
  mayReplaceDesired,
  NO_TIMERS,
  nodeSpecsOf,
  planFilesystemStatus,
  planPlacement,
  type Placement,
  type StorageNode,
} from "@cluster-os/storage";
import { recoverStorage } from "../../src/takeover/command.ts";
import { TestNode } from "./test-node.ts";

export class Cluster {
  readonly testNodes: TestNode[] = [];
  spec = SHARED_FILESYSTEM_DEFAULTS;
  caches: StorageCaches | undefined;
  isApiUp = true;
  acceptedTakeover: string | undefined;
  placement: Placement = { state: undefined, timers: NO_TIMERS };
  status: SharedFilesystemStatus | undefined;
  readonly #timer = setInterval(() => this.isApiUp && this.#operate(), 1000).unref();

  add(name: string): TestNode {
    const testNode = new TestNode(name, this.testNodes.length + 1);
    this.testNodes.push(testNode);
    testNode.start();
    return testNode;
  }

  get report(): StorageClusterReport | undefined {
    return this.#running.flatMap(({ report }) => report?.cluster ?? [])[0];
  }

  async until(what: string, check: () => unknown): Promise<void> {
    await waitFor(async () => Boolean(await check()), { what, timeoutMs: 600_000, everyMs: 1000 });
  }

  async settle(replicas: number, monitors: number): Promise<void> {
    await this.until(`${replicas} replicas, ${monitors} monitors and all mounts`, () => {
      const { report } = this;
      const areMounted = this.#running.every((testNode) => testNode.report?.mount.state === "Mounted");
      return (
        areMounted &&
        report?.replicas === replicas &&
        report.redundant === replicas > 1 &&
        report.quorum.length === monitors
      );
    });
  }

  async recover(testNode: TestNode, isConfirmed: boolean): Promise<string> {
    const lines: string[] = [];
    const alive = this.#running.map(({ name }) => name);
    await recoverStorage(testNode.node, { isConfirmed, alive, print: (line) => void lines.push(line) });
    return lines.join("\n");
  }

  async destroy(): Promise<void> {
    clearInterval(this.#timer);
    for (const testNode of this.testNodes) await testNode.kill();
    for (const { roots } of this.testNodes) rmSync(roots.state, { recursive: true, maxRetries: 3 });
  }

  get #running(): TestNode[] {
    return this.testNodes.filter(({ isOn }) => isOn);
  }

  #operate(): void {
    const { spec } = this;
    const recoveries = new Map<string, StorageRecovery>();
    for (const { name, desired } of this.#running)
      if (desired?.monitorKey && this.placement.recoverFrom?.includes(name))
        recoveries.set(name, { fsid: desired.fsid, monitorKey: desired.monitorKey, desired });
    const time = { now: systemClock.now(), wallTime: Date.now(), patience: 1 };
    const members = {
      nodes: this.testNodes.map(nodeOf),
      revoked: new Set<string>(),
      deleted: new Set<string>(),
    };
    const { acceptedTakeover } = this;
    this.placement = planPlacement(
      { ...this.placement, ...time, ...members, spec, skipsWait: false, recoveries, acceptedTakeover },
      systemRng,
    );
    const { state, wait } = this.placement;
    const { status, slot } = planFilesystemStatus({
      ...time,
      ...members,
      spec,
      state,
      wait,
      generation: 1,
      previous: this.status,
    });
    this.status = status;
    for (const planned of state ? nodeSpecsOf(state, spec, [], slot) : []) {
      const next = { ...planned, ...(this.caches && { caches: this.caches }) };
      const { isOn, desired, report, roots } = this.testNodes.find(({ name }) => name === next.node.name)!;
      if (!isOn || isDeepStrictEqual(desired, next) || !mayReplaceDesired(desired, next, report?.fsid))
        continue;
      writeFileSync(`${roots.state}/next.json`, JSON.stringify(next));
      renameSync(`${roots.state}/next.json`, `${roots.state}/desired.json`);
    }
  }
}

function nodeOf({ name, address, isOn, report, desired }: TestNode): StorageNode {
  const stored = desired && {
    fsid: desired.fsid,
    revision: desired.revision ?? 0,
    takeover: desired.takeover?.id,
  };
  const fixed = {
    membership: "member",
    hasEverReported: true,
    isServer: true,
    memoryBytes: 2 ** 34,
    isSelected: true,
  } as const;
  return { ...fixed, name, address, isUp: isOn, storage: report && { ...report, desired: stored } };
}
