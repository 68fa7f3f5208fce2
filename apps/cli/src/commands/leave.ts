import { delay } from "@cluster-os/std/drivers";
import type { Context } from "../cluster/context.ts";
import type { LocalApi, Host } from "../cluster/hosts.ts";
import { findHost } from "../cluster/site.ts";
import { requireOtherReplicas } from "../cluster/storage/guards.ts";
import { command, type Command } from "../command-line/command.ts";
import { openProgress } from "../output/progress.ts";

export const leave: Command = command({
  summary: "remove a node from the cluster until `join`",
  details: [
    "The node's pods move to other nodes. It stays out of the cluster across reboots, and keeps its identity and index.",
    "A server is first replaced by a worker; if no worker can replace it, the command fails and shows why.",
    "A cluster of three nodes continues with one server instead.",
    "The command also fails if the node holds the last copy of shared files, even with --anyway.",
    "To cancel, interrupt the command before the node stops its workloads.",
    "On a node, omit N. In a lab, N is the machine, for example m2.",
  ],
  args: "[N]",
  flags: {
    "--anyway": "leave without a replacement, so that etcd has fewer voters; the last server cannot leave",
  },
  async run({ args: [machine], flags }, context) {
    const host = await findHost(machine, context);
    const api = await host.api();
    await requireOtherReplicas(host, context);
    await warnOfFewVoters(api, flags.anyway === true, context);
    const finished = new AbortController();
    const progressTask = showProgress(host, context, finished.signal);
    try {
      const { name, clusterId } = await requestLeave(api, flags.anyway ?? false);
      context.stdout.write(`${name} has left cluster ${clusterId}\n`);
      return;
    } finally {
      finished.abort();
      await progressTask;
    }
  },
});

/** The warning comes first, because a node that has left cannot see the remaining voters. */
async function warnOfFewVoters(api: LocalApi, anyway: boolean, context: Context): Promise<void> {
  const { name, controlPlane } = await api.status();
  const { voters } = controlPlane;
  const isVoter = voters.some((voter) => voter.name === name);
  if (!isVoter || voters.length < 2 || voters.length > 3) return;
  const members = (await api.members()).filter(({ status }) => status !== "left" && status !== "removed");
  // A larger cluster waits for a replacement.
  if (members.length > 3 && !anyway) return;
  context.stderr.write(
    `Warning: unless a worker replaces ${name}, fewer than three etcd voters remain. The Kubernetes API then stops if one of them is powered off.\n`,
  );
}

function requestLeave(api: LocalApi, anyway: boolean) {
  return api.leave(anyway ? { anyway } : {});
}

/** Shows progress, because the promotion of a replacement takes half a minute. */
async function showProgress(host: Host, context: Context, signal: AbortSignal): Promise<void> {
  const progress = openProgress(context.stderr, () => context.clock.now());
  let reported: string | undefined;
  while (!signal.aborted) {
    await delay(context.pollMs, signal).catch(() => undefined);
    if (signal.aborted) break;
    const status = await (await host.api()).status(signal).catch(() => undefined);
    if (status?.leaving === undefined || status.leaving === reported) continue;
    reported = status.leaving;
    progress.step(reported);
  }
  progress.end();
}
