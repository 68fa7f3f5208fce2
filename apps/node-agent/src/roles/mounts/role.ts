import { createHash } from "node:crypto";
import { mkdir, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import {
  CLUSTER_CONFIGURATION_NAME,
  ClusterConfiguration,
  isMountPassword,
  Mounts,
  MOUNTS_DIRECTORY,
  MOUNTS_SECRET,
  MountStatus,
  plainLine,
  renderMountFile,
  type ClusterConfigurationObject,
  type Mount,
} from "@cluster-os/api";
import { directoryChanged, systemUnits, type Units } from "@cluster-os/host";
import { resourceOfDefinition, RESOURCES, type Secret } from "@cluster-os/kube";
import { Notifier } from "@cluster-os/reconcile";
import type { LoopSpec } from "@cluster-os/reconcile/drivers";
import { describeError, type Instant } from "@cluster-os/std";
import { readFileIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import { z } from "zod";
import type { NodeRole, OpenRole, RoleCondition, RoleContext, RoleStatus, Watched } from "../role.ts";

const CONFIGURATIONS = resourceOfDefinition<ClusterConfigurationObject>(ClusterConfiguration);
const Spec = z.object({ mounts: Mounts });
const STATES = "/run/cluster-os-mounts";
/** The longest that slurmd waits for the first attempt to mount the shares. */
const FIRST_ATTEMPT_MS = 40_000;

type Context = Pick<RoleContext, "watch" | "clock">;
type Source = Watched<ClusterConfigurationObject | undefined>;

export const openMountsRole: OpenRole = (context) => Promise.resolve(new MountsRole(context, systemUnits));

/** Passes `spec.mounts` to libexec/nas-mount, and reports its results. It never touches a share. */
export class MountsRole implements NodeRole {
  readonly name = "mounts";
  readonly #context: Context;
  readonly #units: Pick<Units, "ensureStarted">;
  readonly #declared: string;
  readonly #states: string;
  readonly #secretChanged = new Notifier();
  #secret: Watched<Secret | undefined> | undefined;
  #status: RoleStatus | undefined;
  #holdsJobsUntil: Instant | undefined;
  #isReadyForJobs = true;

  constructor(context: Context, units: Pick<Units, "ensureStarted">, root = "/") {
    this.#context = context;
    this.#units = units;
    this.#declared = join(root, MOUNTS_DIRECTORY);
    this.#states = join(root, STATES);
  }

  loops(): readonly LoopSpec[] {
    const source = this.#context.watch(CONFIGURATIONS, CLUSTER_CONFIGURATION_NAME);
    const stateChanged = directoryChanged(this.#states, (name) => name.endsWith(".state"));
    return [
      {
        name: "mounts",
        triggers: [source.changed, this.#secretChanged.trigger, stateChanged],
        round: (signal) => this.#reconcile(source, signal),
      },
    ];
  }

  status(): RoleStatus | undefined {
    return this.#status;
  }

  conditions(): readonly RoleCondition[] {
    return [];
  }

  isReadyForJobs(): boolean {
    return this.#isReadyForJobs;
  }

  stop(): Promise<void> {
    return Promise.resolve();
  }

  /** A missing ClusterConfiguration changes nothing, because the leader creates it again. */
  async #reconcile({ value }: Source, signal: AbortSignal): Promise<number | undefined> {
    this.#holdsJobsUntil ??= this.#context.clock.now() + FIRST_ATTEMPT_MS;
    const mayHoldJobs = this.#context.clock.now() < this.#holdsJobsUntil;
    this.#isReadyForJobs ||= !mayHoldJobs;
    if (!value) return undefined;
    const { mounts = [] } = Spec.parse(value.spec ?? {});
    for (const name of await readdir(this.#declared).catch(() => []))
      if (!mounts.some((mount) => mount.name === name)) await rm(join(this.#declared, name), { force: true });
    const observedGeneration = value.metadata.generation ?? 0;
    const states: MountStatus[] = [];
    for (const mount of mounts) {
      const state = await this.#apply(mount, signal).catch(failure);
      states.push({ name: mount.name, ...state, observedGeneration });
    }
    this.#status = states.length > 0 ? { mounts: states } : {};
    this.#isReadyForJobs = !mayHoldJobs || states.every(({ state }) => state !== "Pending");
    return this.#isReadyForJobs ? undefined : Math.max(1, this.#holdsJobsUntil - this.#context.clock.now());
  }

  async #apply(mount: Mount, signal: AbortSignal): Promise<State> {
    const secret = mount.username === undefined ? undefined : this.#watchSecret();
    if (secret?.hasSynced === false) return { state: "Pending" };
    const password = Buffer.from(secret?.value?.data?.[mount.name] ?? "", "base64")
      .toString()
      .replace(/\r?\n$/, "");
    const text = renderMountFile(mount, isMountPassword(password) ? password : undefined);
    const revision = createHash("sha256").update(text).digest("hex");
    await mkdir(this.#declared, { recursive: true, mode: 0o700 });
    const file = join(this.#declared, mount.name);
    await writeFileIfChanged(file, `revision=${revision}\n${text}`, { mode: 0o600 });
    await this.#units.ensureStarted(`cluster-os-mount@${mount.name}.service`, { signal, wait: false });
    const report = await readFileIfExists(join(this.#states, `${mount.name}.state`));
    const [reported, word, message = ""] = report?.toString().split("\n") ?? [];
    if (reported !== revision) return { state: "Pending" };
    const state = MountStatus.shape.state.parse(word);
    return state === "Mounted" ? { state } : { state, message: plainLine(message) };
  }

  /** Only a cluster that has a password pays for the watch. */
  #watchSecret(): Watched<Secret | undefined> {
    if (this.#secret) return this.#secret;
    this.#secret = this.#context.watch(RESOURCES.secret, MOUNTS_SECRET.name);
    this.#secret.changed(this.#secretChanged.notify);
    return this.#secret;
  }
}

type State = Pick<MountStatus, "state" | "message">;

function failure(error: unknown): State {
  return { state: "Failed", message: plainLine(describeError(error)) };
}
