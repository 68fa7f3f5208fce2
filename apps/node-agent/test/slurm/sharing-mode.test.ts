import { anyOf } from "@cluster-os/reconcile";
import { expect } from "chai";
import type { SlurmObjects } from "../../src/roles/slurm/objects.ts";
import { sharingModeLoop } from "../../src/roles/slurm/sharing-mode.ts";
import { apiObjects, CONFIG, ME } from "./fixtures.ts";

describe("the node's record of the sharing mode", () => {
  const files = { ...CONFIG.files, "slurm.conf": `# Sharing: Pool\n${CONFIG.files["slurm.conf"] ?? ""}` };
  const pooled = apiObjects({ config: { ...CONFIG, files } });
  const table: readonly (readonly [string, SlurmObjects | undefined, readonly string[]])[] = [
    ["is Pool in a pool", pooled, ["Pool\n"]],
    ["is Fixed with a configuration of an earlier release", apiObjects(), ["Fixed\n"]],
    ["is Fixed without a SlurmCluster", {}, ["Fixed\n"]],
    ["stays while the API is down", undefined, []],
    ["stays while the configuration is missing", { ...pooled, config: undefined }, []],
  ];
  for (const [title, objects, expected] of table)
    it(title, async () => {
      const written: string[] = [];
      await sharingModeLoop({
        host: { write: async (_path, text) => void written.push(text) },
        kube: { seen: () => objects, changed: anyOf() },
        self: async () => ME,
      }).round(new AbortController().signal);
      expect(written).to.deep.equal(expected);
    });
});
