import { ABANDONED_ANNOTATION, MERGE_OBJECT } from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import { tryApi } from "../cluster/api-call.ts";
import { ApiOutageError } from "../cluster/api-errors.ts";
import { annotating } from "../cluster/api-objects.ts";
import type { Context } from "../cluster/context.ts";
import type { Host } from "../cluster/hosts.ts";
import { waitForServer } from "../cluster/kubectl.ts";
import { findHost, observe } from "../cluster/site.ts";
import { waitForApi } from "../cluster/wait-for-api.ts";
import { command, type Command } from "../command-line/command.ts";

export const dissolve: Command = command({
  summary: "delete this cluster and move its nodes to another one with the same join key",
  details: [
    "Run it on a server. Use it when two clusters formed separately and both are in use. An unused cluster is merged",
    "automatically, unless the other one requires approval for new nodes.",
    "",
    "All pods and jobs stop, and every Kubernetes object is deleted. The servers archive their data in",
    "/var/lib/cluster-os/set-aside. The nodes keep their identities and join the other cluster within a few minutes, or when",
    "they are approved there. If the other cluster becomes unreachable first, nothing changes: run the command again.",
    "On a node, omit N. In a lab, N is the machine, for example m2.",
  ],
  args: "[N]",
  flags: { "--yes": "dissolve the cluster; without it, only show what would happen" },
  example: "--yes",
  async run({ args: [machine], flags }, context) {
    const server = await waitForServer([await findHost(machine, context)], context);
    const [seen] = await observe([server]);
    const { clusterId = "", problems = [], members } = seen?.status ?? {};
    if (!problems.some(({ kind }) => kind === "other-cluster")) {
      throw new CommandError(
        "cannot dissolve this cluster: no other cluster with the same join key was discovered",
        {
          hint: `${context.program} status`,
        },
      );
    }
    if (flags.yes !== true) {
      context.stdout.write(
        `cluster ${clusterId} would be deleted with everything in it, and its ${members?.alive ?? 0} nodes would join the other cluster. To proceed, add --yes\n`,
      );
      return;
    }
    await waitForApi(context, () => abandon(server, clusterId, context));
    context.stdout.write(`cluster ${clusterId} dissolves now; its nodes will join the other cluster\n`);
  },
});

/**
 * An attempt without a response may have been applied. A retry must then not reach the cluster that the node
 * has joined.
 */
async function abandon(server: Host, clusterId: string, { program, stdout }: Context): Promise<void> {
  const [seen] = await observe([server]);
  if (seen?.status === undefined) throw new ApiOutageError(seen?.statusError ?? `${server.name} is off`);
  if (seen.status.clusterId !== clusterId) return;
  const call = annotating(MERGE_OBJECT, ABANDONED_ANNOTATION, "by-hand");
  stdout.write(await tryApi(server, { what: "dissolve this cluster", program }, call));
}
