/** The entry point of `npx cluster-os` in a checkout: a node's commands, and the lab's. */
import { resolve } from "node:path";
import { runCommandLine } from "../command-line/run.ts";
import { processContext } from "../drivers/process-context.ts";
import { CHECKOUT_COMMANDS } from "./commands.ts";
import { realLab } from "./drivers/lab.ts";

// After a plain `su`, root has the PATH of the user.
process.env["PATH"] += ":/usr/sbin:/sbin";

const lab = realLab({ repository: resolve(import.meta.dirname, "../../../.."), env: process.env });
const context = { ...(await processContext(import.meta.dirname)), program: "npx cluster-os", lab };
process.exitCode = await runCommandLine(process.argv.slice(2), context, CHECKOUT_COMMANDS);
