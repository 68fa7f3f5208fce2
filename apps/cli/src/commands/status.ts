import type { ClusterProblem, ClusterStatus } from "@cluster-os/api";
import { supportWarnings } from "@cluster-os/api/end-of-support";
import { CommandError } from "@cluster-os/std";
import { pickBestInformed } from "../cluster/best-informed.ts";
import type { Context } from "../cluster/context.ts";
import { describeSupport, readRunningVersions } from "../cluster/end-of-support.ts";
import type { Host } from "../cluster/hosts.ts";
import { pickServer } from "../cluster/kubectl.ts";
import { readIngressProblems } from "../cluster/ingress.ts";
import { describeOverview, readOverview } from "../cluster/overview.ts";
import { findSite, observe, type Site } from "../cluster/site.ts";
import { command, OUTPUT, type Command } from "../command-line/command.ts";
import { describeEnvironments } from "./status/environments.ts";
import { describeJupyter } from "./status/jupyter.ts";
import { readStuckPods } from "./status/pods.ts";
import { collectFindings, doubtOf, type NamedObservation } from "./status/problems.ts";
import { describeStorage } from "./status/storage.ts";
import { renderStatus } from "./status/views.ts";
import { describeHosts } from "./package.ts";
import { describeRelease } from "./upgrade-release.ts";

export const status: Command = command({
  summary: "show the cluster's nodes, control plane, mesh, storage, software and problems",
  details: [
    "On a node, it queries that node. On a lab host, it queries all machines.",
    "Root also sees JupyterHub's address, the fingerprint of the cluster's CA and, if there is one, the setup code.",
    "In JSON, `problems` is empty only if the cluster is known to work.",
    "For storage as JSON, use `kubectl get sharedfilesystem -o json`.",
  ],
  flags: OUTPUT,
  async run({ flags }, context) {
    const site = await findSite(context);
    const seen = await observeWithNames(site);
    const cluster = await readCluster(site, seen);
    const isJson = flags.output === "json";
    if (cluster === undefined && (isJson || site.kind === "node")) throw noResponseError(seen, context);
    const host = pickBestInformed(site.hosts, seen);
    const nowMs = context.clock.wallTime();
    const server = pickServer(site.hosts, seen);
    const others = (await Promise.all([readStuckPods(server, nowMs), readIngressProblems(server)])).flat();
    const findings = collectFindings(seen, cluster, { program: context.program, others });
    if (isJson) {
      const notices = [...findings.notices, ...(await readOtherNotices(host, nowMs))];
      context.stdout.write(`${JSON.stringify({ ...cluster, ...findings, notices }, undefined, 2)}\n`);
      return;
    }
    context.stdout.write(renderStatus(seen, cluster, { nowMs, findings }));
    const sections: readonly ((now: number) => Promise<string>)[] = [
      (now) => describeRelease(host, now),
      () => describeHosts(host),
      (now) => describeStorage(site.hosts, seen, { cluster, nowMs: now }),
      () => describeEnvironments(host, cluster),
      (now) => describeJupyter(host, now, doubtOf(cluster, "hub")),
      (now) => describeOverview(host, now),
      (now) => describeSupport(host, now),
    ];
    for (const section of sections) {
      const text = await section(context.clock.wallTime());
      if (text !== "") context.stdout.write(`\n${text}`);
    }
  },
});

/** The notices that have sections of their own in the text. */
async function readOtherNotices(host: Host | undefined, nowMs: number): Promise<readonly ClusterProblem[]> {
  const [overview, versions] = await Promise.all([
    readOverview(host, nowMs),
    host && readRunningVersions(host),
  ]);
  return [
    ...(overview?.alerts ?? []).map((message) => ({ kind: "alert", message })),
    ...supportWarnings(versions ?? {}, nowMs).map(({ message }) => ({ kind: "end-of-support", message })),
  ];
}

async function observeWithNames(site: Site): Promise<readonly NamedObservation[]> {
  const observations = await observe(site.hosts);
  return Promise.all(
    observations.map(async (observation) => {
      const machine =
        site.kind === "lab" ? site.hosts.find(({ name }) => name === observation.machine) : undefined;
      const lastName = observation.status?.name ?? (await machine?.lastNodeName());
      return { ...observation, lastName };
    }),
  );
}

/** Queries the cluster status from the best-informed node. */
async function readCluster(
  site: Site,
  seen: readonly NamedObservation[],
): Promise<ClusterStatus | undefined> {
  return (await pickBestInformed(site.hosts, seen)?.api())?.cluster();
}

function noResponseError(seen: readonly NamedObservation[], { program }: Context): CommandError {
  const [first] = seen;
  const reason = first?.statusError ?? "all lab machines are off";
  return new CommandError(`cannot get the cluster status from any node: ${reason}`, {
    hint: `${program} doctor`,
  });
}
