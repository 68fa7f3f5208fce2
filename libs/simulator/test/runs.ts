import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect } from "chai";

/** The number of runs for each cluster size. */
const SHARES = [
  { machines: 5, seeds: 100 },
  { machines: 20, seeds: 16 },
  { machines: 50, seeds: 2 },
] as const;

/** Generous, because `make test` runs the simulation at the lowest priority. */
const TIMEOUT_MS = 60 * 60_000;

const program = fileURLToPath(new URL("../src/explore.ts", import.meta.url));

/** Declares one test for each cluster size. It passes only if every seed ran and passed. */
export function itPassesRuns(from: number): void {
  for (const { machines, seeds } of SHARES) {
    it(`${machines} nodes, seeds ${from} to ${from + seeds - 1}`, () => {
      const options = { "--seeds": seeds, "--from": from, "--nodes": machines };
      const { status, stdout, stderr } = spawnSync(
        process.execPath,
        ["--conditions=@cluster-os/source", program, ...Object.entries(options).flat().map(String)],
        { encoding: "utf8" },
      );
      console.log(stdout.replace(/^/gm, "      "));
      expect(status, stderr).to.equal(0);
      expect(stdout).to.match(new RegExp(`^${seeds} runs of ${machines} nodes `));
    }).timeout(TIMEOUT_MS);
  }
}
