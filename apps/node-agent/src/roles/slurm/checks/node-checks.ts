import {
  LAN_ADDRESSES_MAX,
  MPI_NETWORK_PATH,
  MPI_PEERS_PATH,
  MPI_PORTS,
  SLURM_HEALTH_PATH,
  SLURM_NODE_DIRECTORY,
  type SlurmHealthReport,
  type SlurmNodeStatus,
} from "@cluster-os/api";
import { distinct, Notifier, type Trigger } from "@cluster-os/reconcile";
import type { LoopSpec } from "@cluster-os/reconcile/drivers";
import { isFailureReason } from "@cluster-os/slurm";
import type { RoleContext } from "../../role.ts";
import { isIdle } from "../node-query.ts";
import { configOf, specOf, type SlurmKube } from "../objects.ts";
import { diskProblem, gpusToCheck, type Gpu } from "./health.ts";
import type { CheckedHost, Lan } from "./host.ts";

/** slurmd's spool and the jobs' TMPDIR. */
const DIRECTORIES = ["/var/lib/slurm/slurmd", "/var/lib/slurm-tmp"];
/** Survives a restart of node-agent but no reboot, after which a GPU that was taken out is no longer missed. */
const CHECKED_GPUS_PATH = `${SLURM_NODE_DIRECTORY}/gpus.json`;
const CHECK_MS = 30_000;
/** The period of the disk check on a node that is not idle, and of the address check while MPI uses the LAN. */
const BUSY_MS = 5000;

export interface NodeChecksOptions extends Pick<RoleContext, "self"> {
  readonly host: CheckedHost;
  readonly kube: Pick<SlurmKube, "seen" | "changed">;
  /** The rest of the role's status. */
  readonly report: () => SlurmNodeStatus | undefined;
  readonly reportChanged: Trigger;
}

/** Checks the disks and GPUs that jobs need, and applies `spec.mpiNetwork`. slurm-operator acts on the status. */
export class NodeChecks {
  readonly #options: NodeChecksOptions;
  readonly #diskProblems = new Map<string, string>();
  #gpuProblems: readonly string[] = [];
  #lans: readonly Lan[] = [];
  #mpiProblem: string | undefined;
  readonly #checked = new Notifier();

  constructor(options: NodeChecksOptions) {
    this.#options = options;
  }

  loops(): readonly LoopSpec[] {
    const { kube, report, reportChanged } = this.#options;
    const networkChanged = distinct(kube.changed, () => {
      const objects = kube.seen();
      return objects && [objects.cluster?.spec, objects.cluster?.status?.mpiNetwork];
    });
    const configChanged = distinct(kube.changed, () => kube.seen() && [kube.seen()?.config]);
    // The disk check also writes the health report, which includes the other checks' results.
    const healthChanged = [
      distinct(this.#checked.trigger, () => [this.#gpuProblems, this.#mpiProblem]),
      distinct(reportChanged, () => report()?.view),
    ];
    return [
      { name: "slurm mpi network", triggers: [networkChanged], round: () => this.#applyMpiNetwork() },
      {
        name: "slurm gpus",
        everyMs: CHECK_MS,
        triggers: [configChanged],
        round: (signal) => this.#checkGpus(signal),
      },
      { name: "slurm disks", triggers: healthChanged, round: () => this.#checkDisks() },
    ];
  }

  /** Empty on a healthy node that uses the mesh: an older CRD rejects these fields. */
  status(): Pick<SlurmNodeStatus, "healthProblem" | "lanAddresses"> {
    const [healthProblem] = this.#problems;
    const lanAddresses = this.#lans.map(({ address, subnet }) => ({ address, subnet }));
    return {
      ...(healthProblem !== undefined && { healthProblem }),
      ...(lanAddresses.length > 0 && { lanAddresses }),
    };
  }

  get #problems(): string[] {
    return [...this.#diskProblems.values(), ...this.#gpuProblems];
  }

  async #checkDisks(): Promise<number> {
    const { host, report } = this.#options;
    for (const path of DIRECTORIES) {
      const problem = await host.disk(path).then(
        (disk) => diskProblem(path, disk, this.#diskProblems.has(path)),
        // slurmd creates a missing spool, and jobs fall back to /tmp.
        ({ code = "unknown error" }: NodeJS.ErrnoException) =>
          code === "ENOENT" ? undefined : `the disk of ${path} is not writable (${code})`,
      );
      if (problem === undefined) this.#diskProblems.delete(path);
      else this.#diskProblems.set(path, problem);
    }
    const { states, reason = "" } = report()?.view ?? {};
    const health: SlurmHealthReport = {
      problems: this.#problems,
      drainReason: states?.includes("DRAIN") && isFailureReason(reason) ? reason : undefined,
      mpiProblem: this.#mpiProblem,
    };
    await host.write(SLURM_HEALTH_PATH, JSON.stringify(health));
    return this.#diskProblems.size > 0 || (states && !isIdle({ states })) ? BUSY_MS : CHECK_MS;
  }

  async #checkGpus(signal: AbortSignal): Promise<void> {
    const { host, kube, self } = this.#options;
    const objects = kube.seen();
    if (!objects) return;
    const gresConf = configOf(objects.config)?.files["gres.conf"] ?? "";
    const before = JSON.parse((await host.read(CHECKED_GPUS_PATH)) ?? "[]") as readonly Gpu[];
    const present = await host.gpus();
    const gpus = gpusToCheck((await self(signal)).name, gresConf, present, before);
    const problems: string[] = [];
    for (const gpu of gpus) {
      const fault = present.includes(gpu)
        ? await host.probe(gpu, signal)
        : "has lost its driver or device file";
      if (fault !== undefined) problems.push(`GPU ${gpu.address} (${gpu.file}) ${fault}`);
    }
    this.#gpuProblems = problems;
    this.#checked.notify();
    await host.write(CHECKED_GPUS_PATH, JSON.stringify(gpus));
  }

  async #applyMpiNetwork(): Promise<number | undefined> {
    const { host, kube } = this.#options;
    const objects = kube.seen();
    if (!objects) return undefined;
    const isDirect = specOf(objects.cluster)?.mpiNetwork === "Direct";
    const lans = isDirect ? (await host.lans()).slice(0, LAN_ADDRESSES_MAX) : [];
    // A node that waits for its DHCP lease does not move the whole cluster to the mesh.
    if (!isDirect || lans.length > 0) this.#lans = lans;
    const status = isDirect ? objects.cluster?.status?.mpiNetwork : undefined;
    this.#mpiProblem = status?.message;
    this.#checked.notify();
    const lan = this.#lans.find(({ subnet }) => subnet === status?.subnet);
    await host.write(MPI_PEERS_PATH, (status?.addresses ?? []).map((address) => `${address}\n`).join(""));
    await host.write(
      MPI_NETWORK_PATH,
      lan ? `${lan.name} ${lan.subnet} ${MPI_PORTS.first} ${MPI_PORTS.last}\n` : "",
    );
    return isDirect ? BUSY_MS : undefined;
  }
}
