import type { GossipKeyReport } from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { isMember, pickBestInformed } from "../cluster/best-informed.ts";
import type { Context } from "../cluster/context.ts";
import type { Host } from "../cluster/hosts.ts";
import { findSite, observe } from "../cluster/site.ts";
import { command, OUTPUT, type Command } from "../command-line/command.ts";
import { renderTable } from "../output/table.ts";

/** A staged key becomes active after 15 s at the latest. */
const ROTATION_TIMEOUT_MS = 30_000;

export const key: Command = command({
  summary: "show or rotate the ring key, which encrypts gossip",
  details: [
    "Members that are offline receive a new key when they return. Revoking a node also rotates the key.",
  ],
  flags: OUTPUT,
  commands: {
    rotate: reporting("create a new key and distribute it to all members without interruption", rotate),
    status: reporting("show the newest key and which members have it", readStatus),
  },
});

function reporting(summary: string, read: (context: Context) => Promise<GossipKeyReport>): Command {
  return {
    summary,
    flags: OUTPUT,
    run: ({ print }, context) => read(context).then((report) => print(report, render(report))),
  };
}

async function rotate(context: Context): Promise<GossipKeyReport> {
  const server = await find(context, "server");
  let report = await (await server.api()).rotateRingKey();
  const end = context.clock.now() + ROTATION_TIMEOUT_MS;
  while (report.stage === "staged" && context.clock.now() < end) {
    await delay(context.pollMs);
    report = await (await server.api()).ringKeys();
  }
  return report;
}

async function readStatus(context: Context): Promise<GossipKeyReport> {
  return (await (await find(context)).api()).ringKeys();
}

/** Renders `key status` as text. */
function render({ number, stage, members }: GossipKeyReport): string {
  const live = members.filter(({ status }) => status === "healthy" || status === "suspect");
  const having = live.filter(({ isNewest }) => isNewest).length;
  const state = stage === "active" ? "is active" : "is being distributed";
  const head = `Ring key ${number} ${state}; ${having} of ${live.length} live members have it\n`;
  const rows = members.map((member) => [
    member.name,
    member.status,
    member.number === undefined ? "" : String(member.number),
  ]);
  return head + renderTable(["MEMBER", "STATUS", "RING KEY"], rows);
}

async function find(context: Context, role?: "server"): Promise<Host> {
  const { hosts } = await findSite(context);
  const observations = await observe(hosts);
  const eligible = observations.filter(
    ({ status }) =>
      status?.clusterId !== undefined && (role === undefined || (status.role === role && isMember(status))),
  );
  const host = pickBestInformed(hosts, eligible);
  if (host) return host;
  const [only] = observations;
  if (observations.length === 1 && only?.status?.role === "worker") {
    const names = only.status.controlPlane.voters.map(({ name }) => name).join(", ");
    throw new CommandError("this node is a worker, and only a server can rotate the ring key", {
      hint: `run it on a server: ${names}`,
    });
  }
  throw new CommandError(only?.statusError ?? "no reachable node is a member of a cluster", {
    hint: `${context.program} status`,
  });
}
