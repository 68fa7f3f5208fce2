import { NETBOOT_RUN_DIRECTORY } from "@cluster-os/api";
import { describeError } from "@cluster-os/std";
import { parseFormat, parseWords } from "../arguments.ts";
import { CommandError, UsageError, type Context } from "../command.ts";
import { printer } from "../output/printer.ts";
import { findSite } from "../site.ts";
import { systemHost, type NetbootHost } from "./host.ts";
import { serve } from "./server.ts";
import { parseDuration, start } from "./start.ts";
import { readStatus, renderStatus } from "./status.ts";
import { moveToShared } from "./store.ts";

const OUTPUT = { output: { type: "string", short: "o" } } as const;
const START = { ...OUTPUT, for: { type: "string" }, from: { type: "string" } } as const;

export async function runNetboot(
  [word, ...args]: readonly string[],
  context: Context,
  host: NetbootHost = systemHost(context),
): Promise<number> {
  // Only the units call these two.
  if (word === "serve") return serveAndExit(args[0] ?? NETBOOT_RUN_DIRECTORY, context);
  if (word === "store" && !context.lab.isPossible) return moveToShared(host).then(() => 0);
  if (word !== "start" && word !== "status" && word !== "stop") {
    const what = word === undefined ? "a subcommand is missing" : `unknown subcommand "${word}"`;
    throw new UsageError(`${what}: expected start, status, stop`);
  }
  const values: { output?: string; for?: string; from?: string } = parseWords(
    args,
    word === "start" ? START : OUTPUT,
  ).values;
  const seconds = parseDuration(values.for ?? "1h");
  if (values.from === "") throw new UsageError("--from needs a device, a file or a directory");
  parseFormat(values.output);
  if (context.lab.isPossible) return forward([word, ...args], context);
  if (word !== "status" && process.getuid?.() !== 0)
    throw new CommandError(`only root can ${word} network boot`, { hint: `sudo cluster-os netboot ${word}` });
  if (word === "start") await start(host, seconds, values.from, context);
  if (word === "stop") await host.unit.stop();
  const nowMs = context.clock.wallTime();
  const status = await readStatus(host, nowMs);
  printer(values.output, context)(status, renderStatus(status, nowMs));
  return 0;
}

async function serveAndExit(run: string, { stderr }: Context): Promise<never> {
  try {
    await serve(run, stderr);
    process.exit(0);
  } catch (error) {
    stderr.write(`${describeError(error)}\n`);
    process.exit(1);
  }
}

/** A checkout must not respond on the LAN of the developer's computer, so the command runs on the lab's first machine. */
async function forward(args: readonly string[], context: Context): Promise<number> {
  const { kind, hosts } = await findSite(context);
  if (kind !== "lab" || !hosts[0])
    throw new CommandError("network boot runs on a node, and the lab is down", {
      hint: `${context.program} up`,
    });
  return hosts[0].run(["cluster-os", "netboot", ...args]);
}
