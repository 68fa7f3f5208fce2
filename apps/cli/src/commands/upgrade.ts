import { basename, resolve } from "node:path";
import type { UpgradeReport } from "@cluster-os/api";
import { delay } from "@cluster-os/std/drivers";
import { parseFormat, parseWords } from "../arguments.ts";
import { UsageError, type Command, type Context } from "../command.ts";
import { renderTable } from "../output/table.ts";
import { findServer } from "../site.ts";

export const upgrade: Command = {
  name: "upgrade",
  usage: "kubernetes FILE.deb [--yes] | status [-o json]",
  summary: "upgrade Kubernetes, one node at a time",
  details: [
    "Run it on a server. Nodes fetch the package from each other and are upgraded one at a time, servers first, while all",
    "others are healthy. Pods and jobs keep running. The upgrade continues if you interrupt this command, and an offline node",
    "is upgraded when it returns. Upgrade by one minor version at a time; downgrades are not supported. `pause` holds back",
    "the remaining nodes.",
    "",
    "kubernetes FILE.deb   upgrade to the cluster-os-kubernetes package FILE.deb, a path on that server",
    "status                show the progress",
    "--yes                 start the upgrade and wait until it finishes or fails; without it, only show the plan",
    "-o, --output json     print JSON",
  ],
  async run(args, context) {
    const { values, positionals } = parseWords(
      args,
      { yes: { type: "boolean" }, output: { type: "string", short: "o" } },
      { names: ["kubernetes or status", "FILE.deb"], optional: 1 },
    );
    const format = parseFormat(values.output);
    const [word, file] = positionals;
    if (word === "status" && file === undefined)
      return show(await (await findServer(context)).upgrade(), format, context);
    if (word !== "kubernetes")
      throw new UsageError(`expected "kubernetes FILE.deb" or "status", not "${args.join(" ")}"`);
    if (file === undefined)
      throw new UsageError("FILE.deb is missing: name the cluster-os-kubernetes package to upgrade to");
    const confirmed = values.yes === true;
    const server = await findServer(context);
    const report = await server.upgradeKubernetes({ package: resolve(file), confirmed });
    if (confirmed) return watch(format, context);
    const code = show(report, format, context);
    if (format !== "json" && report.state === "planned")
      context.stdout.write(
        `To start the upgrade, add --yes and run it on the server that has ${basename(file)}\n`,
      );
    return code;
  },
};

/**
 * Until all is through or stopped; writes what changes, for programs only how it ended. What it was told by is upgraded, too: silence
 * is not the end.
 */
async function watch(format: "text" | "json", context: Context): Promise<number> {
  let told = "";
  for (;;) {
    const report = await findServer(context)
      .then((server) => server.upgrade())
      .catch(() => undefined);
    if (report && report.what !== told && format === "text") {
      told = report.what;
      context.stdout.write(`${lineOf(report)}\n`);
    }
    if (report?.state === "done" || report?.state === "stopped") return show(report, format, context);
    await delay(context.pollMs);
  }
}

function show(report: UpgradeReport, format: "text" | "json", { stdout }: Context): number {
  stdout.write(format === "json" ? `${JSON.stringify(report, undefined, 2)}\n` : render(report));
  return report.state === "stopped" ? 1 : 0;
}

function lineOf({ wanted, state, what }: UpgradeReport): string {
  return wanted === undefined
    ? what
    : `Kubernetes ${wanted}: ${state === "planned" ? "planned, not started" : what}`;
}

function render(report: UpgradeReport): string {
  const rows = report.nodes.map(({ name, role, version, isReady, isAway }) => [
    name,
    role,
    version,
    isAway ? "offline" : isReady ? "ready" : "not ready",
  ]);
  return `${lineOf(report)}\n${renderTable(["NODE", "ROLE", "KUBERNETES", "STATE"], rows)}`;
}
