import { readFileSync } from "node:fs";
import { join } from "node:path";

/** The options and files that the k3s documentation lists, with their sources. */
export interface Documented {
  readonly server: readonly string[];
  readonly agent: readonly string[];
  readonly agentOnly: readonly string[];
  readonly disableable: readonly string[];
  readonly sameOnAllServers: readonly string[];
  readonly files: Readonly<Record<string, string>>;
}

export const DOCUMENTED = JSON.parse(
  readFileSync(join(import.meta.dirname, "data/k3s-flags.json"), "utf8"),
) as Documented;
