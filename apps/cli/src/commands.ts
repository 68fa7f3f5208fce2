import { parseWords } from "./arguments.ts";
import { UsageError, type Command, type CommandGroup } from "./command.ts";
import { approve } from "./commands/approve.ts";
import { audit } from "./commands/audit.ts";
import { config } from "./commands/config.ts";
import { dissolve } from "./commands/dissolve.ts";
import { doctor } from "./commands/doctor.ts";
import { down } from "./commands/down.ts";
import { drain, uncordon } from "./commands/drain.ts";
import { env } from "./commands/env.ts";
import { firewall } from "./commands/firewall.ts";
import { image } from "./commands/image.ts";
import { info } from "./commands/info.ts";
import { joinKey } from "./commands/join-key.ts";
import { heal } from "./commands/heal.ts";
import { join } from "./commands/join.ts";
import { kill } from "./commands/kill.ts";
import { kubeconfig } from "./commands/kubeconfig.ts";
import { kubectl } from "./commands/kubectl.ts";
import { key } from "./commands/key.ts";
import { leave } from "./commands/leave.ts";
import { logs } from "./commands/logs.ts";
import { members } from "./commands/members.ts";
import { open } from "./commands/open.ts";
import { partition } from "./commands/partition.ts";
import { pending } from "./commands/pending.ts";
import { pause, plan, resume } from "./commands/plan.ts";
import { recover } from "./commands/recover.ts";
import { revoke } from "./commands/revoke.ts";
import { shell } from "./commands/shell.ts";
import { start } from "./commands/start.ts";
import { status } from "./commands/status.ts";
import { up } from "./commands/up.ts";
import { upgrade } from "./commands/upgrade.ts";
import { user } from "./commands/user.ts";
import { version } from "./commands/version.ts";
import { renderCompletion } from "./completion.ts";
import { renderCommandHelp, renderGroup, renderHelp } from "./help.ts";
import { nearest } from "@cluster-os/api";

const help: Command = {
  name: "help",
  usage: "[COMMAND]",
  summary: "list the commands, or describe one",
  details: [],
  run(args, { stdout }) {
    const words = args[0] === LAB.prefix && args.length > 1 ? args.slice(1) : args;
    const [name] = parseWords(words, {}, { names: ["COMMAND"], optional: 1 }).positionals;
    if (name === undefined) stdout.write(renderHelp(GROUPS));
    else if (name === LAB.prefix) stdout.write(renderGroup(LAB));
    else stdout.write(helpOf(findCommand(name)));
    return Promise.resolve(0);
  },
};

const completion: Command = {
  name: "completion",
  usage: "bash | zsh | fish",
  summary: "print a shell completion script",
  details: [
    "To load it in the current shell:",
    "",
    "bash   source <(cluster-os completion bash)",
    "zsh    source <(cluster-os completion zsh), after compinit",
    "fish   cluster-os completion fish | source",
  ],
  run(args, context) {
    const [shellName = ""] = parseWords(args, {}, { names: ["bash, zsh or fish"] }).positionals;
    context.stdout.write(renderCompletion(shellName, GROUPS));
    return Promise.resolve(0);
  },
};

const LAB: CommandGroup = {
  title: "Run a test cluster on this host (needs a source checkout)",
  prefix: "lab",
  commands: [up, down, open, shell, logs, info, kill, start, partition, heal],
};

export const GROUPS: readonly CommandGroup[] = [
  { title: "Inspect the cluster", commands: [status, members, doctor, firewall, kubectl, kubeconfig, image] },
  { title: "Add and remove nodes", commands: [joinKey, config, pending, approve, leave, join, revoke] },
  { title: "Manage users and software", commands: [user, env] },
  { title: "Maintain the cluster", commands: [drain, uncordon, upgrade, plan, pause, resume] },
  { title: "Secure and recover the cluster", commands: [key, audit, recover, dissolve] },
  LAB,
  { title: "Other", commands: [completion, help, version] },
];

export const COMMANDS: readonly Command[] = GROUPS.flatMap(({ commands }) => commands);

/** Splits a command line into the command and its arguments. The lab's commands work with and without `lab`. */
export function resolveCommand(
  word: string,
  args: readonly string[],
): { readonly command: Command; readonly args: readonly string[] } {
  if (word !== LAB.prefix) return { command: findCommand(word), args };
  const [name = "--help", ...rest] = args;
  if (["--help", "-h", "help"].includes(name)) return { command: help, args: [word, ...rest] };
  const command = LAB.commands.find((one) => one.name === name);
  if (command) return { command, args: rest };
  const names = LAB.commands.map((one) => one.name).join(", ");
  throw new UsageError(`unknown lab command "${name}"; expected one of ${names}`);
}

/** The name that the help shows: "lab up". */
export function fullName(command: Command): string {
  return LAB.commands.includes(command) ? `${LAB.prefix} ${command.name}` : command.name;
}

export function helpOf(command: Command): string {
  return renderCommandHelp({ ...command, name: fullName(command) });
}

/** Throws a {@link UsageError} that suggests a similar name if there is no such command. */
function findCommand(name: string): Command {
  const found = COMMANDS.find((command) => command.name === name);
  if (found !== undefined) return found;
  const meant = nearest(
    name,
    COMMANDS.map((command) => command.name),
  );
  const suggestion = meant === undefined ? "see: cluster-os help" : `did you mean "${meant}"?`;
  throw new UsageError(`unknown command "${name}"; ${suggestion}`);
}
