import { existsSync } from "node:fs";
import { dirname, join } from "node:path";

/** Returns the checkout that this program runs from, or undefined if it was installed as a package. */
export function findRepository(from: string): string | undefined {
  if (existsSync(join(from, "tools/deb/build.ts"))) return from;
  const above = dirname(from);
  return above === from ? undefined : findRepository(above);
}
