import { UsageError } from "@cluster-os/std";
import type { Context } from "../cluster/context.ts";
import { needsCheckout } from "../cluster/site.ts";
import { command, type Command } from "../command-line/command.ts";
import { COMPLETIONS } from "../command-line/completion.ts";
import { renderHelp, renderManual } from "../command-line/help.ts";
import { childOf, loadTree, rejectSubcommand, type CommandTable, type Entry } from "../command-line/tree.ts";

const CLUSTER_COMMANDS: CommandTable = {
  "Inspect the cluster": {
    status: async () => (await import("./status.ts")).status,
    members: async () => (await import("./members.ts")).members,
    doctor: async () => (await import("./doctor.ts")).doctor,
    selftest: async () => (await import("./selftest.ts")).selftest,
    "support-bundle": async () => (await import("./support-bundle.ts")).supportBundle,
    firewall: async () => (await import("./firewall.ts")).firewall,
    kubectl: async () => (await import("./kubectl.ts")).kubectl,
    kubeconfig: async () => (await import("./kubeconfig.ts")).kubeconfig,
    image: async () => (await import("./image.ts")).image,
  },
  "Add and remove nodes": {
    "join-key": async () => (await import("./join-key.ts")).joinKey,
    config: async () => (await import("./config.ts")).config,
    netboot: async () => (await import("./netboot.ts")).netboot,
    pending: async () => (await import("./pending.ts")).pending,
    approve: async () => (await import("./approve.ts")).approve,
    leave: async () => (await import("./leave.ts")).leave,
    join: async () => (await import("./join.ts")).join,
    revoke: async () => (await import("./revoke.ts")).revoke,
  },
  "Manage users and software": {
    user: async () => (await import("./user.ts")).user,
    group: async () => (await import("./group.ts")).group,
    env: async () => (await import("./env.ts")).env,
    package: async () => (await import("./package.ts")).packageCommand,
  },
  "Maintain the cluster": {
    describe: async () => (await import("./describe.ts")).describe,
    drain: async () => (await import("./drain.ts")).drain,
    uncordon: async () => (await import("./drain.ts")).uncordon,
    shutdown: async () => (await import("./shutdown.ts")).shutdown,
    storage: async () => (await import("./storage.ts")).storage,
    mount: async () => (await import("./mount.ts")).mount,
    gpu: async () => (await import("./gpu.ts")).gpu,
    upgrade: async () => (await import("./upgrade.ts")).upgrade,
    plan: async () => (await import("./plan.ts")).plan,
    pause: async () => (await import("./plan.ts")).pause,
    resume: async () => (await import("./plan.ts")).resume,
    alerts: async () => (await import("./alerts.ts")).alerts,
  },
  "Secure and recover the cluster": {
    key: async () => (await import("./key.ts")).key,
    audit: async () => (await import("./audit.ts")).audit,
    backup: async () => (await import("./backup.ts")).backup,
    recover: async () => (await import("./recover.ts")).recover,
    dissolve: async () => (await import("./dissolve.ts")).dissolve,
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
