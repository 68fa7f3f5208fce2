import { gunzipSync } from "node:zlib";
import { describeError, CommandError, UsageError } from "@cluster-os/std";
import type { Context } from "../cluster/context.ts";
import type { Host } from "../cluster/hosts.ts";
import { pickServer } from "../cluster/kubectl.ts";
import { findSite, observe } from "../cluster/site.ts";
import { command, type Command } from "../command-line/command.ts";
import { writeArchive, type AddReport } from "./support-bundle/archive.ts";
import { collect, collectNode, Report } from "./support-bundle/collect.ts";
import { redactText } from "./support-bundle/redact.ts";
import { CLUSTER_SOURCES } from "./support-bundle/sources.ts";

const AT_ONCE = 4;
const MAX_REPORT_BYTES = 64 * 2 ** 20;

/** One directory of the bundle. */
interface Section {
  readonly name: string;
  readonly read: () => Promise<Report>;
}

export const supportBundle: Command = command({
  summary: "collect all nodes' status, logs and settings into one file",
  details: [
    "Run it as root on a server. On a worker, or without bootstrap, it collects only that node. It names what is missing.",
    "Keys, passwords and tokens are left out. Addresses and the names of users, jobs and pods are included.",
    "FILE is a new .tar.gz (default: cluster-os-support-TIME.tar.gz).",
  ],
  args: "[FILE]",
  flags: { "--report": "print only this node's part, as JSON" },
  async run({ args: [file], flags }, context) {
    if (flags.report) {
      if (file !== undefined) throw new UsageError("--report takes no FILE");
      context.stdout.write(`${JSON.stringify(await collectNode(context.localHost))}\n`);
      return;
    }
    const time = new Date(context.clock.wallTime()).toISOString().replaceAll(/[-:]|\.\d+/g, "");
    const path = file ?? `cluster-os-support-${time}.tar.gz`;
    const sections = await findSections(context);
    await writeArchive(path, (add) => addSections(sections, add, context));
    context.stdout.write(`Wrote ${path}. Look through it before you share it.\n`);
  },
});

async function findSections(context: Context): Promise<readonly Section[]> {
  const { kind, hosts } = await findSite(context);
  const observations = await observe(hosts);
  const server = pickServer(hosts, observations);
  const cluster = server
    ? { name: "cluster", read: () => collect(server, CLUSTER_SOURCES) }
    : missing("cluster", "it needs a ready server");
  if (kind === "lab")
    return [cluster, ...hosts.map((host) => ({ name: host.name, read: () => collectNode(host) }))];
  const [host] = hosts;
  if ((await host.capture(["id", "-u"])).stdout.trim() !== "0")
    throw new CommandError("cannot collect a support bundle: only root can read the logs", {
      hint: `sudo ${context.program} support-bundle`,
    });
  const status = observations[0]?.status;
  const others =
    status?.role === "server"
      ? await otherNodes(host, status.name)
      : [missing("other-nodes", "only a running server can collect them")];
  return [cluster, { name: status?.name ?? "this-node", read: () => collectNode(host) }, ...others];
}

/** Through bootstrap and the mesh, which need neither SSH nor Kubernetes. */
async function otherNodes(host: Host, self: string): Promise<readonly Section[]> {
  const api = await host.api();
  const read = async (name: string): Promise<Report> => {
    const packed = Buffer.from((await api.supportReport(name)).report, "base64");
    return Report.parse(
      JSON.parse(gunzipSync(packed, { maxOutputLength: MAX_REPORT_BYTES }).toString("utf8")),
    );
  };
  return (await api.members())
    .filter(({ name, status }) => name !== self && status !== "left" && status !== "removed")
    .map(({ name, status }) =>
      status === "failed"
        ? missing(name, "it is unreachable; run this command there")
        : { name, read: () => read(name) },
    );
}

function missing(name: string, reason: string): Section {
  return { name, read: () => Promise.reject(new Error(reason)) };
}

async function addSections(sections: readonly Section[], add: AddReport, { stderr }: Context): Promise<void> {
  const queue = sections.values();
  const work = async (): Promise<void> => {
    for (const { name, read } of queue) {
      const report: Report = await read().catch((error: unknown) => ({
        "missing.txt": `${redactText(describeError(error))}\n`,
      }));
      await add(name, report);
      const problem = report["missing.txt"];
      stderr.write(problem === undefined ? `${name}: collected\n` : `${name}: missing: ${problem}`);
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
}
