import type { ClusterStatus } from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import { pickBestInformed } from "../cluster/best-informed.ts";
import type { Context } from "../cluster/context.ts";
import { describeSupport } from "../cluster/end-of-support.ts";
import { describeOverview } from "../cluster/overview.ts";
import { findSite, observe, type Site } from "../cluster/site.ts";
import { command, OUTPUT, type Command } from "../command-line/command.ts";
import { describeEnvironments } from "./status/environments.ts";
import { describeJupyter } from "./status/jupyter.ts";
import { describeStorage } from "./status/storage.ts";
import { renderStatus, type NamedObservation } from "./status/views.ts";
import { describeRelease } from "./upgrade-release.ts";

export const status: Command = command({
  summary: "show the cluster's nodes, control plane, mesh, storage, software and problems",
  details: [
    "On a node, it queries that node. On a lab host, it queries all machines.",
    "Root also sees JupyterHub's address, the fingerprint of the cluster's CA and, if there is one, the setup code.",
    "For storage as JSON, use `kubectl get sharedfilesystem -o json`.",
  ],
  flags: OUTPUT,
  async run({ flags }, context) {
    const site = await findSite(context);
    const seen = await observeWithNames(site);
    const cluster = await readCluster(site, seen);
    if (flags.output === "json") {
      if (cluster === undefined) throw noResponseError(seen, context);
      context.stdout.write(`${JSON.stringify(cluster, undefined, 2)}\n`);
      return;
    }
    if (site.kind === "node" && cluster === undefined) throw noResponseError(seen, context);
    context.stdout.write(
      renderStatus(seen, cluster, { nowMs: context.clock.wallTime(), program: context.program }),
    );
    const release = await describeRelease(pickBestInformed(site.hosts, seen), context.clock.wallTime());
    if (release !== "") context.stdout.write(`\n${release}`);
    const storage = await describeStorage(site.hosts, seen, { cluster, nowMs: context.clock.wallTime() });
    if (storage !== "") context.stdout.write(`\n${storage}`);
    const environments = await describeEnvironments(pickBestInformed(site.hosts, seen));
    if (environments !== "") context.stdout.write(`\n${environments}`);
    const jupyter = await describeJupyter(pickBestInformed(site.hosts, seen), context.clock.wallTime());
    if (jupyter !== "") context.stdout.write(`\n${jupyter}`);
    const overview = await describeOverview(pickBestInformed(site.hosts, seen), context.clock.wallTime());
    if (overview !== "") context.stdout.write(`\n${overview}`);
    const support = await describeSupport(pickBestInformed(site.hosts, seen), context.clock.wallTime());
    if (support !== "") context.stdout.write(`\n${support}`);
  },
});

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
