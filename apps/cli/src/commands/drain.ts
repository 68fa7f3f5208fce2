import { ClusterNode, RETIRING_LABEL, PLACEHOLDER_LABEL, type Retiring } from "@cluster-os/api";
import { resourceOfDefinition, RESOURCES } from "@cluster-os/kube/resource";
import { CommandError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { tryApi, type ApiCall } from "../cluster/api-call.ts";
import type { Context } from "../cluster/context.ts";
import type { Observation } from "../cluster/hosts.ts";
import { findServer, kubectlCommand } from "../cluster/kubectl.ts";
import { findNode, findSite, observe } from "../cluster/site.ts";
import { StopGuard } from "../cluster/storage/guards.ts";
import { waitForApi } from "../cluster/wait-for-api.ts";
import { command, type Command } from "../command-line/command.ts";
import { openProgress } from "../output/progress.ts";

const CLUSTER_NODES = resourceOfDefinition(ClusterNode);

/** Covers a promotion, a demotion, and the time for which a candidate must be healthy. */
const HAND_OVER_TIMEOUT_MS = 600_000;
/** After a role change, no worker is a candidate until it reports again. So a lack of candidates counts only after this time. */
const BLOCKED_MS = 15_000;

export const drain: Command = command({
  summary: "prepare a node for maintenance",
  details: [
    "Cordons the node and evicts its pods. If it is a server, a worker is promoted to replace it. The node stays a member and",
    "can then be powered off. Run `uncordon` afterwards. NODE is a node name, or in a lab a machine such as m3.",
    "A cluster of three nodes has only one server while a node is drained.",
    "With shared storage, it also waits until Ceph can do without the node. If fewer than three nodes store data, /home may",
    "stall while the node is off, and the command asks for confirmation.",
  ],
  args: "NODE",
  flags: {
    "--anyway": "demote the server even if no worker can replace it, which leaves fewer etcd voters",
    "--yes": "accept that stall without being asked",
    "--end": "the same as `uncordon`",
  },
  example: "n-k3vq7xw2ma",
  async run({ args: [word], flags }, context) {
    const node = await findNode(word, context);
    if (flags.end === true) return setRetiring(node, undefined, context);
    const storage = new StopGuard(node, flags.yes === true, context);
    await storage.confirmOutage();
    const progress = openProgress(context.stdout, () => context.clock.now());
    await setRetiring(node, flags.anyway === true ? "anyway" : "when-replaced", context);
    progress.step(`${node} is cordoned`);
    await evict(node, context);
    progress.step("its pods are evicted");
    const voters = await handOver(node, context, (what) => progress.step(what));
    progress.step("it is not a control-plane node");
    await storage.waitUntilSafe((what) => progress.step(what));
    progress.end();
    warnOfFewVoters(voters, context);
    context.stdout.write(
      `${node} can be powered off; when it is back, run on a server: ${context.program} uncordon ${node}\n`,
    );
    return 0;
  },
});

export const uncordon: Command = command({
  summary: "return a node to service after `drain`",
  details: [
    "The node accepts workloads again and can become a server. NODE is a node name, or in a lab a machine such as m3.",
  ],
  args: "NODE",
  example: "n-k3vq7xw2ma",
  async run({ args: [word] }, context) {
    return setRetiring(await findNode(word, context), undefined, context);
  },
});

/** Writes the desired state into the node's ClusterNode; the servers and the operator apply it. */
async function setRetiring(node: string, retiring: Retiring | undefined, context: Context): Promise<number> {
  const patch = {
    metadata: { labels: { [RETIRING_LABEL]: retiring ?? null } },
    spec: { unschedulable: retiring === undefined ? null : true },
  };
  const call: ApiCall<boolean> = async (client) => {
    const before = await client.get(CLUSTER_NODES, { name: node });
    const after = await client.patch(CLUSTER_NODES, { name: node }, patch);
    return after.metadata.resourceVersion !== before.metadata.resourceVersion;
  };
  const options = {
    what: `${retiring === undefined ? "uncordon" : "cordon"} ${node}`,
    program: context.program,
  };
  const { hosts } = await findSite(context);
  const isChanged = await waitForApi(context, async () =>
    tryApi(await findServer(hosts, context), options, call),
  );
  context.stdout.write(
    `clusternode.${ClusterNode.group}/${node} patched${isChanged ? "" : " (no change)"}\n`,
  );
  return 0;
}

async function evict(node: string, context: Context): Promise<void> {
  const words = [
    "drain",
    node,
    "--ignore-daemonsets",
    "--delete-emptydir-data",
    `--pod-selector=!${PLACEHOLDER_LABEL}`,
    "--timeout=300s",
  ];
  const { hosts } = await findSite(context);
  await waitForApi(context, async () => {
    const server = await findServer(hosts, context);
    const exitCode = await server.run(kubectlCommand(words));
    if (exitCode === 0) return;
    // kubectl's progress and error went to the terminal, so another request has to show whether the API is the cause.
    await tryApi(server, { what: `drain ${node}`, program: context.program }, (client) =>
      client.find(RESOURCES.node, { name: node }),
    );
    throw new CommandError(`kubectl drain failed with exit code ${exitCode}; its error is shown above`);
  });
}

/** Waits until the node is not a server, and returns the names of the remaining voters. */
async function handOver(
  node: string,
  context: Context,
  report: (what: string) => void,
): Promise<readonly string[]> {
  const { hosts } = await findSite(context);
  const deadline = context.clock.now() + HAND_OVER_TIMEOUT_MS;
  let reported: string | undefined;
  let blockedSince: number | undefined;
  for (;;) {
    const seen = await observe(hosts);
    if (isOut(node, seen)) return votersOf(seen);
    const autopilots = seen.flatMap(({ status }) => status?.controlPlane.autopilot ?? []);
    const autopilot = autopilots.find(({ isLeader }) => isLeader) ?? autopilots[0];
    blockedSince = autopilot?.held === node ? (blockedSince ?? context.clock.now()) : undefined;
    if (autopilot && blockedSince !== undefined && context.clock.now() - blockedSince >= BLOCKED_MS) {
      throw cannotDemote(node, autopilot.reason, context);
    }
    if (autopilot !== undefined && autopilot.reason !== reported) report((reported = autopilot.reason));
    if (context.clock.now() > deadline) {
      throw new CommandError(
        `${node} is still a control-plane node: ${reported ?? "no server reported a reason"}`,
        {
          hint: `${context.program} plan`,
        },
      );
    }
    await delay(context.pollMs);
  }
}

/** In a cluster of three, two voters are only a step: autopilot demotes a second server after the command has exited. */
function warnOfFewVoters(voters: readonly string[], { stderr }: Context): void {
  if (voters.length === 1)
    stderr.write(
      `Warning: ${voters.join()} is the only etcd voter. The Kubernetes API stops if that node is powered off.\n`,
    );
  if (voters.length === 2)
    stderr.write(
      `Warning: ${voters.join(" and ")} are the remaining etcd voters, and a cluster of three demotes one of them too. ` +
        "The Kubernetes API can stop if either is powered off.\n",
    );
}

/** The shortest list of voters that a node reports, because a longer one may be from before the last demotion. */
function votersOf(seen: readonly Observation[]): readonly string[] {
  const lists = seen
    .map(({ status }) => status?.controlPlane.voters ?? [])
    .filter(({ length }) => length > 0);
  return (lists.toSorted((one, other) => one.length - other.length)[0] ?? []).map(({ name }) => name);
}

/**
 * Checks the member list of every node that has one. The node's own role is not enough: it reports being a worker as soon as that is
 * decided, while it is still a voter.
 */
function isOut(node: string, seen: readonly Observation[]): boolean {
  const planes = seen.flatMap(({ status }) => status?.controlPlane ?? []);
  const informed = planes.filter(({ voters }) => voters.length > 0);
  return (
    informed.length > 0 &&
    informed.every(({ voters }) => !voters.some(({ name }) => name === node)) &&
    planes.every(({ autopilot }) => !autopilot?.servers.includes(node))
  );
}

function cannotDemote(node: string, reason: string, { program }: Context): CommandError {
  return new CommandError(`${node} cannot be demoted: ${reason}`, {
    hint: `${program} drain ${node} --anyway, which leaves fewer etcd voters; or cancel with ${program} uncordon ${node}`,
  });
}
