/**
 * Builds one slow part of the packages into the cache, and prints its path. tools/deps/build.sh builds several at once.
 *
 *     node tools/deb/build-part.ts PART
 */
import { environment } from "../jupyter/server-tree.ts";
import { HAS_TRAEFIK, traefikComponents, traefikProgram } from "../traefik/program.ts";
import { addonsProgram } from "./addons.ts";
import { helm } from "./helm.ts";
import { coredns, nodeRuntime, nodeWireguard, nvidiaToolkit, wireguardGo } from "./parts.ts";

const PARTS: Readonly<Record<string, () => Promise<string>>> = {
  addons: addonsProgram,
  coredns,
  helm,
  jupyter: environment,
  node: () => nodeRuntime().then(nodeWireguard),
  "nvidia-toolkit": nvidiaToolkit,
  traefik: async () => (HAS_TRAEFIK ? traefikComponents().then(traefikProgram) : ""),
  "wireguard-go": wireguardGo,
};

// As in build.ts, which would otherwise build the part.
process.umask(0o022);

const build = PARTS[process.argv[2] ?? ""];
if (build === undefined) {
  console.error(`usage: node tools/deb/build-part.ts ${Object.keys(PARTS).join("|")}`);
  process.exit(2);
}
console.log(await build());
