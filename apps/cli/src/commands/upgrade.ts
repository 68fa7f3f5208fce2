import { basename, resolve } from "node:path";
import type { UpgradeReport } from "@cluster-os/api";
import { UsageError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import type { Context } from "../cluster/context.ts";
import { findServer, waitForServer } from "../cluster/site.ts";
import { command, OUTPUT, type Command, type Values } from "../command-line/command.ts";
import { renderTable } from "../output/table.ts";
import { followRelease, parseMirror, parseTimeout, showRelease } from "./upgrade-release.ts";

const DRY_RUN = { "--dry-run": "show the plan" };
const FLAGS = {
  ...DRY_RUN,
  "--debian": "install Debian's updates and kernel, from the bundle if there is one",
  "--mirror URL":
    "without a bundle: use this Debian archive and URL-security instead of the nodes' apt sources",
  "--timeout SECONDS": "how long a node has to become healthy before it rolls back (default 600)",
  "--yes": "accept that a reboot stalls shared storage",
  "--release": "see `upgrade status`",
  ...OUTPUT,
};

const kubernetes: Command = command({
  summary: "upgrade to the cluster-os-kubernetes package FILE.deb, one minor version at a time",
  details: [
    "Run it on a server. The packages of the minor versions in between must be beside FILE.deb, and in a mixed cluster",
    "also those for the other architecture. Each step starts with a snapshot of etcd, and upgrades the servers first.",
  ],
  args: "FILE.deb",
  flags: { "--yes": "start the upgrade", ...DRY_RUN, ...OUTPUT },
  example: "cluster-os-kubernetes.deb --yes",
  run({ args: [file], flags }, context) {
    rejectMirror(flags);
    return upgradeKubernetes(file, flags.yes === true && !flags["dry-run"], flags.output ?? "text", context);
  },
});

const status: Command = command({
  summary: "show the progress",
  flags: { "--release": "show only the bundle or Debian update; needed to get it as JSON", ...OUTPUT },
  run({ flags }, context) {
    rejectMirror(flags);
    return showStatus(flags.release === true, flags.output ?? "text", context);
  },
});

const cancel: Command = command({
  summary: "end the upgrade to a bundle or the Debian update; upgraded nodes stay upgraded",
  flags: OUTPUT,
  async run({ flags }, context) {
    rejectMirror(flags);
    if ("dry-run" in flags) throw new UsageError("cancel has no --dry-run");
    return showRelease(await (await waitForServer(context)).cancelRelease(), flags.output ?? "text", context);
  },
});

export const upgrade: Command = command({
  summary: "upgrade Cluster-OS, Debian or Kubernetes, one node at a time",
  details: [
    "Run it on a server. Nodes fetch the file from each other and are upgraded one at a time, while all others are healthy.",
    "The upgrade continues if you interrupt this command, and an offline worker is upgraded when it returns. Downgrades are",
    "not supported. `pause` holds back the remaining nodes.",
    "",
    "BUNDLE is the path of a release bundle on that server. Its upgrade starts at once, with the workers. A node is drained",
    "only if it needs a reboot. A node that does not become healthy rolls back, and the upgrade stops.",
    "--debian without a bundle does the same with the updates in each node's apt sources, and leaves out offline workers.",
  ],
  args: "[BUNDLE]",
  flags: FLAGS,
  example: "./cluster-os.bundle --dry-run",
  commands: { kubernetes, status, cancel },
  async run({ args: [path], flags }, context) {
    const { output = "text", debian = false, yes = false } = flags;
    const options = { confirmed: !flags["dry-run"], acceptStall: yes, ...parseTimeout(flags.timeout) };
    if (path === undefined) {
      if (!debian) throw new UsageError("BUNDLE, --debian, kubernetes, status or cancel is missing");
      const request = { ...options, ...parseMirror(flags.mirror) };
      return followRelease(await (await waitForServer(context)).updateDebian(request), output, context);
    }
    rejectMirror(flags);
    if (!/[./]/.test(path))
      throw new UsageError(
        `expected a bundle's path, "kubernetes FILE.deb", "status" or "cancel", not "${path}"`,
      );
    const request = { bundle: resolve(path), debian, ...options };
    return followRelease(await (await waitForServer(context)).upgradeRelease(request), output, context);
  },
});

function rejectMirror({ mirror }: Values<typeof FLAGS>): void {
  if (mirror !== undefined) throw new UsageError("--mirror applies only to --debian without a bundle");
}

async function showStatus(
  isReleaseOnly: boolean,
  format: "text" | "json",
  context: Context,
): Promise<number> {
  const server = await findServer(context);
  if (isReleaseOnly) return showRelease(await server.release(), format, context);
  const kubernetes = await server.upgrade();
  // An older bootstrap does not have this route.
  const release = format === "text" ? await server.release().catch(() => undefined) : undefined;
  if (!release || release.state === "none") return show(kubernetes, format, context);
  const exitCode = showRelease(release, format, context);
  return kubernetes.state === "none" ? exitCode : Math.max(exitCode, show(kubernetes, format, context));
}

async function upgradeKubernetes(
  file: string,
  confirmed: boolean,
  format: "text" | "json",
  context: Context,
): Promise<number> {
  const server = await waitForServer(context);
  const report = await server.upgradeKubernetes({ package: resolve(file), confirmed });
  if (confirmed) return watch(format, context);
  const code = show(report, format, context);
  if (format !== "json" && report.state === "planned")
    context.stdout.write(
      `To start the upgrade, add --yes and run it on the server that has ${basename(file)}\n`,
    );
  return code;
}

/**
 * Follows the upgrade until it is done or stopped. Text output shows each change, and JSON only the result.
 * The queried server is upgraded too, so a failed request is retried.
 */
async function watch(format: "text" | "json", context: Context): Promise<number> {
  let reported = "";
  for (;;) {
    const report = await findServer(context)
      .then((server) => server.upgrade())
      .catch(() => undefined);
    if (report && report.what !== reported && format === "text") {
      reported = report.what;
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

function lineOf({ wanted, via = [], state, what }: UpgradeReport): string {
  if (wanted === undefined) return what;
  const [current, ...later] = [...via, wanted];
  const versions = later.length === 0 ? current : `${current} (then ${later.join(", ")})`;
  return `Kubernetes ${versions}: ${state === "planned" ? "planned, not started" : what}`;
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
