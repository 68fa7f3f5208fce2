import type { Duplex } from "node:stream";
import { LocalApiClient } from "@cluster-os/api/drivers";
import type { KubeClient } from "@cluster-os/kube";
import {
  buildCondaMirror,
  chooseFeatures,
  CONDA_MIRROR,
  DriverName,
  DRIVERS,
  findArtifacts,
  findFeatures,
  Lab,
  labOptionsFrom,
  type Machine as RealMachine,
  type MachineResource,
} from "@cluster-os/lab";
import { describeError, Timeouts, CommandError } from "@cluster-os/std";
import type {
  Captured,
  KubeAccess,
  LabMachine,
  LocalApi,
  LogChoice,
  RunOptions,
} from "../../cluster/hosts.ts";
import type { LabControl, LabDriver, LabUpOptions } from "../control.ts";
import { buildLab, shareFiles } from "./build.ts";
import { dialFrom, tunnel } from "./tunnel.ts";

export interface RealLabOptions {
  /** The checkout in which the lab's artifacts are built. */
  readonly repository: string;
  readonly env: NodeJS.ProcessEnv;
}

/** Controls this host's lab through @cluster-os/lab. */
export function realLab({ repository, env }: RealLabOptions): LabControl {
  const lab = new Lab(labOptionsFrom(env));
  return {
    defaultDriver: driverFrom(env),
    ...(env["CLUSTER_OS_FAILED_SERVER_GRACE"] && {
      failedServerGrace: env["CLUSTER_OS_FAILED_SERVER_GRACE"],
    }),
    timeoutScale: (driver) =>
      Math.max(DRIVERS[driver].timeoutScale(env), Number(env["CLUSTER_OS_LAB_TIMEOUT_SCALE"]) || 1),
    isPossible: true,
    machines: async () => (await lab.machines()).map((machine) => new RealLabMachine(machine)),
    up: async ({ driver, nodes, config, lan, bridge, features, storageSizes = [], onStep }: LabUpOptions) => {
      // Validate before the build, which takes minutes.
      const choice = features ?? (env["CLUSTER_OS_FEATURES"] || undefined);
      const chosen = chooseFeatures(choice, await findFeatures(repository), driver);
      if (storageSizes.length > 0 && !chosen.includes("storage"))
        throw new CommandError("--storage-sizes needs shared storage", { hint: "add --features storage" });
      await lab.check({
        nodes,
        driver,
        features: chosen,
        storageSizes,
        ...(lan && { lan }),
        ...(bridge !== undefined && { bridge }),
        memoryMib: DRIVERS[driver].memoryMib(env, chosen),
      });
      await buildLab(repository, driver, chosen, env, onStep);
      const artifacts = await findArtifacts(repository, env, driver, chosen);
      const mirror = lan && chosen.includes("environments") ? await tryMirror(repository, onStep) : undefined;
      const machines = await lab.up({
        ...artifacts,
        nodes,
        config,
        features: chosen,
        storageSizes,
        ...(lan && { lan }),
        ...(bridge !== undefined && { bridge }),
        onStep: ({ what }) => onStep(what),
      });
      shareFiles(repository);
      if (mirror !== undefined) await lab.router().serve(CONDA_MIRROR, mirror);
      return machines.map((machine) => new RealLabMachine(machine));
    },
    partition: (groups) => lab.partition(groups),
    heal: () => lab.heal(),
    runOnLaptop: (argv) => lab.laptop().shell(argv),
    mirrorOf: async (channel) =>
      (await lab.hasLan()) ? lab.router().urlOf(`${CONDA_MIRROR}/${channel}`) : undefined,
    down: () => lab.down(),
  };
}

/** Everything else in a lab works without the mirror, so a failure is only reported. */
async function tryMirror(repository: string, onStep: (what: string) => void): Promise<string | undefined> {
  try {
    const mirror = await buildCondaMirror(repository);
    onStep("the conda mirror is ready");
    return mirror;
  } catch (error) {
    onStep(describeError(error));
    return undefined;
  }
}

function driverFrom(env: NodeJS.ProcessEnv): LabDriver {
  const driver = env["CLUSTER_OS_DRIVER"] || "nspawn";
  const { success, data } = DriverName.safeParse(driver);
  if (success) return data;
  throw new CommandError(
    `CLUSTER_OS_DRIVER must be one of ${DriverName.options.join(", ")}, not "${driver}"`,
  );
}

class RealLabMachine implements LabMachine {
  readonly name: string;
  readonly number: number;
  /** By socket, which changes with each boot. A client remembers its node's `timeoutScale`. */
  readonly #clients = new Map<string, LocalApi>();
  readonly #machine: RealMachine;

  constructor(machine: RealMachine) {
    this.#machine = machine;
    this.name = machine.name;
    this.number = machine.number;
  }

  async isRunning(): Promise<boolean> {
    return (await this.#machine.status()).isRunning;
  }

  async fault(): Promise<string | undefined> {
    return (await this.#machine.status()).fault;
  }

  resources(): Promise<readonly MachineResource[]> {
    return this.#machine.places();
  }

  async api(): Promise<LocalApi> {
    const socketPath = await this.#machine.localApi();
    const client =
      this.#clients.get(socketPath) ??
      new LocalApiClient({ socketPath, timeouts: new Timeouts(this.#machine.slowness) });
    this.#clients.set(socketPath, client);
    return client;
  }

  async kubernetes({ kubeconfig, timeoutMs }: KubeAccess): Promise<KubeClient> {
    const { openKubeClient } = await import("../../drivers/kube-client.ts");
    const access = { kubeconfig, timeoutMs: new Timeouts(this.#machine.slowness).ms(timeoutMs) };
    return openKubeClient(this, (host, port) => dialFrom(this.#machine, host, port), access);
  }

  async run(argv: readonly string[], { env = {} }: RunOptions = {}): Promise<number> {
    const { exitCode } = await this.#machine.exec(argv, {
      stdin: "inherit",
      stdout: "inherit",
      stderr: "inherit",
      isInteractive: true,
      env,
    });
    return exitCode;
  }

  capture(argv: readonly string[], { env = {}, input }: RunOptions = {}): Promise<Captured> {
    const stdin = typeof input === "string" ? Buffer.from(input) : input;
    return this.#machine.exec(argv, { env, ...(stdin !== undefined && { stdin }) });
  }

  connect(port: number, socket: Duplex): Promise<void> {
    return tunnel(this.#machine, port, socket);
  }

  async lastNodeName(): Promise<string | undefined> {
    // The host name is the node name, and every journal line contains it.
    const { stdout } = await this.#machine.logs({ lines: 1, stdout: "capture" });
    return /^\S+ (n-[a-z2-7]{10}) /m.exec(stdout)?.[1];
  }

  kill(): Promise<void> {
    return this.#machine.kill();
  }

  start(): Promise<void> {
    return this.#machine.start();
  }

  async logs(choice: LogChoice): Promise<number> {
    return (await this.#machine.logs(choice)).exitCode;
  }
}
