import { STORAGE_AGENT_PATH } from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import type { Context } from "../context.ts";
import type { Host } from "../hosts.ts";
import { lacksQuorum } from "./current.ts";
import { hasStorage, readReport } from "./read.ts";

/** storage-agent does the work, because it must resume after a reboot. Resolves to the exit code. */
export async function recoverStorage(host: Host, isConfirmed: boolean): Promise<number> {
  if (!(await hasStorage(host)))
    throw new CommandError("this node has no shared storage to recover", {
      hint: "run the command on a node with the package cluster-os-storage",
    });
  const members = await (await host.api()).members();
  const alive = members
    .filter(({ status }) => status === "healthy" || status === "suspect")
    .map(({ name }) => name);
  return host.run([
    "/usr/lib/cluster-os/bin/node",
    STORAGE_AGENT_PATH,
    "recover",
    `--alive=${alive.join(",")}`,
    ...(isConfirmed ? ["--yes"] : []),
  ]);
}

/** What plain `recover` adds while Ceph has no quorum. */
export async function storageAdvice(host: Host, { program }: Context): Promise<readonly string[]> {
  const report = await readReport(host);
  return report?.monitor === "OutOfQuorum" || lacksQuorum(report)
    ? [
        `Shared storage has no quorum, and needs a recovery of its own if its nodes are lost: ${program} recover --storage`,
      ]
    : [];
}
