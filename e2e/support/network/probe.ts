import { create, kubectl, kubectlJson } from "../cluster-os.ts";
import { MINUTE_MS, waitFor } from "../scenario.ts";

/** The image of the probe program, which every node has. */
export const PROBE_IMAGE = "registry.local/cluster-os/probe:1";

export interface ProbeResult {
  readonly succeeded: boolean;
  readonly output: string;
}

let probes = 0;

/** Runs `probe dns NAME` or `probe get URL` in a new pod on a node. Throws if the pod has not finished within `timeoutMs`. */
export async function probe(
  node: string,
  args: readonly ["dns" | "get", string],
  timeoutMs = MINUTE_MS,
): Promise<ProbeResult> {
  probes += 1;
  const name = `probe-${process.pid}-${probes}`;
  const container = { name: "probe", image: PROBE_IMAGE, imagePullPolicy: "Never", args };
  const spec = { nodeName: node, restartPolicy: "Never", containers: [container] };
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { name }, spec };
  await create(pod);
  const phase = await waitFor(
    async () => {
      const { status } = await kubectlJson<{ status: { phase?: string } }>("get", "pod", name);
      return (status.phase === "Succeeded" || status.phase === "Failed") && status.phase;
    },
    { what: `the end of pod ${name} on ${node}`, timeoutMs, everyMs: 1000 },
  );
  const output = (await kubectl("logs", name)).trim();
  await kubectl("delete", "pod", name, "--wait=false", "--ignore-not-found");
  return { succeeded: phase === "Succeeded", output };
}

/** The output of a probe that has to succeed. */
export async function mustProbe(node: string, args: readonly ["dns" | "get", string]): Promise<string> {
  const { succeeded, output } = await probe(node, args);
  if (!succeeded) throw new Error(`probe ${args.join(" ")} failed in a pod on ${node}: ${output}`);
  return output;
}
