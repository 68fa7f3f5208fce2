/** The entry point of the `cluster-os` that nodes install. It must import nothing from ./lab. */
import { runCommandLine } from "./command-line/run.ts";
import { NODE_COMMANDS } from "./commands/table.ts";
import { processContext } from "./drivers/process-context.ts";

const lab = { isPossible: false, machines: () => Promise.resolve([]) };
const context = { ...(await processContext(import.meta.dirname)), program: "cluster-os", lab };
process.exitCode = await runCommandLine(process.argv.slice(2), context, NODE_COMMANDS);
