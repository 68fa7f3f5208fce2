import { isSameRuleset, type Ruleset } from "@cluster-os/firewall";
import { Nftables } from "@cluster-os/firewall/drivers";
import { describeError, QueryCache, type Timeouts } from "@cluster-os/std";
import { systemClock } from "@cluster-os/std/drivers";
import type { SlurmObserved } from "../plan.ts";

/** Holds the one rule of planRedirect. bootstrap's firewall has its own table. */
const table = { family: "ip", name: "cluster_os_slurm" } as const;

/** The last ruleset that was written, and nft's listing of it. A different spelling in the listing must not cause a write. */
let written: { readonly ruleset: Ruleset; readonly listed: Ruleset | undefined } | undefined;
/** A listing starts nft, so it is kept until {@link invalidateRedirect} or a write. */
const listings = new QueryCache<Ruleset | undefined>(Infinity, systemClock);

/** Makes the next observation notice a table that another process has flushed. */
export function invalidateRedirect(): void {
  listings.forget();
}

export async function writeRedirect(ruleset: Ruleset, timeouts: Timeouts): Promise<void> {
  const redirect = new Nftables({ table, timeouts });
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

export async function observeRedirect(
  timeouts: Timeouts,
): Promise<Pick<SlurmObserved, "redirect" | "redirectProblem">> {
  try {
    const listed = await listings.get("", () => new Nftables({ table, timeouts }).observe());
    return { redirect: written?.listed && isSameRuleset(listed, written.listed) ? written.ruleset : listed };
  } catch (error) {
    return { redirectProblem: describeError(error) };
  }
}

/** Removes the table if it exists. */
export async function removeRedirect(timeouts: Timeouts): Promise<void> {
  try {
    await new Nftables({ table, timeouts }).remove();
  } finally {
    listings.forget();
  }
}
