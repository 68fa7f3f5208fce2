/**
 * Runs scenarios on a lab, as root, and leaves the counts in dist/test-results.json:
 *
 *     node --conditions=@cluster-os/source run.ts <selector>... [mocha options]
 *
 * A selector is a subject (`slurm`), one scenario (`slurm/auth`) or a group (`all`, `cluster`, `lab`, `resilience`, `long`).
 */
import { runFiles } from "./run-files.ts";
import { fileOf, findScenarios, select, SelectionError, splitArguments } from "./selection.ts";

try {
  const { selectors, options } = splitArguments(process.argv.slice(2));
  const files = select(selectors, findScenarios()).map(fileOf);
  process.exitCode = runFiles(files, options, import.meta.dirname);
} catch (error) {
  if (!(error instanceof SelectionError)) throw error;
  console.error(error.message);
  process.exitCode = 2;
}
