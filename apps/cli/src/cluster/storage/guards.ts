/** Checks that taking a node out harms neither the availability of the shared file system nor its data. */
import {
  mayLeave,
  mayStop,
  mayStopDrained,
  type SharedFilesystemObject,
  type StorageDecision,
} from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import type { Context } from "../context.ts";
import type { Host } from "../hosts.ts";
import { findServer } from "../kubectl.ts";
import { findSite, observe } from "../site.ts";
import { waitForApi } from "../wait-for-api.ts";
import { hasStorage, readFilesystem, readReport } from "./read.ts";

const STOP_TIMEOUT_MS = 1_800_000;
/** Long enough for Ceph to elect a leader and report again. */
const LEAVE_TIMEOUT_MS = 90_000;

/** Decides for `drain` whether a node may be powered off. It asks for confirmation at most once. */
export class StopGuard {
  readonly #node: string;
  readonly #context: Context;
  #isConfirmed: boolean;

  constructor(node: string, isConfirmed: boolean, context: Context) {
    this.#node = node;
    this.#isConfirmed = isConfirmed;
    this.#context = context;
  }

  /** Call it before anything is changed, so that declining leaves nothing to undo. */
  async confirmOutage(): Promise<void> {
    const filesystem = await waitForApi(this.#context, () => this.#readOnServer());
    const { verdict, reason } = this.#decide(mayStop, filesystem);
    if (verdict === "confirm") await this.#confirm(reason, "was not drained");
  }

  async waitUntilSafe(onWait: (what: string) => void): Promise<void> {
    const { program } = this.#context;
    // The API may be briefly unavailable after a server was demoted.
    const check = (): Promise<StorageDecision> =>
      this.#readAfterDemotion().then(
        (filesystem) => this.#decide(mayStopDrained, filesystem),
        (error: unknown) => {
          if (!(error instanceof CommandError)) throw error;
          return { verdict: "wait", reason: error.message.split("\n", 1).join("") };
        },
      );
    const { verdict, reason } = await settle(check, { timeoutMs: STOP_TIMEOUT_MS, onWait }, this.#context);
    if (verdict === "yes") return;
    if (verdict === "confirm") return this.#confirm(reason, "is cordoned, but still needed");
    throw new CommandError(`${this.#node} is cordoned, but must not be powered off yet: ${reason}`, {
      log: `${program} kubectl describe sharedfilesystem`,
      hint: `run the command again to wait longer, or cancel with ${program} uncordon ${this.#node}`,
    });
  }

  async #readOnServer(): Promise<SharedFilesystemObject | undefined> {
    const { hosts } = await findSite(this.#context);
    return readFilesystem(await findServer(hosts, this.#context), "server");
  }

  /** A server on which `drain` runs may have demoted itself. It then has only the kubelet's credentials. */
  async #readAfterDemotion(): Promise<SharedFilesystemObject | undefined> {
    const site = await findSite(this.#context);
    if (site.kind === "lab") return this.#readOnServer();
    const [observation] = await observe(site.hosts);
    return readFilesystem(site.hosts[0], observation?.status?.role);
  }

  #decide(check: typeof mayStop, filesystem: SharedFilesystemObject | undefined): StorageDecision {
    return check(filesystem, this.#node, this.#context.clock.wallTime());
  }

  async #confirm(reason: string, outcome: string): Promise<void> {
    const { confirm, program } = this.#context;
    this.#isConfirmed ||= (await confirm?.(`Warning: ${reason}.\nDrain ${this.#node} anyway?`)) === true;
    if (this.#isConfirmed) return;
    throw new CommandError(`${this.#node} ${outcome}: ${reason}`, {
      hint: `add a node first, or accept the outage: ${program} drain ${this.#node} --yes`,
    });
  }
}

/** Throws unless the node can leave without a loss of shared files. */
export async function requireOtherReplicas(host: Host, context: Context): Promise<void> {
  if (!(await hasStorage(host))) return;
  const report = await readReport(host);
  if (report !== undefined && report.osd === undefined && report.monitor === undefined && !report.fsid)
    return;
  const { program, clock, stderr } = context;
  const status = (await observe([host]))[0]?.status;
  // Without a running cluster to leave, bootstrap gives the better explanation.
  if (status?.clusterId === undefined) return;
  const check = async (): Promise<StorageDecision> => {
    const filesystem = await waitForApi(context, () => readFilesystem(host, status.role)).catch(
      (cause: unknown) => {
        if (!(cause instanceof CommandError)) throw cause;
        throw new CommandError(`${status.name} may hold the last copy of shared files; ${cause.message}`, {
          hint: `run it as root while the Kubernetes API is up; see ${program} doctor`,
          cause,
        });
      },
    );
    // The operator creates the object again within seconds.
    if (filesystem === undefined && report?.fsid !== undefined)
      return { verdict: "wait", reason: "the node has Ceph data, but there is no SharedFilesystem" };
    return mayLeave(filesystem, status.name, clock.wallTime());
  };
  const onWait = (what: string): void => stderr.write(`${what}\n`);
  const { verdict, reason } = await settle(check, { timeoutMs: LEAVE_TIMEOUT_MS, onWait }, context);
  if (verdict === "yes") return;
  throw new CommandError(`${status.name} cannot leave: ${reason}`, {
    hint: `${program} kubectl describe sharedfilesystem`,
  });
}

/** Polls until the result is no longer `wait`, or the time is up. */
async function settle(
  check: () => Promise<StorageDecision>,
  { timeoutMs, onWait }: { readonly timeoutMs: number; readonly onWait: (what: string) => void },
  { clock, pollMs }: Context,
): Promise<StorageDecision> {
  const deadline = clock.now() + timeoutMs;
  let reported: string | undefined;
  for (;;) {
    const result = await check();
    if (result.verdict !== "wait" || clock.now() > deadline) return result;
    if (result.reason !== reported) onWait(`waiting for shared storage: ${(reported = result.reason)}`);
    await delay(4 * pollMs);
  }
}
