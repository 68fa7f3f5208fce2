import {
  findCondition,
  readSlurmKeys,
  SLURM_CLUSTER_NAME,
  slurmKeysName,
  UserName,
  userNameOf,
  type ClusterUserObject,
} from "@cluster-os/api";
import { signToken } from "@cluster-os/slurm";
import type { AccountsContext } from "./passwords.ts";
import { Rejection } from "./rejection.ts";

const LIFETIME_S = 600;
const FIRST_USER_UID = 1000;

/** Signs a token that acts as this user and no one else. The key never reaches the hub. */
export async function issueSlurmToken(
  { store, clock }: AccountsContext,
  user: ClusterUserObject,
): Promise<{ readonly token: string; readonly expiresAt: string }> {
  const name = userNameOf(user);
  if (!UserName.safeParse(name).success || (user.status?.uid ?? 0) < FIRST_USER_UID)
    throw new Rejection(409, `${name} is a system user and cannot have a SLURM token.`);
  // A token has only a name. On a node with a local account of that name, it would act as that account.
  if (findCondition(user.status?.conditions, "Ready")?.reason === "AccountFailed") {
    for (const { metadata, status } of await store.nodes()) {
      const problem = status?.accounts?.problems?.find((one) => one.user === name);
      if (problem)
        throw new Rejection(409, `The account ${name} failed on ${metadata.name}: ${problem.message}`);
    }
  }
  const keys = readSlurmKeys(await store.secret(slurmKeysName(SLURM_CLUSTER_NAME)));
  if (!keys) throw new Rejection(503, "SLURM is not set up yet. Try again in a minute.");
  const issuedAt = Math.floor(clock.wallTime() / 1000);
  const expiresAt = issuedAt + LIFETIME_S;
  return {
    token: signToken({ user: name, issuedAt, expiresAt }, keys.jwt),
    expiresAt: new Date(expiresAt * 1000).toISOString(),
  };
}
