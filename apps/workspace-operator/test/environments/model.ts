import {
  SOFTWARE_ENVIRONMENT_API_VERSION,
  EnvironmentsDesired,
  SoftwareEnvironmentStatus,
  type Architecture,
  type EnvironmentBuildReport,
  type SoftwareEnvironmentObject,
} from "@cluster-os/api";
import { Timeouts } from "@cluster-os/std";
import {
  desiredFor,
  planArchitectures,
  type ArchitecturePlan,
} from "../../src/environments/architectures.ts";
import { statusEvents } from "../../src/environments/events.ts";
import type { EnvironmentNode } from "../../src/environments/nodes.ts";
import type { Observed } from "../../src/environments/observed.ts";
import { NO_RECORDS, Records } from "../../src/environments/records.ts";
import { settingsOf, sourceOf } from "../../src/environments/source.ts";
import { statusOf } from "../../src/environments/status.ts";
import { NO_JOBS } from "../../src/environments/usage.ts";

export const [V1, V2] = ["1".repeat(16), "2".repeat(16)];
export const FILE = "dependencies: [python=3.12, numpy]\n";
export const imageOf = (id: string) => ({
  id,
  digest: `sha256:${id.repeat(4)}`,
  sizeBytes: 2 ** 27,
  hasKernel: true,
});

function nodeOf(name: string, architecture: Architecture): EnvironmentNode {
  const state = { isReady: true, since: 0, isCordoned: false, hasStorage: true, memoryBytes: 0 };
  return { name, architecture, acceptsId: true, ...state, report: { images: [] } };
}

/** Runs the controller's decisions for two nodes, a and b. The test supplies the nodes' reports and the time. */
export class Model {
  now = Date.parse("2026-06-01T00:00:00Z");
  configuration: object = { environments: { keepUnusedFor: "1h" } };
  usage: Partial<Pick<Observed, "jobs" | "pods" | "bindings">> = {};
  readonly stored = new Map<Architecture, Records>();
  plans: readonly ArchitecturePlan[] = [];
  readonly events: string[] = [];
  readonly objects = new Map<string, SoftwareEnvironmentObject>();
  #nodes = ["a", "b"].map((name) => nodeOf(name, "amd64"));

  get records(): Records {
    return this.stored.get("amd64") ?? NO_RECORDS;
  }

  set records(records: Records) {
    this.stored.set("amd64", records);
  }

  get desired(): EnvironmentsDesired {
    return this.desiredFor("amd64");
  }

  desiredFor(architecture: Architecture): EnvironmentsDesired {
    const plan = this.plans.find(({ observed }) => observed.architecture === architecture);
    if (!plan) throw new Error(`there is no desired state for ${architecture}`);
    return EnvironmentsDesired.parse(desiredFor(plan, this.plans));
  }

  join(name: string, architecture: Architecture): void {
    this.#nodes.push(nodeOf(name, architecture));
    this.step();
  }

  leave(...names: string[]): void {
    this.#nodes = this.#nodes.filter(({ name }) => !names.includes(name));
    this.step();
  }

  get status(): SoftwareEnvironmentStatus {
    return this.objects.get("science")?.status ?? {};
  }

  get images(): string[] {
    return this.desired.images.map(({ id }) => id);
  }

  get builders(): string[] {
    return this.desired.builds.map(({ node }) => node);
  }

  step(seconds = 1): void {
    this.now += seconds * 1000;
    const settings = settingsOf(this.configuration);
    const objects = [...this.objects.values()];
    this.plans = planArchitectures(this.stored, {
      jobs: NO_JOBS,
      pods: [],
      bindings: [],
      ...this.usage,
      objects,
      sourceOf: (object, architecture) => sourceOf(object, settings, architecture),
      settings,
      nodes: this.#nodes,
      now: this.now,
      timeouts: Timeouts.DEFAULT,
    });
    for (const { records, observed } of this.plans)
      this.stored.set(observed.architecture, Records.parse(JSON.parse(JSON.stringify(records))));
    for (const object of objects) {
      const status = SoftwareEnvironmentStatus.parse(statusOf(object.metadata.name, this.plans));
      this.events.push(...statusEvents(object.status ?? {}, status).map(({ reason }) => reason));
      this.objects.set(object.metadata.name, { ...object, status });
    }
  }

  waitHours(hours: number): void {
    for (let hour = 0; hour < hours; hour++) this.step(3600);
  }

  apply(spec: SoftwareEnvironmentObject["spec"], name = "science", more: object = {}): void {
    const known = this.objects.get(name);
    const metadata = { name, uid: name, generation: (known?.metadata.generation ?? 0) + 1, ...more };
    this.objects.set(name, {
      ...known,
      apiVersion: SOFTWARE_ENVIRONMENT_API_VERSION,
      kind: "SoftwareEnvironment",
      metadata,
      spec,
    });
    this.step();
  }

  delete(): void {
    this.apply({ file: FILE }, "science", { deletionTimestamp: new Date(this.now).toISOString() });
  }

  change(name: string, change: Partial<EnvironmentNode>): void {
    this.#nodes = this.#nodes.map((node) => (node.name === name ? { ...node, ...change } : node));
    this.step();
  }

  reportBuild(report: Omit<EnvironmentBuildReport, "id">, architecture: Architecture = "amd64"): void {
    const [build] = this.desiredFor(architecture).builds;
    if (!build) throw new Error("no build is assigned");
    const known = this.#nodes.find(({ name }) => name === build.node)?.report;
    this.change(build.node, { report: { images: [], ...known, build: { id: build.id, ...report } } });
  }

  /** The nodes apply the desired state, one after the other. */
  sync(...names: string[]): void {
    for (const name of names) {
      const desired = this.desiredFor(this.#nodes.find((one) => one.name === name)?.architecture ?? "amd64");
      const images = desired.images.map(({ id }) => ({ id, state: "Mounted" as const }));
      const defaults = Object.fromEntries(desired.environments.map((one) => [one.name, one.default ?? ""]));
      this.change(name, { report: { images, defaults } });
    }
  }

  release(id: string, name = "science"): void {
    this.apply({ file: FILE, revision: Number(id[0]) }, name);
    this.reportBuild({ state: "Succeeded", image: imageOf(id) });
    this.sync("a", "b", "a", "b");
  }
}
