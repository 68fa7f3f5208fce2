import { NAMESPACE, OPERATOR_NAME } from "@cluster-os/api";
import { benchCluster } from "../cluster.ts";
import { parseSteps } from "../steps.ts";
import type { Subject } from "./failures.ts";
import { ServerApi } from "./server-api.ts";

/** Each node's local load balancer, through which kubelets and administrators reach the API. */
const ENDPOINT = "https://kubernetes.cluster-os.internal:7443";
const ADMIN = "/etc/kubernetes/admin.conf";

/** Boots a Cluster-OS cluster of `nodes` machines. `upS` is the seconds from power-on until the last node is Ready. */
export async function bootClusterOs(
  name: string,
  nodes: number,
  graceS: number,
): Promise<{ readonly subject: Subject; readonly upS: number }> {
  const cluster = benchCluster({ name, nodes });
  const stdout = await cluster.up("--failed-server-grace", `${graceS}s`);
  const machines = await cluster.lab.machines();
  const subject: Subject = {
    name: "Cluster-OS",
    machines,
    // Only servers have admin.conf. A server that was replaced has archived it.
    servers: async () => {
      const found = await Promise.all(
        machines.map(async (machine) => {
          const result = await machine.exec(["test", "-e", ADMIN]).catch(() => undefined);
          return result?.exitCode === 0 ? [new ServerApi(machine, ENDPOINT)] : [];
        }),
      );
      return found.flat();
    },
    heals: true,
    operator: { namespace: NAMESPACE, lease: OPERATOR_NAME },
  };
  return { subject, upS: formationS(stdout) };
}

/** Returns the seconds from the first machine's start until the last node is Ready, from the output of `up`. */
export function formationS(output: string): number {
  const steps = parseSteps(output);
  const at = (pattern: RegExp): readonly number[] =>
    steps.filter(({ what }) => pattern.test(what)).map(({ seconds }) => seconds);
  return Math.max(...at(/^n-\S+ is Ready$/)) - Math.min(...at(/^started m\d+$/));
}
