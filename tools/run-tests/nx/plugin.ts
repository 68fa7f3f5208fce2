/** An Nx plugin that gives every project the targets `lint` and `typecheck`. Their inputs are in nx.json. */
import { dirname } from "node:path";

const CHECKS = {
  lint: { program: "eslint", args: ["--max-warnings=0"] },
  typecheck: { program: "tsc", args: ["--build"] },
};

function projectOf(manifest: string): object {
  const directory = dirname(manifest);
  const targets = Object.entries(CHECKS).map(
    ([name, options]) => [name, { executor: "./tools:batch", options: { ...options, directory } }] as const,
  );
  return { projects: { [directory]: { targets: Object.fromEntries(targets) } } };
}

export const createNodesV2 = [
  "{libs/*,apps/*,tools,bench,e2e}/package.json",
  (manifests: readonly string[]) => manifests.map((manifest) => [manifest, projectOf(manifest)] as const),
] as const;
