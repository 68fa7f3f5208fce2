import { isSameRuleset, type Ruleset } from "@cluster-os/firewall";
import { Nftables } from "@cluster-os/firewall/drivers";
import { describeError, QueryCache } from "@cluster-os/std";
import { systemClock } from "@cluster-os/std/drivers";
import type { SlurmObserved } from "../plan.ts";

/** Holds the one rule of planRedirect. bootstrap's firewall has its own table. */
const redirect = new Nftables({ table: { family: "ip", name: "cluster_os_slurm" } });

/** The last ruleset that was written, and nft's listing of it. A different spelling in the listing must not cause a write. */
let written: { readonly ruleset: Ruleset; readonly listed: Ruleset | undefined } | undefined;
/** A listing starts nft, so it is kept until {@link invalidateRedirect} or a write. */
const listings = new QueryCache<Ruleset | undefined>(Infinity, systemClock);

/** Makes the next observation notice a table that another process has flushed. */
export function invalidateRedirect(): void {
  listings.forget();
}

export async function writeRedirect(ruleset: Ruleset): Promise<void> {
  try {
    await redirect.replace(ruleset);
    written = { ruleset, listed: await redirect.observe() };
  } catch (error) {
    // A redirect to the previous controller is worse than none.
    await redirect.remove().catch(() => undefined);
    throw error;
  } finally {
    listings.forget();
  }
}

export async function observeRedirect(): Promise<Pick<SlurmObserved, "redirect" | "redirectProblem">> {
  try {
    const listed = await listings.get("", () => redirect.observe());
    return { redirect: written?.listed && isSameRuleset(listed, written.listed) ? written.ruleset : listed };
  } catch (error) {
    return { redirectProblem: describeError(error) };
  }
}

/** Removes the table if it exists. */
export async function removeRedirect(): Promise<void> {
  try {
    await redirect.remove();
  } finally {
    listings.forget();
  }
}
