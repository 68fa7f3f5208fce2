/** Run in a network namespace of its own: flushes the ruleset, and prints it once node-agent's plan has restored the rule. */
import { waitFor } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { observeRedirect, writeRedirect } from "../../../src/roles/slurm/drivers/redirect.ts";
import { planSlurm } from "../../../src/roles/slurm/plan.ts";
import { NO_PART, wishOf } from "../../../src/roles/slurm/wish.ts";
import { BARE, ME, NOW_MS, seen } from "../fixtures.ts";

const wish = wishOf(seen(), ME);
if (wish === NO_PART) throw new Error("the fixture's node does not run SLURM");

/** Returns whether the rule had to be written. */
const reconcile = async (): Promise<boolean> => {
  const { actions } = planSlurm({ ...BARE, ...(await observeRedirect()) }, wish, NOW_MS);
  const write = actions.find((action) => action.kind === "write-redirect");
  if (write) await writeRedirect(write.ruleset);
  return write !== undefined;
};

if (!(await reconcile()) || (await reconcile())) throw new Error("the rule was not written exactly once");
await execa("nft", ["flush", "ruleset"]);
await waitFor(reconcile, { what: "the repair", timeoutMs: 120_000, everyMs: 500 });
console.log((await execa("nft", ["list", "ruleset"])).stdout);
