import type { RecoverResponse } from "@cluster-os/api";
import { UsageError } from "@cluster-os/std";
import type { Context } from "../cluster/context.ts";
import { findHost } from "../cluster/site.ts";
import { recoverStorage, storageAdvice } from "../cluster/storage/recover.ts";
import { command, type Command } from "../command-line/command.ts";

export const recover: Command = command({
  summary: "restore the control plane or shared storage after a permanent loss of quorum",
  details: [
    "Run it on a surviving server. It restarts etcd with this server as the only member, from the server's own data or from",
    "a snapshot. Pods keep running, and workers are then promoted automatically. Writes that had not reached this server are",
    "lost. If a lost server returns, it becomes a worker. Previous etcd data is archived in /var/lib/cluster-os/set-aside.",
    "On a node, omit N. In a lab, N is the machine, for example m2.",
  ],
  args: "[N]",
  flags: {
    "--yes": "recover; without it, only show the current state and what would happen",
    "--from SNAPSHOT": "restore this snapshot, which may be stored on this node or on another running node",
    "--storage":
      "recover /home, /shared and volumes instead, on any surviving storage node; it needs no API. On a lost node that has returned, erase its old copy, so that it can store files again",
  },
  example: "--yes",
  async run({ args: [machine], flags }, context) {
    if (flags.storage && flags.from !== undefined)
      throw new UsageError("--from names an etcd snapshot, so it cannot be used with --storage");
    const host = await findHost(machine, context);
    const confirmed = flags.yes === true;
    if (flags.storage) return recoverStorage(host, confirmed);
    const response = await (
      await host.api()
    ).recover({ confirmed, ...(flags.from !== undefined && { source: flags.from }) });
    const lines = [...describe(response, context), ...(await storageAdvice(host, context))];
    context.stdout.write(`${lines.join("\n")}\n`);
    return response.refusal === undefined ? 0 : 1;
  },
});

function describe(response: RecoverResponse, { program }: Context) {
  const { state, refusal, source, takenAtMs, holders, lost, isDone } = response;
  if (refusal !== undefined) return [`${state}.`, `Cannot recover: ${refusal}`];
  const when = takenAtMs === undefined ? "" : ` of ${new Date(takenAtMs).toISOString()}`;
  const where = holders === undefined ? "" : ` (kept by ${holders.join(" and ")})`;
  const from = source === "own" ? "its own data" : `snapshot ${source}${when}${where}`;
  if (isDone) {
    return [
      `etcd was restored from ${from}; ${lost.join(" and ")} will be workers if they return`,
      `autopilot now promotes workers to replace them; follow it with: ${program} plan`,
    ];
  }
  return [
    `${state}.`,
    `etcd would be restored on this node from ${from}, without ${lost.join(" and ")}.`,
    `If you can bring those servers back, do that instead, because it loses no data. To recover, add --yes`,
  ];
}
