import { ClusterNode, type ClusterNodeObject, type SelftestReport } from "@cluster-os/api";
import { resourceOfDefinition, RESOURCES } from "@cluster-os/kube/resource";
import { CommandError, Timeouts } from "@cluster-os/std";
import { Server } from "../cluster/server.ts";
import { findNode } from "../cluster/site.ts";
import { command, OUTPUT, type Command } from "../command-line/command.ts";
import { testHub } from "./selftest/hub.ts";
import { observeSlurm, testJobs } from "./selftest/jobs.ts";
import { compare } from "./selftest/judge.ts";
import { planTest } from "./selftest/plan.ts";
import { testNetwork, testVolume } from "./selftest/pods.ts";
import { renderReport, sortResults } from "./selftest/render.ts";
import { REPORT_PATH, type Result } from "./selftest/results.ts";
import { withSession, type Session } from "./selftest/session.ts";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
const SAVE = 'cat >"$0.new" && mv "$0.new" "$0"';

export const selftest: Command = command({
  summary: "test the nodes, links, storage and hub with small jobs and pods",
  details: [
    "Run it as root on a server. It takes about two minutes, does not test busy nodes, and removes what it creates.",
    "With NODE, it reports only that node, and uses two others to test its links.",
    "Exits with 1 if a check fails, but not for a warning. The report has no secrets or user names, and support-bundle includes it.",
  ],
  args: "[NODE]",
  flags: OUTPUT,
  async run({ args: [word], print }, context) {
    const only = word === undefined ? undefined : await findNode(word, context);
    const server = await Server.find(context);
    const { name, patience } = await (await server.host.api()).status();
    const time = new Date(context.clock.wallTime()).toISOString().replace(/\.\d+/, "");
    const results = await interruptibly((signal) =>
      withSession(server, new Timeouts(patience), signal, (session) => runChecks(session, name, only)),
    );
    const report: SelftestReport = { time, version: context.version, results: sortResults(results) };
    const text = renderReport(report);
    print(report, text);
    const saved = await server.host.capture(["sh", "-c", SAVE, REPORT_PATH], { input: text });
    if (saved.exitCode !== 0)
      context.stderr.write(`Cannot save the report for support-bundle: ${saved.stderr}`);
    return results.some(({ result }) => result === "failed") ? 1 : 0;
  },
});

async function runChecks(
  session: Session,
  self: string,
  only: string | undefined,
): Promise<readonly Result[]> {
  const { server } = session;
  const { stderr, program } = server.context;
  const resource = resourceOfDefinition<ClusterNodeObject>(ClusterNode);
  const { items: clusterNodes } = await server.call("list the nodes", (client) => client.list(resource));
  const { items: nodes } = await server.call("list the nodes", (client) => client.list(RESOURCES.node));
  if (only !== undefined && !clusterNodes.some(({ metadata }) => metadata.name === only))
    throw new CommandError(`the cluster has no node named ${only}`, { hint: `${program} members` });
  const queue = await observeSlurm(session, clusterNodes);
  const plan = planTest({ clusterNodes, nodes, slurm: queue.slurm }, only);

  stderr.write("Testing pods, volumes and the hub ...\n");
  const ofPods = await Promise.all([
    testNetwork(session, plan.targets),
    testVolume(
      session,
      plan.targets.filter(({ hasStorage }) => hasStorage),
    ),
    testHub(session, clusterNodes, self),
  ]);
  // Afterwards, because starting a pod would disturb the jobs' measurements.
  if (queue.slurm) stderr.write("Testing jobs, disks and links ...\n");
  const ofJobs = await testJobs(session, plan.targets);
  const results = compare([...queue.results, ...plan.results, ...ofPods.flat(), ...ofJobs]);
  return results.filter(({ nodes }) => only === undefined || nodes.length === 0 || nodes.includes(only));
}

/** The handlers stay until `work` has cleaned up, so that a second Ctrl-C does not cut that short. */
async function interruptibly<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const interrupt = new AbortController();
  const abort = (): void => interrupt.abort(new CommandError("the self-test was interrupted"));
  for (const signal of SIGNALS) process.on(signal, abort);
  try {
    return await work(interrupt.signal);
  } finally {
    for (const signal of SIGNALS) process.off(signal, abort);
  }
}
