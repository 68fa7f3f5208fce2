/** Run in a network namespace of its own: flushes the ruleset, and prints it once node-agent's plan has restored the rule. */
import { execa } from "execa";
import { Timeouts } from "@cluster-os/std";
import {
  invalidateRedirect,
  observeRedirect,
  writeRedirect,
} from "../../../src/roles/slurm/drivers/redirect.ts";
import { planSlurm } from "../../../src/roles/slurm/plan.ts";
import { NOT_A_MEMBER, desiredSlurm } from "../../../src/roles/slurm/desired.ts";
import { BARE, ME, NOW_MS, apiObjects } from "../fixtures.ts";

const desired = desiredSlurm(apiObjects(), ME);
if (desired === NOT_A_MEMBER) throw new Error("the fixture's node does not run SLURM");

/** Returns whether the rule had to be written. */
const reconcile = async (): Promise<boolean> => {
  const { actions } = planSlurm({ ...BARE, ...(await observeRedirect(Timeouts.DEFAULT)) }, desired, NOW_MS);
  const write = actions.find((action) => action.kind === "write-redirect");
  if (write) await writeRedirect(write.ruleset, Timeouts.DEFAULT);
  return write !== undefined;
};

if (!(await reconcile()) || (await reconcile())) throw new Error("the rule was not written exactly once");
await execa("nft", ["flush", "ruleset"]);
invalidateRedirect();
if (!(await reconcile())) throw new Error("the resynchronization did not restore the rule");
console.log((await execa("nft", ["list", "ruleset"])).stdout);
