import { AUTOPILOT_PAUSE_ANNOTATION, ROLES_OBJECT, type AutopilotStatus } from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import { callApi } from "../cluster/api-call.ts";
import { annotating } from "../cluster/api-objects.ts";
import type { Context } from "../cluster/context.ts";
import { waitForServer } from "../cluster/kubectl.ts";
import { findSite, observe } from "../cluster/site.ts";
import { command, OUTPUT, type Command } from "../command-line/command.ts";
import { renderAutopilot } from "./status/views.ts";

export const plan: Command = command({
  summary: "show autopilot's next change to the control plane, or why it is waiting",
  details: ["It changes nothing. Use `pause` to stop autopilot from making the change."],
  flags: OUTPUT,
  async run({ print }, context) {
    const autopilot = await readPlan(context);
    print(autopilot, renderPlan(autopilot));
  },
});

export const pause: Command = command({
  summary: "stop autopilot from changing the control plane",
  details: [
    "`status` and `plan` show the reason until you run `resume`. A change that is already in progress continues.",
  ],
  args: "[REASON...]",
  example: "replacing the switch",
  verbatim: "except-help",
  async run({ args }, context) {
    const reason = args.join(" ") || "by hand";
    const done = `Autopilot pauses within seconds. To resume it, run: ${context.program} resume`;
    return setPause(reason, done, context);
  },
});

export const resume: Command = command({
  summary: "resume autopilot after `pause`",
  run(_, context) {
    return setPause(null, "Autopilot resumes within seconds.", context);
  },
});

async function setPause(reason: string | null, done: string, context: Context): Promise<number> {
  const { hosts } = await findSite(context);
  const server = await waitForServer(hosts, context);
  const what = reason === null ? "resume autopilot" : "pause autopilot";
  const call = annotating(ROLES_OBJECT, AUTOPILOT_PAUSE_ANNOTATION, reason);
  // Standard output has only this line, which scripts may read.
  context.stdout.write(await callApi(server, context, what, call));
  context.stderr.write(`${done}\n`);
  return 0;
}

/** Returns the leader's plan, or else that of any server. */
async function readPlan(context: Context): Promise<AutopilotStatus> {
  const { hosts } = await findSite(context);
  const plans = (await observe(hosts)).flatMap(({ status }) => status?.controlPlane.autopilot ?? []);
  const found = plans.find(({ isLeader }) => isLeader) ?? plans[0];
  if (found) return found;
  throw new CommandError("cannot get autopilot's plan: no server responded with one", {
    hint: `${context.program} status`,
  });
}

function renderPlan(autopilot: AutopilotStatus): string {
  const servers = `Servers: ${autopilot.servers.join(", ")}\n`;
  return renderAutopilot(autopilot) + servers;
}
