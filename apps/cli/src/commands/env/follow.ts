import { SoftwareEnvironment, type SoftwareEnvironmentObject } from "@cluster-os/api";
import { describeError, CommandError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { readObject } from "../../cluster/api-objects.ts";
import type { Context } from "../../cluster/context.ts";
import { findServer } from "../../cluster/kubectl.ts";
import { findSite } from "../../cluster/site.ts";
import { variantsOf, viewOf, type EnvironmentView } from "../../output/environments.ts";
import { withStages } from "./progress.ts";

/** Longer than the failover of a server. */
const API_TIMEOUT_MS = 180_000;
const STALL_MINUTES = 30;
/** Each poll competes with the build. */
const POLL_FACTOR = 4;
const FINAL_STAGES = ["Ready", "Failed", "Unused"];

/** Shows the progress until the environment is Ready or Failed, and no other architecture is being built. */
export function follow(name: string, context: Context): Promise<EnvironmentView> {
  const { clock, pollMs } = context;
  return withStages(context, async (report) => {
    let last = { state: "", since: clock.now() };
    for (;;) {
      const view = await poll(name, context);
      if (view === undefined || view.stage === "Deleting") throw new CommandError(`${name} was removed`);
      const current = unfinishedPartOf(view);
      if (current === undefined) return view;
      report(current.stage, current.message);
      const state = `${current.stage}: ${current.message}`;
      if (state !== last.state) last = { state, since: clock.now() };
      else if (clock.now() - last.since > STALL_MINUTES * 60_000)
        throw stoppedWaiting(name, `no progress for ${STALL_MINUTES} minutes (${state})`, context);
      await delay(pollMs * POLL_FACTOR);
    }
  });
}

/** Another architecture is not awaited while it has no node to build on, because its nodes may be switched off. */
function unfinishedPartOf(view: EnvironmentView): Pick<EnvironmentView, "stage" | "message"> | undefined {
  if (!FINAL_STAGES.includes(view.stage)) return view;
  const other = view.architectures?.find(
    ({ stage, buildNode, nodes }) =>
      !FINAL_STAGES.includes(stage) && (buildNode !== undefined || (stage !== "Pending" && nodes !== "0/0")),
  );
  return other && { stage: other.stage, message: `${other.architecture}: ${other.message ?? ""}` };
}

export function failureOf(view: EnvironmentView, { program }: Context): CommandError {
  const { name, id } = view;
  const message = variantsOf(view)
    .filter(({ stage }) => stage === "Failed")
    .map((one) => `${one.architecture ? `${one.architecture}: ` : ""}${one.message ?? ""}`)
    .join("\n");
  const kept = id === undefined ? "" : `; version ${id} stays in use`;
  return new CommandError(`the build of ${name} failed${kept}:\n${message.replaceAll(/^/gm, "  ")}`, {
    hint: `fix the cause, then run \`${program} env update ${name} -f FILE\` or \`${program} env retry ${name}\``,
  });
}

async function poll(name: string, context: Context): Promise<EnvironmentView | undefined> {
  const end = context.clock.now() + API_TIMEOUT_MS;
  for (;;) {
    try {
      const server = await findServer((await findSite(context)).hosts, context);
      const query = { resource: SoftwareEnvironment, timeoutSeconds: 30 };
      const list = await readObject<{ readonly items: readonly SoftwareEnvironmentObject[] }>(server, query);
      if (list === undefined) throw new CommandError(`the API does not serve ${SoftwareEnvironment.plural}`);
      const live = list.items.find(({ metadata }) => metadata.name === name);
      return live && viewOf(live);
    } catch (error) {
      if (context.clock.now() >= end) throw stoppedWaiting(name, describeError(error), context);
      await delay(context.pollMs * POLL_FACTOR);
    }
  }
}

function stoppedWaiting(name: string, reason: string, { program }: Context): CommandError {
  return new CommandError(`stopped waiting for ${name}, which the cluster continues to build: ${reason}`, {
    hint: `${program} env show ${name} --wait`,
  });
}
