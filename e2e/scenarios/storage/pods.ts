import { kubectl, kubectlJson, must } from "../../support/cluster-os.ts";
import { MINUTE_MS, timed } from "../../support/scenario.ts";

export const PROBE = { name: "probe", image: "registry.local/cluster-os/probe:1", args: ["sleep"] };

export async function apply(object: object): Promise<void> {
  await must(["kubectl", "apply", "--filename=-"], { input: JSON.stringify(object) });
}

/** Waits until the pod runs, and returns the name of its node. */
export async function runningOn(pod: string): Promise<string> {
  let node = "";
  const isRunning = async (): Promise<boolean> => {
    const { spec, status } = await kubectlJson<{ spec: { nodeName?: string }; status: { phase: string } }>(
      ...["get", "pod", pod],
    );
    node = spec.nodeName ?? "";
    return status.phase === "Running";
  };
  await timed(`the pod ${pod} runs`, isRunning, 3 * MINUTE_MS);
  return node;
}

export function probe(pod: string, ...args: readonly string[]): Promise<string> {
  return kubectl("exec", pod, "--", "/probe", ...args);
}
