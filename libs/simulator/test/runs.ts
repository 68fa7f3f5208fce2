import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect } from "chai";

/** The number of runs for each cluster size. */
const SHARES = [
  { nodes: 5, seeds: 100 },
  { nodes: 20, seeds: 16 },
  { nodes: 50, seeds: 2 },
] as const;

/** Generous, because `make test` runs the simulation at the lowest priority. */
const TIMEOUT_MS = 60 * 60_000;

const program = fileURLToPath(new URL("../src/explore.ts", import.meta.url));

/** Declares one test for each cluster size. It passes only if every seed ran and passed. */
export function itPassesRuns(from: number): void {
  for (const { nodes, seeds } of SHARES) {
    it(`${nodes} nodes, seeds ${from} to ${from + seeds - 1}`, () => {
      const options = { "--seeds": seeds, "--from": from, "--nodes": nodes };
      const { status, stdout, stderr } = spawnSync(
        process.execPath,
        ["--conditions=@cluster-os/source", program, ...Object.entries(options).flat().map(String)],
        { encoding: "utf8" },
      );
      console.log(stdout.replace(/^/gm, "      "));
      expect(status, stderr).to.equal(0);
      expect(stdout).to.match(new RegExp(`^${seeds} runs of ${nodes} nodes `));
    }).timeout(TIMEOUT_MS);
  }
}
