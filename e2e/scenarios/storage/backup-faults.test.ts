import { join } from "node:path";
import { execa } from "execa";
import { scenario } from "../../support/scenario.ts";

const REPOSITORY = join(import.meta.dirname, "../../..");
const SUITES = join(REPOSITORY, "libs/backup/test/sandbox");

scenario({ nodes: 0, minutes: 10, diskGib: 2, group: "cluster" });

// It needs no lab, but is too slow for a unit test.
describe("backup targets", () => {
  for (const [title, suite] of [
    ["report each fault, and keep earlier backups", "faults"],
    ["continue in parts, restore what is intact, and are repaired", "parts"],
  ] as const)
    it(title, async function () {
      this.timeout(1_800_000);
      const pathOf = async (tool: string): Promise<string> =>
        (await execa(join(REPOSITORY, "tools", tool, "build.sh"), ["--path"])).stdout;
      await execa(`${SUITES}/sandbox.sh`, [
        await pathOf("root-tree"),
        process.execPath,
        await pathOf("kube"),
        `${SUITES}/${suite}.suite.ts`,
      ]);
    });
});
