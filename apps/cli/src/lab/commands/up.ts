import { ConfigFileError, durationMs, parseConfigFile } from "@cluster-os/config";
import { DriverName } from "@cluster-os/lab";
import { quantity, Timeouts, UsageError, CommandError } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import { listClusterNodes } from "../../cluster/api-objects.ts";
import { clusterConfig } from "../../cluster/config-file.ts";
import type { LabMachine, Host, Observation } from "../../cluster/hosts.ts";
import { kubectlCommand, pickServer, waitForServer } from "../../cluster/kubectl.ts";
import { observe } from "../../cluster/site.ts";
import { command } from "../../command-line/command.ts";
import { parseWhole } from "../../command-line/parse.ts";
import { showFirstLogin } from "../../commands/status/jupyter.ts";
import { renderMesh } from "../../commands/status/views.ts";
import { openProgress, type Progress } from "../../output/progress.ts";
import type { LabCommand, LabContext, LabUpOptions } from "../control.ts";
import { waitForSharedHome } from "../first-mount.ts";
import { describeMachine, isFormed, readyNodes, remember, describeChanges } from "../formation.ts";
import { useLabMirror } from "../mirror.ts";
import { runMpiJob } from "../mpi-job.ts";
import { parseLan } from "../network.ts";
import { parseStorageSizes } from "../storage-sizes.ts";

const MAX_NODES = 50;

/** A poll costs a slow machine seconds of CPU time, so it is polled less often, and for ClusterNodes only once they may exist. */
function paceOf(timeoutScale: number): Pace {
  return {
    timeoutS: Math.min(600 * timeoutScale, 3600),
    pollFactor: timeoutScale,
    timeoutScale,
    queriesEarly: timeoutScale === 1,
  };
}

interface Pace {
  readonly timeoutS: number;
  /** The polling period, as a multiple of the context's. */
  readonly pollFactor: number;
  readonly timeoutScale: number;
  /** Whether to query ClusterNodes before bootstrap reports that all nodes have joined. */
  readonly queriesEarly: boolean;
}

export const up: LabCommand = command({
  summary: "start a lab on this host and wait until its cluster is ready",
  details: [
    "Needs root. It builds missing packages and images first. If the lab is already running, it only waits.",
  ],
  flags: {
    "--nodes N": "number of machines, 1 to 50 (default 3)",
    "--driver DRIVER": {
      help: "systemd containers (default, unless CLUSTER_OS_DRIVER is set), User-Mode Linux guests with their own kernel, or virtual machines with the shipped kernel",
      choices: DriverName.options,
    },
    "--features LIST":
      "feature packages to install: all (default), none, or names such as storage, separated by commas. CLUSTER_OS_FEATURES sets the default. With qemu, the default is none.",
    "--storage-sizes LIST":
      "each machine's space for shared storage, for example 12Gi,3Gi,2Gi (default: 3Gi each)",
    "--expect N":
      "number of machines that create the cluster; the others join it (default: all). With 0, the machines that discover each other create it.",
    "--max-servers N": {
      help: "maximum number of control-plane nodes (default 5)",
      choices: ["1", "3", "5"],
    },
    "--timeout SECONDS":
      "how long to wait for all nodes to be Ready (default 600; with uml 1800, with qemu 3600)",
    "--failed-server-grace TIME":
      "how long autopilot waits before it replaces a failed server, for example 20s (default 5m). CLUSTER_OS_FAILED_SERVER_GRACE sets the default.",
    "--network KIND": {
      help: "a network with a laptop and a router for IPv4 leases, a default route and names (default), or a bare switch with only IPv6 link-local addresses",
      choices: ["lan", "link-local"],
    },
    "--lan-subnet CIDR": "the LAN's private /24 (default 192.168.77.0/24)",
    "--lease-delay SECONDS": "how long the router takes to offer a lease, 0 to 60 (default 3)",
    "--bridge NAME":
      "connect the machines to this existing bridge of the host, without the lab's router. Their MAC addresses follow from CLUSTER_OS_LAB, so give each lab on that network its own name.",
    "--config-line LINE...": "a line to append to every node's config file",
    "--mpi": "finish by running an MPI job on all nodes with SLURM",
    "--no-wait": "return once the machines have started; run `up` again to wait for the cluster",
  },
  example: "--nodes 5 --features storage",
  async run({ flags }, context) {
    if (flags.mpi && flags["no-wait"])
      throw new UsageError(
        "--mpi and --no-wait cannot be combined, because the MPI job needs a ready cluster",
      );
    const nodes = parseWhole(flags.nodes ?? "3", "--nodes", 1, MAX_NODES);
    const expect = parseWhole(flags.expect ?? String(nodes), "--expect", 0, nodes);
    const driver = flags.driver ?? context.lab.defaultDriver;
    const pace = paceOf(context.lab.timeoutScale(driver));
    const timeoutMs = parseWhole(flags.timeout ?? String(pace.timeoutS), "--timeout", 1, 86_400) * 1000;
    const grace = parseGrace(flags["failed-server-grace"] ?? context.lab.failedServerGrace);
    const maxServers = flags["max-servers"] && Number(flags["max-servers"]);
    const lan = parseLan(flags);
    const storageSizes = parseStorageSizes(flags["storage-sizes"], nodes);
    const config = clusterConfig({
      expect: expect === 0 ? undefined : expect,
      rng: context.rng,
      timeoutScale: pace.timeoutScale,
      ...(grace !== undefined && { failedServerGrace: grace }),
      ...(maxServers !== undefined && { maxServers }),
      extraLines: flags["config-line"] ?? [],
    });
    const timeouts = new Timeouts(checkConfig(config).patience);
    const progress = openProgress(context.stdout, () => context.clock.now());
    const { features, bridge } = flags;
    const options = {
      driver,
      nodes,
      config,
      ...(lan && { lan }),
      ...(bridge !== undefined && { bridge }),
      ...(features !== undefined && { features }),
      ...(storageSizes && { storageSizes }),
    };
    const machines = await bootOrFind(options, progress, context);
    if (flags["no-wait"] === true) {
      progress.end();
      return;
    }
    try {
      await becomeReady(machines, { timeoutMs, pace, progress, context });
    } finally {
      progress.end();
    }
    const server = await waitForServer(machines, context);
    await showCluster(server, context);
    await useLabMirror(server, context);
    if (flags.mpi) await runMpiJob(machines, timeouts, context);
    await waitForSharedHome(machines, timeouts, context);
    await showFirstLogin(server, context);
    suggest(context);
  },
});

