import type { CommandTable } from "../command-line/tree.ts";
import { commandTable } from "../commands/table.ts";
import { down } from "./commands/down.ts";
import { heal } from "./commands/heal.ts";
import { info } from "./commands/info.ts";
import { kill } from "./commands/kill.ts";
import { logs } from "./commands/logs.ts";
import { open } from "./commands/open.ts";
import { partition } from "./commands/partition.ts";
import { shell } from "./commands/shell.ts";
import { start } from "./commands/start.ts";
import { up } from "./commands/up.ts";
import type { LabContext } from "./control.ts";

const commands = { up, down, open, shell, logs, info, kill, start, partition, heal };

export const CHECKOUT_COMMANDS: CommandTable<LabContext> = commandTable<LabContext>({
  lab: { summary: "control a test cluster; its commands also work without the word `lab`", commands },
  ...commands,
});
