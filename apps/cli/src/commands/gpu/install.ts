import { ClusterNode, type ClusterNodeObject, type ReleaseRequest } from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import { readObject } from "../../cluster/api-objects.ts";
import type { Context } from "../../cluster/context.ts";
import type { Host } from "../../cluster/hosts.ts";
import { waitForServer } from "../../cluster/kubectl.ts";
import { findNode, findSite } from "../../cluster/site.ts";
import { waitForApi } from "../../cluster/wait-for-api.ts";
import { followRelease } from "../upgrade-release.ts";
import { planDrivers } from "./plan.ts";
import { runTestJob } from "./test-job.ts";

type Request = Pick<ReleaseRequest, "confirmed" | "acceptStall" | "timeoutSeconds">;

/** Installs the driver on the named node, or on all that need it, and returns the exit code. */
export async function installDriver(
  word: string | undefined,
  request: Request,
  context: Context,
): Promise<number> {
  const { stdout, stderr, program } = context;
  const name = word === undefined ? undefined : await findNode(word, context);
  const { kind, hosts } = await findSite(context);
  const server = await waitForServer(hosts, context);
  const { install, working, skipped } = planDrivers(await readNodes(server, name, context));
  if (install.length + working.length === 0) {
    if (skipped.length > 0) throw new CommandError(`nothing was installed:\n  ${skipped.join("\n  ")}`);
    throw new CommandError(name === undefined ? "no node has an NVIDIA card" : `${name} has no NVIDIA card`, {
      hint: "lspci -d 10de: on the node; if that lists nothing, check the card's slot and power cable",
    });
  }
  for (const line of skipped) stderr.write(`Skipped: ${line}\n`);
  for (const node of working) stdout.write(`${node} already has the driver\n`);
  if (install.length > 0) {
    const api = await server.api();
    if (request.confirmed && kind === "node" && install.includes((await api.status()).name))
      stdout.write(
        `This node reboots too. The installation continues; check it with: ${program} upgrade status\n`,
      );
    const report = await api.updateDebian({ ...request, driver: "nvidia", nodes: [...install] });
    const exitCode = await followRelease(report, "text", context);
    if (exitCode !== 0) return exitCode;
  }
  if (!request.confirmed) return 0;
  let exitCode = 0;
  for (const node of [...install, ...working]) {
    const { isFailed, text } = await runTestJob(node, await waitForServer(hosts, context), context);
    (isFailed ? stderr : stdout).write(`${node}: ${text}\n`);
    if (isFailed) exitCode = 1;
  }
  return exitCode;
}

async function readNodes(
  server: Host,
  name: string | undefined,
  context: Context,
): Promise<readonly ClusterNodeObject[]> {
  const query = { resource: ClusterNode, timeoutSeconds: 30 };
  const list = await waitForApi(context, () =>
    readObject<{ readonly items: readonly ClusterNodeObject[] }>(server, query),
  );
  const nodes = (list?.items ?? []).filter(({ metadata }) => name === undefined || metadata.name === name);
  if (nodes.length === 0 && name !== undefined)
    throw new CommandError(`the cluster has no node ${name}`, { hint: `${context.program} members` });
  return nodes;
}
