import { isAdministrator, userNameOf, type ClusterUserObject } from "@cluster-os/api";
import { kubectlJson, must } from "../../support/cluster-os.ts";
import { uniqueName } from "../../support/users.ts";

/** Returns a kept lab to the state before the first setup, and does nothing to a new one. Returns a free login name. */
export async function resetSetup(name = "ada"): Promise<string> {
  const { items } = await kubectlJson<{ readonly items: readonly ClusterUserObject[] }>(
    "get",
    "clusterusers",
  );
  for (const user of items.filter(isAdministrator)) await must(["user", "disable", userNameOf(user)]);
  if (items.some(({ spec }) => spec?.admin === true)) await must(["user", "setup-code"]);
  return items.some((user) => userNameOf(user) === name) ? uniqueName(name) : name;
}
