import { nearest } from "@cluster-os/config";
import { parseWords } from "./arguments.ts";
import { UsageError, type Command, type CommandGroup, type Context } from "./command.ts";
import { alerts } from "./commands/alerts.ts";
import { approve } from "./commands/approve.ts";
import { audit } from "./commands/audit.ts";
import { backup } from "./commands/backup.ts";
import { config } from "./commands/config.ts";
import { dissolve } from "./commands/dissolve.ts";
import { doctor } from "./commands/doctor.ts";
import { drain, uncordon } from "./commands/drain.ts";
import { env } from "./commands/env.ts";
import { firewall } from "./commands/firewall.ts";
import { gpu } from "./commands/gpu.ts";
import { group } from "./commands/group.ts";
import { image } from "./commands/image.ts";
import { joinKey } from "./commands/join-key.ts";
import { join } from "./commands/join.ts";
import { kubeconfig } from "./commands/kubeconfig.ts";
import { kubectl } from "./commands/kubectl.ts";
import { key } from "./commands/key.ts";
import { leave } from "./commands/leave.ts";
import { members } from "./commands/members.ts";
import { netboot } from "./commands/netboot.ts";
import { pending } from "./commands/pending.ts";
import { pause, plan, resume } from "./commands/plan.ts";
import { recover } from "./commands/recover.ts";
import { revoke } from "./commands/revoke.ts";
import { status } from "./commands/status.ts";
import { storage } from "./commands/storage.ts";
import { supportBundle } from "./commands/support-bundle.ts";
import { upgrade } from "./commands/upgrade.ts";
import { user } from "./commands/user.ts";
import { version } from "./commands/version.ts";
import { renderCompletion } from "./completion.ts";
import { renderCommandHelp, renderGroup, renderHelp } from "./help.ts";
import { needsCheckout } from "./site.ts";

const CLUSTER_GROUPS: readonly CommandGroup[] = [
  {
    title: "Inspect the cluster",
    commands: [status, members, doctor, supportBundle, firewall, kubectl, kubeconfig, image],
  },
  {
    title: "Add and remove nodes",
    commands: [joinKey, config, netboot, pending, approve, leave, join, revoke],
  },
  { title: "Manage users and software", commands: [user, group, env] },
  {
    title: "Maintain the cluster",
    commands: [drain, uncordon, storage, gpu, upgrade, plan, pause, resume, alerts],
  },
  { title: "Secure and recover the cluster", commands: [key, audit, backup, recover, dissolve] },
];

const LAB = "lab";
/** An installed package has only the names of the lab's commands, to explain where they work. */
const LAB_WORDS = [LAB, "up", "down", "open", "shell", "logs", "info", "kill", "start", "partition", "heal"];

/** Stands in for a lab command on a node, where it has a help text but does not run. */
function labPlaceholder(name: string): Command {
  return {
    name,
    usage: name === LAB ? "COMMAND [ARGUMENTS]" : "[ARGUMENTS]",
    summary: "work with a test cluster on this host (needs a source checkout)",
    details: [`For details, run this in a checkout: npx cluster-os help ${name}`],
    run: () => Promise.reject(needsCheckout()),
  };
}

/** The commands of one program: the one that nodes install or, with `labCommands`, the one in a checkout. */
export class CommandTable<C extends Context = Context> {
  readonly groups: readonly CommandGroup<C>[];
  readonly all: readonly Command<C>[];
  readonly #lab: CommandGroup<C> | undefined;

  constructor(labCommands?: readonly Command<C>[]) {
    const title = "Run a test cluster on this host (needs a source checkout)";
    this.#lab = labCommands && { title, prefix: LAB, commands: labCommands };
    this.groups = [
      ...CLUSTER_GROUPS,
      ...(this.#lab ? [this.#lab] : []),
      { title: "Other", commands: [this.#completion(), this.#help(), version] },
    ];
    this.all = this.groups.flatMap(({ commands }) => commands);
  }

  /** Splits a command line into the command and its arguments. The lab's commands work with and without `lab`. */
  resolve(
    word: string,
    args: readonly string[],
  ): { readonly command: Command<C>; readonly args: readonly string[] } {
    if (word !== LAB) return { command: this.#find(word), args };
    const [name = "--help", ...rest] = args;
    if (["--help", "-h", "help"].includes(name))
      return { command: this.#find("help"), args: [word, ...rest] };
    if (this.#lab === undefined) return { command: this.#find(word), args };
    const command = this.#lab.commands.find((one) => one.name === name);
    if (command) return { command, args: rest };
    const names = this.#lab.commands.map((one) => one.name).join(", ");
    throw new UsageError(`unknown lab command "${name}"; expected one of ${names}`);
  }

  /** The name that the help shows: "lab up". */
  fullName(command: Command<C>): string {
    return this.#lab?.commands.includes(command) ? `${LAB} ${command.name}` : command.name;
  }

  helpOf(command: Command<C>): string {
    return renderCommandHelp({ ...command, name: this.fullName(command) });
  }

  /** Throws a {@link UsageError} that suggests a similar name if there is no such command. */
  #find(name: string): Command<C> {
    const found = this.all.find((command) => command.name === name);
    if (found !== undefined) return found;
    if (this.#lab === undefined && LAB_WORDS.includes(name)) return labPlaceholder(name);
    const meant = nearest(
      name,
      this.all.map((command) => command.name),
    );
    const suggestion = meant === undefined ? "see: cluster-os help" : `did you mean "${meant}"?`;
    throw new UsageError(`unknown command "${name}"; ${suggestion}`);
  }

  #help(): Command {
    return {
      name: "help",
      usage: "[COMMAND]",
      summary: "list the commands, or describe one",
      details: [],
      run: (args, { stdout }) => {
        const words = args[0] === LAB && args.length > 1 ? args.slice(1) : args;
        const [name] = parseWords(words, {}, { names: ["COMMAND"], optional: 1 }).positionals;
        if (name === undefined) stdout.write(renderHelp(this.groups));
        else if (name === LAB && this.#lab) stdout.write(renderGroup(this.#lab));
        else stdout.write(this.helpOf(this.#find(name)));
        return Promise.resolve(0);
      },
    };
  }

  #completion(): Command {
    return {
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
      run: (args, context) => {
        const [shellName = ""] = parseWords(args, {}, { names: ["bash, zsh or fish"] }).positionals;
        context.stdout.write(renderCompletion(shellName, this.groups));
        return Promise.resolve(0);
      },
    };
  }
}