function parseGrace(text: string | undefined): string | undefined {
  if (text === undefined || Number.isFinite(durationMs(text))) return text;
  throw new UsageError(`--failed-server-grace must be a duration such as 20s, 5m or 1h, not "${text}"`);
}

function checkConfig(config: string): ReturnType<typeof parseConfigFile> {
  try {
    return parseConfigFile(config, "the nodes' config file");
  } catch (error) {
    if (error instanceof ConfigFileError) throw new UsageError(error.message);
    throw error;
  }
}

async function bootOrFind(
  options: Omit<LabUpOptions, "onStep">,
  progress: Progress,
  context: LabContext,
): Promise<readonly LabMachine[]> {
  const { nodes } = options;
  const found = await context.lab.machines();
  const running = (await observe(found)).filter(({ isRunning }) => isRunning).length;
  if (running === 0 || running < found.length) {
    // This also covers the remains of a killed `up`: the lab cleans them up, or reports that it is already
    // running.
    return context.lab.up({ ...options, onStep: (what) => progress.step(what) });
  }
  if (found.length !== nodes) {
    throw new UsageError(
      `${quantity(found.length, "machine is", "machines are")} already running, not ${nodes}; stop them first: ${context.program} down`,
    );
  }
  progress.step(`found ${nodes} machines running`);
  return found;
}

/** Reports the machines' progress until all of them are Ready nodes of one cluster. */
async function becomeReady(
  machines: readonly LabMachine[],
  {
    timeoutMs,
    pace,
    progress,
    context,
  }: {
    readonly timeoutMs: number;
    readonly pace: Pace;
    readonly progress: Progress;
    readonly context: LabContext;
  },
): Promise<void> {
  let last: readonly Observation[] = [];
  const ready = new Set<string>();
  let death: CommandError | undefined;
  const poll = async (): Promise<boolean> => {
    const now = await observe(machines);
    describeChanges(last, now).forEach((line) => progress.step(line));
    progress.statusLines(now.map(describeMachine));
    last = remember(last, now);
    death = firstDeath(now, context);
    if (death !== undefined) return true;
    if (!pace.queriesEarly && !isFormed(now)) return false;
    const server = pickServer(machines, now);
    if (server === undefined) return false;
    for (const name of readyNodes((await listClusterNodes(server)) ?? [])) {
      if (!ready.has(name)) progress.step(`${name} is Ready`);
      ready.add(name);
    }
    return isFormed(now) && ready.size === machines.length;
  };
  const everyMs = context.pollMs * pace.pollFactor;
  await waitFor(poll, { what: "the cluster", timeoutMs, everyMs }).catch((cause: unknown) => {
    throw tooSlow(last, { cause, timeoutMs, context });
  });
  if (death !== undefined) throw death;
}

function firstDeath(observations: readonly Observation[], { program }: LabContext): CommandError | undefined {
  const dead = observations.find(({ isRunning }) => !isRunning);
  if (dead === undefined) return undefined;
  const { machine, fault } = dead;
  if (fault !== undefined) {
    return new CommandError(`the kernel of ${machine} stopped while the cluster was forming: ${fault}`, {
      log: `${program} info ${machine} shows the path of its console log`,
      hint: `${program} kill ${machine}, then ${program} start ${machine}`,
    });
  }
  return new CommandError(`${machine} powered off while the cluster was forming`, {
    log: `${program} logs ${machine} --all`,
    hint: `${program} start ${machine}`,
  });
}

function tooSlow(
  last: readonly Observation[],
  {
    cause,
    timeoutMs,
    context,
  }: { readonly cause: unknown; readonly timeoutMs: number; readonly context: LabContext },
): CommandError {
  const slowest = last.find(({ status }) => status?.kubernetes.state !== "ready") ?? last[0];
  const states = last.map((observation) => `\n  ${describeMachine(observation)}`).join("");
  return new CommandError(
    `not every node was Ready within ${timeoutMs / 1000} s; the machines are still running:${states}`,
    {
      log: `${context.program} logs ${slowest?.machine ?? "m1"}`,
      hint: `${context.program} status, or ${context.program} up again to wait longer`,
      cause,
    },
  );
}

async function showCluster(server: Host, context: LabContext): Promise<void> {
  const { stdout } = context;
  const { mesh, name } = await (await server.api()).status();
  stdout.write("\n$ kubectl get clusternodes -o wide\n");
  await server.run(kubectlCommand(["get", "clusternodes", "--output=wide"]));
  if (mesh !== undefined) stdout.write(`\n${renderMesh(name, mesh, context.clock.wallTime())}`);
}

function suggest({ stdout, program }: LabContext): void {
  stdout.write(`
Try next:
  ${program} status
  ${program} kubectl get nodes,pods --all-namespaces -o wide
  ${program} shell m1     # or: shell laptop
  ${program} kill m1      # the cluster keeps running; check with status, undo with start m1
  ${program} down
`);
}
