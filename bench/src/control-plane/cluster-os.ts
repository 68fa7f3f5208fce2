import { join } from "node:path";
import { NAMESPACE, OPERATOR_NAME } from "@cluster-os/api";
import { Lab } from "@cluster-os/lab";
import { execa } from "execa";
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
  const root = join(import.meta.dirname, "../../..");
  const args = ["up", "--features", "none", "--nodes", String(nodes), "--failed-server-grace", `${graceS}s`];
  const { stdout } = await execa("cluster-os", args, {
    cwd: root,
    env: { CLUSTER_OS_LAB: name },
    preferLocal: true,
    localDir: root,
    stdin: "ignore",
    stderr: "inherit",
  });
  const machines = await new Lab({ name }).machines();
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
