import { createHash } from "node:crypto";
import type { Feature } from "../features/feature.ts";
import { ClusterGroup } from "./cluster-group.ts";
import {
  ClusterUser,
  clusterUserObject,
  USER_SOURCE_LABEL,
  USER_SOURCES,
  userNameOf,
  type ClusterUserObject,
} from "./cluster-user.ts";
import { USER_POLICIES } from "./policies.ts";
import { USER_ACCOUNTS_SECRET, type UserSeed } from "./secrets.ts";

/** Annotation of a seeded user: a digest of the seeded password hash. Without the hash's salt it reveals nothing. */
const SEEDED_PASSWORD = "cluster-os.dev/seeded-password";

export const usersFeature: Feature = {
  name: "users",
  definitions: [ClusterUser, ClusterGroup],
  agentRules: () => ({
    cluster: [],
    namespaced: [
      {
        apiGroups: [""],
        resources: ["secrets"],
        resourceNames: [USER_ACCOUNTS_SECRET],
        verbs: ["get", "list", "watch"],
      },
    ],
  }),
  policies: USER_POLICIES,
  // The files of a seeded user count through the SharedFilesystem and the ClusterNodes. See also findChangedPassword.
  useOf({ kind, metadata: { name, labels, generation = 1 } }) {
    if (kind === ClusterGroup.kind) return `the group ${name}`;
    const isAsSeeded = labels?.[USER_SOURCE_LABEL] === USER_SOURCES.configFile && generation === 1;
    return isAsSeeded ? undefined : `the user ${name}`;
  },
};

/** The ClusterUser for a user of the config file. */
export function seededUserObject({ name, passwordHash, ...spec }: UserSeed[number]): ClusterUserObject {
  const user = clusterUserObject(name, spec, USER_SOURCES.configFile);
  if (passwordHash === undefined) return user;
  const annotations = { [SEEDED_PASSWORD]: digestOf(passwordHash) };
  return { ...user, metadata: { ...user.metadata, annotations } };
}

/** Describes the first password that was set, changed or deleted after seeding. `passwords` is the data of their Secret. */
export function findChangedPassword(
  users: readonly ClusterUserObject[],
  passwords: Readonly<Record<string, string>>,
): string | undefined {
  const digests = new Map(Object.entries(passwords).map(([name, value]) => [name, digestOf(atob(value))]));
  const changed = users.find(
    (user) => digests.get(userNameOf(user)) !== user.metadata.annotations?.[SEEDED_PASSWORD],
  );
  return changed && `the changed password of the user ${userNameOf(changed)}`;
}

function digestOf(passwordHash: string): string {
  return createHash("sha256").update(passwordHash).digest("hex");
}
