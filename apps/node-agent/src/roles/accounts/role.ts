import {
  hasDottedName,
  MAX_REPORTED_ACCOUNTS,
  parseSecretJson,
  SlurmUsers,
  StoredAccountList,
  USER_ACCOUNTS_KEY,
  USER_ACCOUNTS_SECRET,
  type AccountList,
  type AccountsNodeStatus,
  type ListedGroup,
  type SlurmClusterObject,
} from "@cluster-os/api";
import type { Secret } from "@cluster-os/kube";
import { distinct, type Trigger } from "@cluster-os/reconcile";
import { RESYNC_MS, type LoopSpec } from "@cluster-os/reconcile/drivers";
import { describeError, type Clock, type Logger } from "@cluster-os/std";
import { throttled } from "../../throttled.ts";
import { parsedOnce } from "../parsed.ts";
import type { NodeRole, RoleCondition, RoleStatus, Watched } from "../role.ts";
import { desiredAccounts, type DesiredAccount } from "./desired.ts";
import { planGroups, type GroupAction, type GroupProblem } from "./groups.ts";
import {
  planAccounts,
  rootKeysOf,
  type AccountAction,
  type AccountProblem,
  type ObservedAccounts,
} from "./plan.ts";
import { reportIds } from "./report.ts";
import type { SlurmMembership } from "./slurm-membership.ts";

/** What the role reads and changes on the node. */
export interface AccountsHost {
  /** Fires when the accounts, the SSH keys or the location of the homes may have changed. */
  readonly changed: Trigger;
  observe(): Promise<ObservedAccounts>;
  execute(action: AccountAction): Promise<void>;
  changeGroup(action: GroupAction): Promise<unknown>;
  writeRootKeys(keys: readonly string[]): Promise<void>;
  /** Creates the missing local homes. Resolves to false if that has to be repeated later. */
  createHomes(signal: AbortSignal): Promise<boolean>;
  /** Whether the last call of `createHomes` found a user's files in a local home. */
  hasLocalFiles(): Promise<boolean>;
  loadList(): Promise<AccountList | undefined>;
  saveList(list: AccountList): Promise<void>;
}

export interface AccountsRoleOptions {
  readonly secret: Watched<Secret | undefined>;
  readonly slurmCluster: Watched<SlurmClusterObject | undefined>;
  readonly membership: SlurmMembership;
  readonly host: AccountsHost;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The pause after a pass that left work undone. A pass changes files itself, so file events are limited to this rate too. */
const RETRY_MS = 10_000;
const HOMES_INTERVAL_MS = 300_000;
/** A user's first file must be noticed soon, because it protects the cluster from the automatic merge. */
const EMPTY_HOMES_INTERVAL_MS = 20_000;

const readList = parsedOnce(({ data }: Secret) =>
  parseSecretJson(StoredAccountList, data?.[USER_ACCOUNTS_KEY]),
);
const readSlurmUsers = parsedOnce(
  ({ spec }: SlurmClusterObject) =>
    SlurmUsers.safeParse((spec as { readonly users?: unknown } | undefined)?.users).data,
);

/** Applies the cluster's users to this node's accounts. */
export class AccountsRole implements NodeRole {
  readonly name = "accounts";
  readonly #options: AccountsRoleOptions;
  #status: AccountsNodeStatus | undefined;
  #lastHomes: { readonly at: number; readonly names: string } | undefined;
  #areHomesPending = false;

  constructor(options: AccountsRoleOptions) {
    this.#options = options;
  }

  loops(): readonly LoopSpec[] {
    const { secret, slurmCluster, membership, host } = this.#options;
    const specChanged = distinct(slurmCluster.changed, () => [
      slurmCluster.hasSynced,
      slurmCluster.isDenied,
      slurmCluster.value?.metadata.uid,
      slurmCluster.value?.spec,
    ]);
    const triggers = [secret.changed, specChanged, membership.changed, throttled(host.changed, RETRY_MS)];
    return [{ name: "accounts", triggers, round: (signal) => this.reconcile(signal) }];
  }

  status(): RoleStatus | undefined {
    return this.#status && { accounts: this.#status };
  }

  conditions(): readonly RoleCondition[] {
    return [];
  }

  isReadyForJobs(): boolean {
    return this.#status !== undefined;
  }

  stop(): Promise<void> {
    return Promise.resolve();
  }

