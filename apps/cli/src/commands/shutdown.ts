import type { ShutdownReport } from "@cluster-os/api";
import { CommandError, quantity, UsageError } from "@cluster-os/std";
import type { Context } from "../cluster/context.ts";
import type { Host } from "../cluster/hosts.ts";
import { findSite, observe } from "../cluster/site.ts";
import { command, type Command } from "../command-line/command.ts";
import { describeJobs } from "./shutdown/jobs.ts";
import { formatDuration, formatTime, parseDeadline, parseTime } from "./shutdown/times.ts";

export const shutdown: Command = command({
  summary: "power all nodes off safely, now or later",
  details: [
    "Run it as root on a server. It needs no Kubernetes API. It lists the running jobs and asks first. It then warns users,",
    "requeues the jobs, sends them SIGTERM and waits for their checkpoints, stops pods and notebooks, flushes shared storage,",
    "and powers every node off. To start the cluster again, switch the nodes on in any order.",
    "",
    "Jobs, pods and notebooks still start until a planned shutdown begins. A new plan replaces the previous one.",
  ],
  flags: {
    "--at TIME": 'start at this local time instead of now: 18:00, "2027-03-05 18:00" or +30m',
    "--deadline DURATION":
      "force the nodes off this long after the start, from 1m to 30m; jobs get up to half of it (default 5m)",
    "--cancel": "cancel a planned shutdown",
    "--yes": "do not ask",
  },
  example: "--at 18:00",
  async run({ flags }, context) {
    const { stdout, clock, program } = context;
    if (flags.cancel && (flags.at ?? flags.deadline) !== undefined)
      throw new UsageError(
        "--cancel cannot be used with --at or --deadline; a new --at replaces a planned shutdown",
      );
    const atMs = flags.at === undefined ? undefined : parseTime(flags.at, clock.wallTime());
    const request = {
      ...(atMs !== undefined && { atMs }),
      ...(flags.deadline !== undefined && { deadlineS: parseDeadline(flags.deadline) }),
    };
    const server = await findAnyServer(context);
    const api = await server.api();
    if (flags.cancel) return reportCancellation(await api.shutdown({ action: "cancel" }), context);

    const when = atMs === undefined ? "now" : `on ${formatTime(atMs, clock.wallTime())}`;
    // With --yes, a node that does not respond must not delay the order twice: a UPS may be running out.
    const [jobs, checked] = await Promise.all([
      describeJobs(server, context, atMs !== undefined),
      flags.yes ? undefined : api.shutdown({ ...request, action: "check" }),
    ]);
    stdout.write(jobs);
    if (checked) {
      if (checked.planned)
        stdout.write(
          `This replaces the shutdown on ${formatTime(checked.planned.atMs, clock.wallTime())}.\n`,
        );
      stdout.write(describeMissed(checked, "Cannot reach"));
      if ((await context.confirm?.(`Shut the cluster down ${when}?`)) !== true)
        throw new CommandError("no shutdown was ordered", {
          hint: "to order it without a question, add --yes",
        });
    }
    const report = await api.shutdown({ ...request, action: "order" });
    const reached = report.nodes.filter(({ problem }) => problem === undefined);
    const within = formatDuration(report.deadlineS);
    stdout.write(`Shutting down ${quantity(reached.length, "node")} ${when}, within ${within}.\n`);
    stdout.write(describeMissed(report, "The order did not reach"));
    if (atMs !== undefined && report.planned) requireAllServers(report, program);
    if (atMs !== undefined) stdout.write(`To cancel it: ${program} shutdown --cancel\n`);
    else if (reached.length < report.nodes.length)
      stdout.write("If such a node is still on, press its power button once.\n");
    return reached.length > 0 ? 0 : 1;
  },
});

/** Its Kubernetes need not be ready. On a node, it is that node, whose bootstrap names the servers if it is not one. */
async function findAnyServer(context: Context): Promise<Host> {
  const site = await findSite(context);
  if (site.kind === "node") return context.localHost;
  const server = site.hosts[(await observe(site.hosts)).findIndex(({ status }) => status?.role === "server")];
  if (server) return server;
  throw new CommandError("this command needs a server, and none in the lab responds", {
    hint: `${context.program} status`,
  });
}

function describeMissed({ nodes }: ShutdownReport, prefix: string): string {
  return nodes
    .map(({ name, problem }) => (problem === undefined ? "" : `${prefix} ${name}: ${problem}\n`))
    .join("");
}

function reportCancellation(report: ShutdownReport, { stdout, clock, program }: Context): void {
  const { planned } = report;
  stdout.write(describeMissed(report, "The cancellation did not reach"));
  requireAllServers(report, program);
  stdout.write(
    planned
      ? `Cancelled the shutdown on ${formatTime(planned.atMs, clock.wallTime())}.\n`
      : "No shutdown is planned.\n",
  );
}

function requireAllServers({ nodes }: ShutdownReport, program: string): void {
  const missed = nodes.flatMap(({ name, isServer, problem }) =>
    isServer && problem !== undefined ? [name] : [],
  );
  if (missed.length === 0) return;
  throw new CommandError(
    `unless it is off or has restarted, ${missed.join(" or ")} can still start an earlier plan`,
    {
      hint: `repeat this command once ${program} status shows every server`,
    },
  );
}
