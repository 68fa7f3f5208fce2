/** The entry point of the `cluster-os` that nodes install. It must import nothing from ./lab. */
import { processContext } from "./drivers/process-context.ts";
import { runCommandLine } from "./run-command-line.ts";

process.exitCode = await runCommandLine(process.argv.slice(2), {
  ...(await processContext(import.meta.dirname)),
  program: "cluster-os",
  lab: { isPossible: false, machines: () => Promise.resolve([]) },
});
