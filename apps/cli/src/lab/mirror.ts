import { CLUSTER_CONFIGURATION_NAME } from "@cluster-os/api";
import { waitFor } from "@cluster-os/std/drivers";
import { CommandError } from "../command.ts";
import type { LabContext } from "./control.ts";
import { kubectlCommand } from "../kubectl.ts";
import type { Machine } from "../machines.ts";

const CHANNEL = "conda-forge";
const TIMEOUT_MS = 120_000;

/** For `up`: makes the router's copy of conda-forge the cluster's mirror, unless the cluster has mirrors. */
export async function useLabMirror(server: Machine, context: LabContext): Promise<void> {
  const url = await context.lab.mirrorOf?.(CHANNEL);
  if (url === undefined) return;
  const kubectl = async (verb: string, ...options: readonly string[]): Promise<string> => {
    const command = kubectlCommand([verb, "clusterconfiguration", CLUSTER_CONFIGURATION_NAME, ...options]);
    const { exitCode, stdout, stderr } = await server.capture(command);
    if (exitCode !== 0) throw new Error(stderr.trim());
    return stdout;
  };
  const configure = async (): Promise<boolean> => {
    if ((await kubectl("get", "--output=jsonpath={.spec.environments.mirrors[*].url}")) !== "") return true;
    const patch = { spec: { environments: { mirrors: [{ channel: CHANNEL, url }] } } };
    await kubectl("patch", "--type=merge", `--patch=${JSON.stringify(patch)}`);
    context.stdout.write(`\nSoftware environments use the small ${CHANNEL} mirror at ${url}.\n`);
    return true;
  };
  const wait = { what: "the ClusterConfiguration", timeoutMs: TIMEOUT_MS, everyMs: 2 * context.pollMs };
  await waitFor(configure, wait).catch((cause: unknown) => {
    throw new CommandError("could not set the lab's conda mirror; the cluster is still running", {
      hint: `${context.program} up again`,
      cause,
    });
  });
}
