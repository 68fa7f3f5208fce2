import { availableParallelism } from "node:os";
import { join } from "node:path";
import type { ClusterNodeObject } from "@cluster-os/api";
import {
  chooseDriver,
  DriverName,
  DRIVERS,
  Lab,
  LabError,
  labOptionsFrom,
  type Capability,
  type Machine,
} from "@cluster-os/lab";
import { describeError } from "@cluster-os/std";
import { delay, waitFor } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { findReadyServer } from "./ready-server.ts";
import { upArguments, type ClusterSpec } from "./spec.ts";
import { isApiUnavailable, isRepeatable } from "./transient.ts";

/** kubectl as the administrator, on a server. */
export const KUBECTL: readonly string[] = ["kubectl", "--kubeconfig=/etc/kubernetes/admin.conf"];

const REPOSITORY = join(import.meta.dirname, "../../..");
const MINUTE_MS = 60_000;

/** A lab machine and the node that it is. */
export interface LabNode {
  readonly machine: Machine;
  readonly name: string;
  readonly meshAddress: string;
}

export interface CommandOptions {
  readonly input?: string;
  /** Receives each line of the standard output as it is printed. */
  readonly onLine?: ((line: string) => void) | undefined;
}

export interface CommandResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** A cluster in a lab on this host. Constructing it starts nothing. */
export class Cluster {
  readonly spec: ClusterSpec;
  readonly lab: Lab;
  /** The result of the last {@link findNodes}. */
  nodes: readonly LabNode[] = [];
  readonly #env: NodeJS.ProcessEnv;

