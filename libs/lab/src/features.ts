import { LabError } from "./lab-error.ts";
import type { DriverName } from "./state.ts";
import { DRIVERS } from "./table/index.ts";

/** The other features that a feature's package depends on. */
const REQUIRED: Readonly<Record<string, readonly string[]>> = {
  jupyter: ["storage"],
  environments: ["storage"],
};

/** Returns the features that `choice` selects: "all", "none", or comma-separated names. The default depends on the driver. */
export function chooseFeatures(
  choice: string | undefined,
  known: readonly string[],
  driver: DriverName,
): readonly string[] {
  if ((choice ?? DRIVERS[driver].defaultFeatures) === "none") return [];
  const names = choice === undefined || choice === "all" ? known : choice.split(",");
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    throw new LabError(`unknown feature ${JSON.stringify(unknown)}`, {
      hint: `use all, none, or any of: ${known.join(", ")}`,
    });
  }
  const wanted = names.flatMap((name) => [name, ...(REQUIRED[name] ?? [])]);
  return known.filter((name) => wanted.includes(name));
}
