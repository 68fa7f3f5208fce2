/** What `cluster-os status` shows on a node. */
import { ClusterStatus, STORAGE_REPORT_PATH } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { MINUTE_MS, waitFor, waitForValue } from "./scenario.ts";

/** A command that succeeds if the node's front door serves the hub. */
export const HUB_PROBE: readonly string[] = [
  ...["timeout", "30", "env", "NODE_TLS_REJECT_UNAUTHORIZED=0", "/usr/lib/cluster-os/bin/node", "--eval"],
  'fetch("https://127.0.0.1/hub/health").then(({ ok }) => process.exit(ok ? 0 : 1))',
];

export async function readStatus(machine: Machine): Promise<ClusterStatus> {
  return ClusterStatus.parse(JSON.parse(await machine.run(["cluster-os", "status", "--output=json"])));
}

/** Notices, such as an unclean boot or an end of support, do not count. */
export async function expectNoProblems(machine: Machine): Promise<void> {
  const { problems } = await readStatus(machine);
  expect(problems, JSON.stringify(problems)).to.deep.equal([]);
}

/**
 * Call it on a server just after all nodes were off. It waits until `status` responds, and then checks that whatever `status` calls
 * ready works. The others may be off or starting.
 */
export async function expectNothingStale(machine: Machine): Promise<void> {
  const read = async (): Promise<ClusterStatus | false> => {
    const status = await readStatus(machine);
    return status.clusterId !== undefined && status;
  };
  const { services = {}, problems } = await waitForValue(`status on ${machine.name}`, read, 3 * MINUTE_MS);
  const text = await machine.run(["cluster-os", "status"]);
  const succeeds = async (argv: readonly string[]): Promise<boolean> =>
    (await machine.exec(argv)).exitCode === 0;
  const claims = [
    ["slurm", /^SLURM: ready/m, ["timeout", "30", "sinfo"]],
    ["hub", /^JupyterHub: \S+, ready/m, HUB_PROBE],
    ["storage", /^Storage: available/m, ["grep", "-qE", '"(InQuorum|Mounted)"', STORAGE_REPORT_PATH]],
  ] as const;
  for (const [name, ready, probe] of claims) {
    const isReady = services[name]?.state === "ready";
    if (!isReady) expect(problems ?? [], `the problems while ${name} is not ready`).not.to.deep.equal([]);
    if (!isReady && !ready.test(text)) continue;
    const what = `${name} to work, because status shows:\n${text}\n`;
    await waitFor(() => succeeds(probe), { what, timeoutMs: 5000, everyMs: 1000 });
  }
}