  async reconcile(signal: AbortSignal): Promise<number | undefined> {
    const { secret, slurmCluster, membership, logger } = this.#options;
    if (![secret, slurmCluster].every(({ hasSynced, isDenied }) => hasSynced || isDenied)) return;
    const isOutsideSlurm = await membership.isOutside(slurmCluster.value, signal);
    if (isOutsideSlurm === undefined) return;
    const status = await this.#pass(isOutsideSlurm, signal).catch((error: unknown): AccountsNodeStatus => {
      signal.throwIfAborted();
      return {
        ...this.#status,
        message: `cannot update the accounts: ${describeError(error)}`.slice(0, 1024),
      };
    });
    const logged = new Set(messagesOf(this.#status));
    for (const message of messagesOf(status).filter((one) => !logged.has(one)))
      logger.warn("accounts are not in the desired state", { problem: message });
    this.#status = status;
    if (messagesOf(status).length > 0 || this.#areHomesPending) return RETRY_MS;
    return this.#lastHomes?.names ? Math.min(RESYNC_MS, Math.max(1000, this.#homesDueMs)) : undefined;
  }

  get #homesDueMs(): number {
    const intervalMs = this.#status?.hasLocalFiles === true ? HOMES_INTERVAL_MS : EMPTY_HOMES_INTERVAL_MS;
    return (this.#lastHomes?.at ?? -Infinity) + intervalMs - this.#options.clock.now();
  }

  async #pass(isOutsideSlurm: boolean, signal: AbortSignal): Promise<AccountsNodeStatus> {
    const { secret, slurmCluster, host } = this.#options;
    const list = readList(secret.value);
    const slurmUsers = readSlurmUsers(slurmCluster.value);
    if (secret.value && !list)
      throw new Error(
        `the Secret ${USER_ACCOUNTS_SECRET} is damaged or of a newer version; upgrade this node, or delete the Secret to have it written again`,
      );
    const savedList = list ? undefined : await host.loadList();
    const users = desiredAccounts({ list, savedList, slurmUsers, isOutsideSlurm });
    if (users === undefined) {
      [this.#lastHomes, this.#areHomesPending] = [undefined, false];
      return {};
    }
    const failures: string[] = [];
    // A full disk must not keep an account from being locked, so each step runs even if the others fail.
    const attempt = (what: string, step: Promise<void>): Promise<void> =>
      step.catch((error: unknown) => void failures.push(`cannot ${what}: ${describeError(error)}`));
    if (list) await attempt("save the list of accounts", host.saveList(list));
    await attempt("write the administrators' keys", host.writeRootKeys(rootKeysOf(users)));
    const groups = (list ?? savedList)?.groups ?? [];
    // Before the accounts, so that none is unlocked with its former groups. After them, new accounts join theirs.
    const before = await this.#applyGroups(groups, users, signal);
    const { observed } = before;
    const plan = planAccounts(observed, users);
    const problems = [...plan.problems, ...(await this.#apply(plan.actions, signal))];
    const after = plan.actions.length > 0 ? await this.#applyGroups(groups, users, signal) : before;
    const groupProblems = after.problems.slice(0, MAX_REPORTED_ACCOUNTS);
    await attempt("create home directories", this.#createHomes(users, problems, signal));
    signal.throwIfAborted();
    return {
      ...(list && { observedRevision: list.revision }),
      ...(list?.accounts.some(hasDottedName) && { hasDottedNames: true }),
      ...(problems.length > 0 && { problems: problems.slice(0, MAX_REPORTED_ACCOUNTS) }),
      ...(groups.length + groupProblems.length > 0 && { groups: { problems: groupProblems } }),
      ...reportIds(observed, users, groups),
      ...((await host.hasLocalFiles()) && { hasLocalFiles: true }),
      ...(failures.length > 0 && { message: failures.join("; ").slice(0, 1024) }),
    };
  }

  /** A failed action skips the remaining actions for the same user only. */
  async #apply(actions: readonly AccountAction[], signal: AbortSignal): Promise<readonly AccountProblem[]> {
    const { host, logger } = this.#options;
    const problems: AccountProblem[] = [];
    for (const action of actions) {
      const { kind, name } = action;
      signal.throwIfAborted();
      if (problems.some(({ user }) => user === name)) continue;
      try {
        await host.execute(action);
        logger.info("changed an account", { action: kind, user: name });
      } catch (error) {
        const message = `user ${name}: ${kind} failed: ${describeError(error)}`;
        problems.push({ user: name.slice(0, 31), message: message.slice(0, 512) });
      }
    }
    return problems;
  }

  /** Returns the state after the changes. A failed action skips the remaining actions for the same group only. */
  async #applyGroups(
    groups: readonly ListedGroup[],
    users: readonly DesiredAccount[],
    signal: AbortSignal,
  ): Promise<{ readonly observed: ObservedAccounts; readonly problems: readonly GroupProblem[] }> {
    const { host, logger } = this.#options;
    const observed = await host.observe();
    const { actions, problems } = planGroups(observed, groups, users);
    const failures: GroupProblem[] = [];
    for (const action of actions) {
      const { kind, name } = action;
      signal.throwIfAborted();
      if (failures.some(({ group }) => group === name)) continue;
      try {
        await host.changeGroup(action);
        logger.info("changed a group", { action: kind, group: name });
      } catch (error) {
        const message = `group ${name}: ${kind} failed: ${describeError(error)}`;
        failures.push({ group: name, message: message.slice(0, 512) });
      }
    }
    return {
      observed: actions.length > 0 ? await host.observe() : observed,
      problems: [...problems, ...failures],
    };
  }

  async #createHomes(
    users: readonly DesiredAccount[],
    problems: readonly AccountProblem[],
    signal: AbortSignal,
  ): Promise<void> {
    const { host, clock } = this.#options;
    const names = users
      .filter(({ name, disabled }) => disabled !== true && !problems.some(({ user }) => user === name))
      .map(({ name }) => name)
      .join();
    if (this.#lastHomes?.names === names && this.#homesDueMs > 0) return;
    this.#areHomesPending = names !== "" && !(await host.createHomes(signal));
    this.#lastHomes = this.#areHomesPending ? undefined : { at: clock.now(), names };
  }
}

function messagesOf({ problems = [], groups, message }: AccountsNodeStatus = {}): readonly string[] {
  const all = [...problems, ...(groups?.problems ?? [])];
  return [...all.map((problem) => problem.message), ...(message === undefined ? [] : [message])];
}
