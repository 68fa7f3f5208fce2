import { command, type Command } from "./command-line/command.ts";
import { COMPLETIONS } from "./command-line/completion.ts";
import { renderHelp, renderManual } from "./command-line/help.ts";
import { childOf, loadTree, rejectSubcommand, type CommandTable, type Entry } from "./command-line/tree.ts";
import { UsageError, type Context } from "./command.ts";
import { needsCheckout } from "./site.ts";

const CLUSTER_COMMANDS: CommandTable = {
  "Inspect the cluster": {
    status: async () => (await import("./commands/status.ts")).status,
    members: async () => (await import("./commands/members.ts")).members,
    doctor: async () => (await import("./commands/doctor.ts")).doctor,
    "support-bundle": async () => (await import("./commands/support-bundle.ts")).supportBundle,
    firewall: async () => (await import("./commands/firewall.ts")).firewall,
    kubectl: async () => (await import("./commands/kubectl.ts")).kubectl,
    kubeconfig: async () => (await import("./commands/kubeconfig.ts")).kubeconfig,
    image: async () => (await import("./commands/image.ts")).image,
  },
  "Add and remove nodes": {
    "join-key": async () => (await import("./commands/join-key.ts")).joinKey,
    config: async () => (await import("./commands/config.ts")).config,
    netboot: async () => (await import("./commands/netboot.ts")).netboot,
    pending: async () => (await import("./commands/pending.ts")).pending,
    approve: async () => (await import("./commands/approve.ts")).approve,
    leave: async () => (await import("./commands/leave.ts")).leave,
    join: async () => (await import("./commands/join.ts")).join,
    revoke: async () => (await import("./commands/revoke.ts")).revoke,
  },
  "Manage users and software": {
    user: async () => (await import("./commands/user.ts")).user,
    group: async () => (await import("./commands/group.ts")).group,
    env: async () => (await import("./commands/env.ts")).env,
  },
  "Maintain the cluster": {
    drain: async () => (await import("./commands/drain.ts")).drain,
    uncordon: async () => (await import("./commands/drain.ts")).uncordon,
    storage: async () => (await import("./commands/storage.ts")).storage,
    gpu: async () => (await import("./commands/gpu.ts")).gpu,
    upgrade: async () => (await import("./commands/upgrade.ts")).upgrade,
    plan: async () => (await import("./commands/plan.ts")).plan,
    pause: async () => (await import("./commands/plan.ts")).pause,
    resume: async () => (await import("./commands/plan.ts")).resume,
    alerts: async () => (await import("./commands/alerts.ts")).alerts,
  },
  "Secure and recover the cluster": {
    key: async () => (await import("./commands/key.ts")).key,
    audit: async () => (await import("./commands/audit.ts")).audit,
    backup: async () => (await import("./commands/backup.ts")).backup,
    recover: async () => (await import("./commands/recover.ts")).recover,
    dissolve: async () => (await import("./commands/dissolve.ts")).dissolve,
  },
};

/** An installed package has only the names of the lab's commands, to explain where they work. */
const LAB_WORDS = [
  "lab",
  "up",
  "down",
  "open",
  "shell",
  "logs",
  "info",
  "kill",
  "start",
  "partition",
  "heal",
];
const LAB_PLACEHOLDER: Command = {
  summary: "work with a test cluster on this host (needs a source checkout)",
  details: ["For details, run this in a checkout: npx cluster-os help lab"],
  args: "[ARGUMENTS...]",
  verbatim: "except-help",
  isHidden: true,
  run: () => Promise.reject(needsCheckout()),
};

/** The commands of the program that nodes install. */
export const NODE_COMMANDS: CommandTable = commandTable(
  Object.fromEntries(LAB_WORDS.map((name) => [name, LAB_PLACEHOLDER])),
);

export function commandTable<C extends Context>(lab: Readonly<Record<string, Command<C>>>): CommandTable<C> {
  const table: CommandTable<C> = {
    ...CLUSTER_COMMANDS,
    "Run a test cluster on this host (needs a source checkout)": Object.fromEntries(
      Object.entries(lab).map(([name, one]) => [name, async () => one]),
    ),
    Other: {
      completion: async () => completion(table),
      help: async () => help(table),
      version: async () => ({
        summary: "print the version",
        run: (_, { stdout, version }) => stdout.write(`${version}\n`),
      }),
    },
  };
  return table;
}

function help(table: CommandTable<never>): Command {
  return command({
    summary: "list the commands, or describe one",
    args: "[COMMAND...]",
    flags: { "--man": "print the manual page of all commands, in roff" },
    example: "backup restore",
    async run({ args, flags }, { stdout, version }) {
      const root = await loadTree(table);
      const topic = args.reduce(
        (entry: Entry, word) =>
          entry.verbatim ? entry : (childOf(entry, word) ?? rejectSubcommand(entry, word)),
        root,
      );
      stdout.write(flags.man ? renderManual(root, version) : renderHelp(topic, stdout.columns));
    },
  });
}

function completion(table: CommandTable<never>): Command {
  return command({
    summary: "print a shell completion script",
    details: [
      "To load it in the current shell:",
      "  bash   source <(cluster-os completion bash)",
      "  zsh    source <(cluster-os completion zsh), after compinit",
      "  fish   cluster-os completion fish | source",
    ],
    args: "SHELL",
    choices: [...COMPLETIONS.keys()],
    example: "bash",
    async run({ args: [shell] }, { stdout }) {
      const render = COMPLETIONS.get(shell);
      if (!render) throw new UsageError(`unknown shell "${shell}": expected bash, zsh or fish`);
      stdout.write(render(await loadTree(table)));
    },
  });
}
