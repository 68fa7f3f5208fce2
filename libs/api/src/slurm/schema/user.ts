import { SYSTEM_NAMES } from "@cluster-os/config";
import { z } from "zod";
import { FullName, nameRules, SshKeys, Uid } from "../../users/fields.ts";
import { withRules } from "../../resources/rules.ts";

/** Accepts the names in `PACKAGE_NAMES`, because stored specs may have them. */
const UserName = withRules(z.string().min(1).max(31), [
  ...nameRules(SYSTEM_NAMES, ["systemd-"]),
  // Older nodes would reject the whole spec.
  {
    cel: "!self.contains('.')",
    holds: (name) => !name.includes("."),
    message: "a name in spec.users cannot contain a dot; add this user with `cluster-os user add`",
  },
]);

const User = z.object({
  name: UserName.describe("Login name."),
  uid: Uid.describe(
    "UID of the user on every node, and GID of the group of the same name. It stays assigned to this user.",
  ),
  fullName: FullName,
  sshKeys: SshKeys,
});
export type SlurmUser = z.output<typeof User>;

export const Users = withRules(
  z
    .array(User)
    .max(256)
    .default([])
    .meta({ "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"] }),
  [
    {
      cel: "self.all(one, self.exists_one(other, other.uid == one.uid))",
      holds: (users) => new Set(users.map(({ uid }) => uid)).size === users.length,
      message: "each user must have a different uid",
    },
  ],
);
