import { ClusterNode } from "@cluster-os/api";
import type { Context } from "../cluster/context.ts";
import { findNode } from "../cluster/site.ts";
import { StopGuard } from "../cluster/storage/guards.ts";
import { command, type Command } from "../command-line/command.ts";
import { openProgress } from "../output/progress.ts";
import { DrainCluster } from "./drain/cluster.ts";
import { HandOver } from "./drain/hand-over.ts";
import { planSlurm, readyHubComponents } from "./drain/safety.ts";
import { askConsent, clearWork } from "./drain/users.ts";
import { waitUntilClear } from "./drain/waiting.ts";
import type { Consent } from "./drain/work.ts";

export const drain: Command = command({
  summary: "prepare a node for maintenance",
  details: [
    "Cordons the node, waits for its jobs and notebooks, evicts its pods, and reports when it can be powered off. Run",
    "`uncordon` afterwards. NODE is a node name, or in a lab a machine such as m3.",
    "On a terminal, it asks whether to stop the notebooks. In a script, it waits for them.",
    "A spare worker replaces a server. Without one, the server stays an etcd member, and no second server can be drained.",
    "With shared storage, it also waits until Ceph can do without the node. If fewer than three nodes store data, /home may",
    "stall while the node is off, and the command asks for confirmation.",
  ],
  args: "NODE",
  flags: {
    "--requeue": "do not wait for jobs: requeue them, so that they start again from the beginning",
    "--stop-notebooks": "stop notebooks without asking",
    "--anyway":
      "go on while slurmctld is down, and demote a server even if no worker can replace it, which leaves fewer etcd voters",
    "--yes": "ask nothing: accept that stall, and wait for notebooks",
    "--end": "the same as `uncordon`",
  },
  example: "n-k3vq7xw2ma",
  async run({ args: [word], flags }, context) {
    const node = await findNode(word, context);
    if (flags.end === true) return returnToService(node, context);
    const cluster = new DrainCluster(node, context);
    const handOver = new HandOver(cluster, flags.anyway === true);
    const storage = new StopGuard(node, flags.yes === true, context);
    const mayBeDemoted = await handOver.prepare();
    await storage.confirmOutage();
    const consent = await askConsent(cluster, flags);

    const progress = openProgress(context.stdout, () => context.clock.now());
    const step = (what: string): void => progress.step(what);
    const retiring = flags.anyway === true ? "anyway" : "when-replaced";
    // A demotion stops an API server and deletes the administrator's kubeconfig, which the next steps may be using.
    reportPatch(node, await cluster.setState(true, mayBeDemoted ? undefined : retiring), context);
    step(`${node} is cordoned`);
    await waitUntilClear(cluster, step, () => clearWork(cluster, consent));
    step(consent.mayIgnoreSlurm ? "it runs no notebook, but may run jobs" : "it runs no job or notebook");
    const outage = await moveServices(cluster, step, flags.anyway === true, consent);

    if (mayBeDemoted) await cluster.setState(true, retiring);
    await waitUntilClear(cluster, step, handOver.check);
    const stays = handOver.voters.includes(node);
    step(
      stays
        ? "it stays an etcd member, and the other servers have a quorum"
        : "it is not a control-plane node",
    );
    await storage.waitUntilSafe(step);
    // Another server may have failed during that wait.
    if (stays) await waitUntilClear(cluster, step, handOver.check);
    progress.end();
    handOver.warnOfFewVoters();
    context.stdout.write(
      `${node} can be powered off${outage ? `, but ${outage}` : ""}; when it is back, run on a server: ${context.program} uncordon ${node}\n`,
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
    return returnToService(await findNode(word, context), context);
  },
});

async function returnToService(node: string, context: Context): Promise<number> {
  reportPatch(node, await new DrainCluster(node, context).setState(false, undefined), context);
  return 0;
}

function reportPatch(node: string, isChanged: boolean, { stdout }: Context): void {
  stdout.write(`clusternode.${ClusterNode.group}/${node} patched${isChanged ? "" : " (no change)"}\n`);
}

/** Evicts the pods, and waits until SLURM and the hub run elsewhere. Returns what stops while the node is off. */
async function moveServices(
  cluster: DrainCluster,
  step: (what: string) => void,
  anyway: boolean,
  { mayIgnoreSlurm }: Consent,
): Promise<string | undefined> {
  const { node } = cluster;
  const moving = readyHubComponents(await cluster.hubPods(), (name) => name === node);
  await cluster.evict();
  step("its pods are evicted");
  let outage: string | undefined;
  await waitUntilClear(cluster, step, async () => {
    const slurm = planSlurm(node, await cluster.slurm(), await cluster.nodes(), anyway);
    outage = slurm.outage;
    if (slurm.wait !== undefined && !mayIgnoreSlurm) return { reason: slurm.wait };
    const moved = readyHubComponents(await cluster.hubPods(), (name) => name !== node);
    return moving.every((one) => moved.includes(one))
      ? undefined
      : { reason: "JupyterHub is starting on another node" };
  });
  return mayIgnoreSlurm
    ? "slurmctld did not respond, and any job that still runs there will be interrupted"
    : outage;
}
