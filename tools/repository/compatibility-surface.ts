/**
 * Lists the public surface of a checkout, one item per line. compatibility.test.ts compares it with the list of all releases. To
 * add a release, run this in a checkout of it in which `npm ci` has run. Its surface includes that of the earlier releases:
 *
 *     node --conditions=@cluster-os/source tools/repository/compatibility-surface.ts CHECKOUT >tools/repository/compatibility-released.txt
 */
import { resolve } from "node:path";
import { Checkout } from "./compatibility-checkout.ts";
import { commands, makeTargets } from "./compatibility-commands.ts";
import { packageExports } from "./compatibility-exports.ts";
import { metrics } from "./compatibility-metrics.ts";
import { configFields, jsonOutput, resourceFields, routes } from "./compatibility-schemas.ts";

/** By the word that starts their lines. */
export const EXTRACTORS = {
  command: commands,
  make: makeTargets,
  config: configFields,
  resource: resourceFields,
  json: jsonOutput,
  route: routes,
  metric: metrics,
  export: packageExports,
} satisfies Record<string, (checkout: Checkout) => readonly string[] | Promise<readonly string[]>>;

export type Kind = keyof typeof EXTRACTORS;
export const KINDS = Object.keys(EXTRACTORS) as readonly Kind[];

/** The lines of one kind, sorted. */
export async function surfaceOf(root: string, kind: Kind): Promise<readonly string[]> {
  const items = await EXTRACTORS[kind](new Checkout(root));
  return [...new Set(items)].map((item) => `${kind} ${item}`).toSorted();
}

if (import.meta.main) {
  const [root, ...others] = process.argv.slice(2);
  if (root === undefined || others.length > 0) {
    console.error(
      "usage: node --conditions=@cluster-os/source tools/repository/compatibility-surface.ts CHECKOUT",
    );
    process.exit(2);
  }
  for (const kind of KINDS) console.log((await surfaceOf(resolve(root), kind)).join("\n"));
}
