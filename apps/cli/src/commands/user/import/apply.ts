/** The API requests of an import. A repeat completes an import that was interrupted at any of them. */
import {
  clusterUserObject,
  PASSWORD_LINKS_SECRET,
  readPasswordLinks,
  USER_PASSWORDS_SECRET,
  USER_SOURCES,
  userNameOf,
  type ClusterUserObject,
} from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import type { Context } from "../../../cluster/context.ts";
import type { GroupApi } from "../../group/api.ts";
import type { UserApi } from "../api.ts";
import { viewOf } from "../view.ts";
import type { ClusterState, Plan } from "./plan.ts";

const WAIT_MS = 120_000;
const WAIT_PER_USER_MS = 2000;

export async function readState(
  api: UserApi,
  groups: GroupApi | undefined,
  { clock }: Context,
): Promise<ClusterState> {
  // In this order, a link that is used meanwhile shows as a link or as a password.
  const links = readPasswordLinks(await api.readSecret(PASSWORD_LINKS_SECRET), clock.wallTime());
  const withPassword = new Set(Object.keys(await api.readSecret(USER_PASSWORDS_SECRET)));
  const users = await api.list();
  const linked = users.filter((user) => links.get(userNameOf(user))?.objectUid === user.metadata.uid);
  return {
    users,
    groups: new Set((await groups?.list())?.map(({ metadata }) => metadata.name)),
    usedNames: new Set((await api.ledger()).map(({ name }) => name)),
    withPassword,
    withLink: new Set(linked.map(userNameOf)),
  };
}

/** Returns the users who get a link. */
export async function applyPlan(
  plan: Plan,
  state: ClusterState,
  api: UserApi,
  groups: GroupApi,
): Promise<readonly ClusterUserObject[]> {
  for (const group of plan.newGroups) await groups.create(group);
  for (const { person, existing, joins } of plan.steps) {
    const { name, fullName, email, sshKeys } = person;
    if (existing) {
      for (const group of joins) await groups.setMember(group, existing, true);
      continue;
    }
    // A ClusterUser that was deleted with kubectl can leave its password behind.
    if (state.withPassword.has(name) && !(await api.find(name))) await api.setPassword(name, undefined);
    const spec = {
      fullName,
      ...(email !== undefined && { email }),
      ...(sshKeys.length > 0 && { sshKeys: [...sshKeys] }),
      ...(joins.length > 0 && { groups: [...joins] }),
    };
    await api.create(clusterUserObject(name, spec, USER_SOURCES.import));
  }
  // Users can have set passwords while the plan waited for confirmation.
  const passwords = await api.readSecret(USER_PASSWORDS_SECRET);
  const names = plan.steps.filter(({ link }) => link === "new").map(({ person }) => person.name);
  return (await api.list()).filter(
    (user) => names.includes(userNameOf(user)) && !Object.hasOwn(passwords, userNameOf(user)),
  );
}

export async function waitForAccounts(
  { steps }: Plan,
  api: UserApi,
  { clock, pollMs, program }: Context,
): Promise<void> {
  const names = new Set(steps.map(({ person }) => person.name));
  const end = clock.now() + WAIT_MS + names.size * WAIT_PER_USER_MS;
  for (;;) {
    const open = (await api.list())
      .map(viewOf)
      .filter(({ name, state, isDisabled }) => names.has(name) && !isDisabled && state !== "Ready");
    const [first] = open;
    if (first === undefined) return;
    if (open.every(({ state }) => state !== "Pending") || clock.now() >= end)
      throw new CommandError(
        `the import is saved, but ${open.length} of ${names.size} accounts are not ready; ${first.name}: ${first.message}`,
        { hint: `${program} user list` },
      );
    await delay(4 * pollMs);
  }
}
