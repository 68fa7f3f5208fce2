import { CommandError, UsageError } from "@cluster-os/std";
import type { Context } from "../../../cluster/context.ts";
import { command, NO_WAIT, OUTPUT, type Command } from "../../../command-line/command.ts";
import { GroupApi } from "../../group/api.ts";
import { issueLinks } from "../links.ts";
import { applyPlan, readState, waitForAccounts } from "./apply.ts";
import { groupsProblem, readPeople } from "./people.ts";
import { planImport, type Plan } from "./plan.ts";
import { MAX_SHEET_BYTES } from "./sheet.ts";
import { importView, renderLinks, renderPlan } from "./view.ts";

const MAX_PROBLEMS = 20;

export const importUsers: Command = command({
  summary: "add the people in a CSV file, and print their links",
  details: [
    "The columns are user name or email, and optionally full name, group and ssh key. The limits are 500 people and 256 KiB.",
  ],
  args: "FILE",
  flags: {
    "--group NAME...": "add everyone to this group, and create it if needed",
    "--dry-run": "only show the plan",
    "--new-links": "replace the links that have not been used",
    "--yes": "do not ask for confirmation",
    ...NO_WAIT,
    ...OUTPUT,
  },
  example: "class.csv --group course",
  async run({ args: [path], flags, print }, context) {
    const { group = [] } = flags;
    const usage = groupsProblem(group);
    if (usage !== undefined) throw new UsageError(usage);
    const { people, notes, problems } = readPeople(await context.readFile(path, MAX_SHEET_BYTES + 1));
    rejectProblems(path, problems);

    const groups = await GroupApi.open(context);
    const api = groups.users;
    const hub = await api.jupyterHub();
    // During an upgrade, the API may not serve groups yet.
    const hasGroups = group.length > 0 || people.some((person) => person.groups.length > 0);
    const state = await readState(api, hasGroups ? groups : undefined, context);
    const plan = planImport(people, group, flags["new-links"] ? { ...state, withLink: new Set() } : state);
    rejectProblems(path, plan.problems);
    // The plan stays visible when the links are redirected to a file.
    const screen = flags["dry-run"] && flags.output !== "json" ? context.stdout : context.stderr;
    screen.write(notes.map((note) => `${note}\n`).join("") + renderPlan(plan, hub !== undefined));
    if (flags["dry-run"]) return print(importView(plan), "This was a dry run; nothing was changed.");
    if (!flags.yes) await confirmPlan(plan, context);

    const withoutPassword = await applyPlan(plan, state, api, groups);
    const links = hub && (await issueLinks(api, hub, withoutPassword, context));
    const noHub = `Without JupyterHub there are no links. Set passwords with: ${context.program} user passwd NAME`;
    // Only digests are stored, so the links are printed before anything else can fail.
    print(importView(plan, links), links ? renderLinks(plan, links) : noHub);
    if (flags["no-wait"]) return;
    context.stderr.write("Waiting for the accounts on the nodes ...\n");
    await waitForAccounts(plan, api, context);
    context.stderr.write("The accounts are ready.\n");
  },
});

function rejectProblems(path: string, problems: readonly string[]): void {
  if (problems.length === 0) return;
  const more = problems.length > MAX_PROBLEMS ? [`and ${problems.length - MAX_PROBLEMS} more`] : [];
  throw new CommandError(
    [`cannot import ${path}, so no user was added:`, ...problems.slice(0, MAX_PROBLEMS), ...more].join(
      "\n  ",
    ),
  );
}

/** A script needs --yes only to hand over the files of a removed user or group. */
async function confirmPlan({ steps, restored }: Plan, { confirm, stdin }: Context): Promise<void> {
  const hasChanges = steps.some(({ existing, joins }) => !existing || joins.length > 0);
  const needsConfirmation = restored.length > 0 || (hasChanges && stdin().isTTY === true);
  if (!needsConfirmation || (await confirm?.("Import?"))) return;
  throw new CommandError("no user was added, because the plan was not confirmed", {
    hint: "the same command with --yes",
  });
}
