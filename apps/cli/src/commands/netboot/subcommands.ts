import { NETBOOT_ADOPT_UNIT, NETBOOT_RUN_DIRECTORY, NETBOOT_STORE_UNIT } from "@cluster-os/api";
import {
  adoptInstaller,
  moveToShared,
  parseDuration,
  readStatus,
  serve,
  start,
  type NetbootHost,
} from "@cluster-os/netboot";
import { describeError, CommandError, UsageError } from "@cluster-os/std";
import type { Context } from "../../cluster/context.ts";
import { findSite } from "../../cluster/site.ts";
import { OUTPUT, type Command, type Input, type Values } from "../../command-line/command.ts";
import { systemHost } from "./host.ts";
import { renderStatus } from "./status.ts";

const START = {
  "--for DURATION": "how long, such as 90m or 2h; at most 24h (default 1h)",
  "--from SOURCE": "first import the installer from a stick's device, its image, the ISO or a directory",
  ...OUTPUT,
};

export const SUBCOMMANDS: Readonly<Record<string, Command>> = {
  start: {
    summary: "offer the installer; if it is offered already, set a new end",
    flags: START,
    example: "--for 2h",
    run: (input, context) => runNetboot("start", input, context),
  },
  status: {
    summary: "show the end, the address, the offered version and the PCs seen",
    flags: OUTPUT,
    run: (input, context) => runNetboot("status", input, context),
  },
  stop: {
    summary: "end the offer and all downloads now",
    flags: OUTPUT,
    run: (input, context) => runNetboot("stop", input, context),
  },
  serve: {
    summary: "run cluster-os-netboot.service",
    isHidden: true,
    args: "[DIRECTORY]",
    run: ({ args }, context) => serveAndExit(args[0] ?? NETBOOT_RUN_DIRECTORY, context),
  },
  store: unitCommand(NETBOOT_STORE_UNIT, moveToShared),
  adopt: unitCommand(NETBOOT_ADOPT_UNIT, adoptInstaller),
};

function unitCommand(unit: string, program: (host: NetbootHost) => Promise<void>): Command {
  return {
    summary: `run ${unit}`,
    isHidden: true,
    async run(_, context) {
      if (context.lab.isPossible) throw new UsageError("only the systemd unit of a node runs this command");
      await program(systemHost(context));
    },
  };
}

async function runNetboot(
  word: "start" | "status" | "stop",
  { flags, argv, print }: Input<Values<typeof START>>,
  context: Context,
): Promise<number> {
  const host = systemHost(context);
  const seconds = parseDuration(flags.for ?? "1h");
  if (flags.from === "") throw new UsageError("--from needs a device, a file or a directory");
  if (context.lab.isPossible) return forward(argv, context);
  if (word !== "status" && process.getuid?.() !== 0)
    throw new CommandError(`only root can ${word} network boot`, { hint: `sudo cluster-os netboot ${word}` });
  if (word === "start") await start(host, seconds, flags.from, context);
  if (word === "stop") await host.unit.stop();
  const nowMs = context.clock.wallTime();
  const status = await readStatus(host, nowMs);
  print(status, renderStatus(status, nowMs));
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
  return hosts[0].run(["cluster-os", ...args]);
}
