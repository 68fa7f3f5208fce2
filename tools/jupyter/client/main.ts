/** Runs one of the actions. Its argument, which may hold secrets, is JSON on standard input, and its result JSON on standard output. */
import { json } from "node:stream/consumers";
import { ACTIONS, type Actions } from "./actions.ts";

const action = ACTIONS[process.argv[2] as keyof Actions];
const result = await action((await json(process.stdin)) as never);
// Idle connections would keep the process alive.
process.stdout.write(JSON.stringify(result), () => process.exit(0));