  constructor(spec: ClusterSpec, env: NodeJS.ProcessEnv = process.env) {
    this.spec = spec;
    this.#env = { ...env, ...spec.env };
    this.lab = new Lab({ ...labOptionsFrom(this.#env), ...(spec.name !== undefined && { name: spec.name }) });
  }

  /** Throws LabError if CLUSTER_OS_DRIVER names one that lacks a capability. */
  get driver(): DriverName {
    const wanted = this.#env["CLUSTER_OS_DRIVER"] || undefined;
    const { success, data } = DriverName.optional().safeParse(wanted);
    if (success) return chooseDriver(this.spec.capabilities ?? [], this.#env, data);
    throw new LabError(`there is no driver "${wanted}"; the drivers are ${DriverName.options.join(", ")}`);
  }

  /** The factor of every wait. */
  get slowness(): number {
    return this.spec.nodes === 0 ? 1 : DRIVERS[this.driver].slowness(this.#env);
  }

  has(capability: Capability): boolean {
    return DRIVERS[this.driver].capabilities.includes(capability);
  }

  /** An idle guest with features takes half a core, so a fourth one needs four cores. CLUSTER_OS_NODES sets another limit. */
  hasRoomFor(nodes: number): boolean {
    const limit = this.has("own-kernel") ? Math.max(3, availableParallelism()) : Infinity;
    return nodes <= (Number(this.#env["CLUSTER_OS_NODES"]) || limit);
  }

  /** The number of machines that boot. */
  get size(): number {
    const { nodes, minNodes = nodes } = this.spec;
    return this.hasRoomFor(nodes) ? nodes : minNodes;
  }

  /** Replaces the lab's machines with new ones, and returns the output of {@link up}. A reused lab is only reconnected. */
  async boot(...options: readonly string[]): Promise<string> {
    await this.down();
    if (!this.spec.reuse) return this.up(...options);
    const { length } = await this.lab.machines();
    if (length < this.size)
      throw new LabError(
        `lab "${this.lab.name}" has ${length} of the ${this.size} machines that are needed; boot a new one`,
      );
    await this.lab.heal();
    return "";
  }

  /** Runs `cluster-os up`, which only waits if the machines are running. */
  up(...options: readonly string[]): Promise<string> {
    const pace = { slowness: this.slowness, timeoutScale: DRIVERS[this.driver].timeoutScale(this.#env) };
    return this.must(upArguments({ ...this.spec, nodes: this.size }, pace, options), {
      onLine: this.spec.onProgress,
    });
  }

  async down(): Promise<void> {
    if (!this.spec.reuse) await this.must(["down"]);
  }

  /** Runs `cluster-os` as a user would in the checkout, and returns the result whatever the exit code. */
  async clusterOs(args: readonly string[], { input, onLine }: CommandOptions = {}): Promise<CommandResult> {
    const command = execa("cluster-os", args, {
      cwd: REPOSITORY,
      env: {
        ...this.#env,
        CLUSTER_OS_LAB: this.lab.name,
        CLUSTER_OS_DRIVER: this.driver,
        CLUSTER_OS_FEATURES: this.spec.features ?? "none",
      },
      preferLocal: true,
      localDir: REPOSITORY,
      reject: false,
      stripFinalNewline: false,
      ...(input === undefined ? { stdin: "ignore" as const } : { input }),
    });
    if (onLine) for await (const line of command) onLine(line);
    const { exitCode = -1, stdout, stderr } = await command;
    return { exitCode, stdout, stderr };
  }

  /** Like {@link clusterOs}, but throws if the command fails. Returns its standard output. */
  must(args: readonly string[], options: CommandOptions = {}): Promise<string> {
    const attempt = async (): Promise<string> => {
      const { exitCode, stdout, stderr } = await this.clusterOs(args, options);
      if (exitCode === 0) return stdout;
      throw new Error(`cluster-os ${args.join(" ")} exited with ${exitCode}:\n${stderr}${stdout}`);
    };
    // Other commands wait for the API themselves.
    return args[0] === "kubectl" && isRepeatable(args.slice(1))
      ? this.retryWhile(isApiUnavailable, attempt)
      : attempt();
  }

  /** Runs kubectl on a ready server. Starting `cluster-os kubectl` for each poll would take a whole core from the cluster. */
  kubectl(...args: readonly string[]): Promise<string> {
    const attempt = (): Promise<string> => this.#kubectl(args, {});
    return isRepeatable(args) ? this.retryWhile(isApiUnavailable, attempt) : attempt();
  }

  async kubectlJson<T>(...args: readonly string[]): Promise<T> {
    return JSON.parse(await this.kubectl(...args, "--output=json")) as T;
  }

  async create(object: object): Promise<void> {
    const stdin = Buffer.from(JSON.stringify(object));
    await this.retryWhile(isApiUnavailable, (isRepeat) =>
      this.#kubectl(["create", "--validate=false", "--filename=-"], { stdin }).catch((error: unknown) => {
        // An earlier attempt got no response but was applied.
        if (!isRepeat || !String(error).includes("(AlreadyExists)")) throw error;
      }),
    );
  }

  async #kubectl(args: readonly string[], options: { readonly stdin?: Uint8Array }): Promise<string> {
    const server = await findReadyServer(this.lab);
    if (server === undefined) throw new Error(`cannot run kubectl ${args.join(" ")}: no server is ready`);
    return server.run([...KUBECTL, ...args], options);
  }

  /** The machines that are on. */
  async running(): Promise<readonly Machine[]> {
    const machines = await this.lab.machines();
    const statuses = await Promise.all(machines.map((machine) => machine.status()));
    return machines.filter((_, index) => statuses[index]?.isRunning);
  }

  /** Starts the machines that are off, and returns all machines. */
  async startAll(): Promise<readonly Machine[]> {
    const machines = await this.lab.machines();
    for (const machine of machines) await machine.start();
    return machines;
  }

  /** Sets {@link nodes} to those whose machines are on, in the order of the machines. */
  async findNodes(): Promise<readonly LabNode[]> {
    const { items } = await this.kubectlJson<{ items: ClusterNodeObject[] }>("get", "clusternodes");
    const found = (await this.running()).map(async (machine) => {
      const name = (await machine.run(["hostname"])).trim();
      const addresses = items.find(({ metadata }) => metadata.name === name)?.status?.addresses;
      const meshAddress = addresses?.find(({ type }) => type === "Mesh")?.address;
      if (!meshAddress) throw new Error(`${machine.name} (${name}) has no ClusterNode with a mesh address`);
      return { machine, name, meshAddress };
    });
    this.nodes = await Promise.all(found);
    return this.nodes;
  }

  get machines(): readonly Machine[] {
    return this.nodes.map(({ machine }) => machine);
  }

  get first(): LabNode {
    return this.nodes[0] ?? fail("the cluster has not booted");
  }

  node(name: string | undefined): LabNode {
    return this.nodes.find((node) => node.name === name) ?? fail(`there is no node ${name}`);
  }

  /** Three different nodes, of which `first` is the first. */
  three(first: LabNode = this.first): readonly [LabNode, LabNode, LabNode] {
    const [second, third] = this.nodes.filter(({ name }) => name !== first.name);
    return second && third ? [first, second, third] : fail("fewer than three nodes are on");
  }

  /** Waits until `read` returns a value instead of throwing or returning undefined or false. */
  waitForValue<T>(
    what: string,
    read: () => Promise<T | undefined | false>,
    timeoutMs: number = MINUTE_MS,
  ): Promise<T> {
    const { atLeastMs = 0, everyMs = 500 } = this.spec.waits ?? {};
    const { slowness } = this;
    return waitFor(read, {
      what,
      timeoutMs: Math.max(timeoutMs, atLeastMs) * slowness,
      everyMs: everyMs * slowness,
    });
  }

  /** Waits for a condition, and prints how long that took. */
  async timed(
    what: string,
    condition: () => Promise<boolean>,
    timeoutMs: number = 2 * MINUTE_MS,
  ): Promise<void> {
    const started = performance.now();
    await this.waitForValue(what, condition, timeoutMs);
    console.log(`        (${what}: ${((performance.now() - started) / 1000).toFixed(1)} s)`);
  }

  /** Repeats a check until it no longer throws, and prints how long that took. A timeout reports the check's last failure. */
  eventually(what: string, check: () => Promise<unknown>, timeoutMs: number = MINUTE_MS): Promise<void> {
    return this.timed(what, () => check().then(() => true), timeoutMs);
  }

  /** How long an outage is tolerated. */
  get outageMs(): number {
    return (this.spec.waits?.outageMs ?? 0) * this.slowness;
  }

  /** Repeats `attempt` while its error is transient. `isRepeat` means that an earlier attempt may have been applied. */
  async retryWhile<T>(
    isTransient: (message: string) => boolean,
    attempt: (isRepeat: boolean) => Promise<T>,
    pauseMs: number = 3000,
  ): Promise<T> {
    const deadline = performance.now() + this.outageMs;
    for (let isRepeat = false; ; isRepeat = true) {
      try {
        return await attempt(isRepeat);
      } catch (error) {
        const message = describeError(error);
        if (!isTransient(message) || performance.now() >= deadline) throw error;
        const reason = message.split("\n").findLast(isTransient) ?? message;
        if (!isRepeat) console.error(`        (retrying after: ${reason.trim()})`);
      }
      await delay(pauseMs);
    }
  }
}

function fail(message: string): never {
  throw new Error(message);
}
