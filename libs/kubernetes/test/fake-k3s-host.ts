import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { linuxHost } from "../src/drivers/index.ts";
import type { Command, CommandResult, Host, HttpsRequest, HttpsResponse } from "../src/drivers/index.ts";
import { K3S, K3S_UNITS, K3S_VERSION } from "../src/k3s-settings.ts";
import type { HostFacts } from "../src/host-facts.ts";
import { API_URL } from "../src/settings.ts";
import type { FakeCluster } from "./fake-cluster.ts";
import { resetFakeK3s, startFakeK3s, type FakeK3sNode } from "./fake-k3s.ts";
import { realHostFacts } from "./fixtures.ts";

const done: CommandResult = { exitCode: 0, stdout: "", stderr: "" };
const failed: CommandResult = { exitCode: 1, stdout: "", stderr: "no" };

const AGENT_UNIT = new URL("../../../infra/systemd/k3s-agent.service", import.meta.url);
const isAgentAwaited = /^Type=notify$/m.test(readFileSync(AGENT_UNIT, "utf8"));

/** A host with real files below a temporary directory, and a fake k3s. */
export class FakeK3sHost implements Host, FakeK3sNode {
  /** With 0, the driver gives up after its first check. */
  patience = 1;
  readonly release = K3S_VERSION;
  /** How many more connections the balancer refuses although a server is ready. */
  refusals = 0;
  powerCuts = 0;
  readonly root = mkdtempSync(join(tmpdir(), "k3s-node-"));
  readonly trace: string[] = [];
  readonly commands: Command[] = [];
  readonly active = new Set<string>();
  /** Units that are not up yet. Each tries again whenever its state is queried. */
  readonly activating = new Set<string>();
  /** The errors that k3s logged when it failed to start. */
  readonly journal: string[] = [];
  readonly etcdPort = "2382";
  facts: HostFacts = realHostFacts;
  readonly name: string;
  readonly address: string;
  readonly #cluster: FakeCluster;

  constructor(cluster: FakeCluster, name: string, address: string) {
    this.#cluster = cluster;
    this.name = name;
    this.address = address;
    cluster.hosts.set(address, this);
    mkdirSync(dirname(join(this.root, K3S.version)), { recursive: true });
    writeFileSync(join(this.root, K3S.version), `${K3S_VERSION}\n`);
  }

  get memberName(): string {
    return `${this.name}-0badc0de`;
  }

  get isServing(): boolean {
    return this.active.has(K3S_UNITS.server);
  }

  get hasEtcd(): boolean {
    return this.isServing && this.#cluster.members.some(({ name }) => name === this.memberName);
  }

  reachesServer(): boolean {
    if (this.refusals === 0) return [...this.#cluster.hosts.values()].some(({ isServing }) => isServing);
    this.refusals -= 1;
    return false;
  }

  cutPower(): void {
    this.powerCuts += 1;
    this.active.clear();
    this.activating.clear();
  }

  modeOf(path: string): number {
    return statSync(join(this.root, path)).mode & 0o777;
  }

  discard(): void {
    this.active.clear();
    rmSync(this.root, { recursive: true, force: true });
  }

  converse(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  patchFile(): Promise<void> {
    return Promise.reject(new Error("the k3s driver must not patch etcd's files"));
  }

  async download(request: HttpsRequest, { path }: { readonly path: string }): Promise<void> {
    if (!this.hasEtcd || new URL(request.url).port !== this.etcdPort) throw new Error("connection refused");
    await this.writeFile(path, JSON.stringify([...this.#cluster.nodes]), 0o600);
  }

  async run(command: Command): Promise<CommandResult> {
    const line = [command.file, ...command.args].join(" ");
    this.commands.push(command);
    this.#note(`run ${line}`);
    if (command.file === "iptables") return command.args.includes("-C") ? failed : done;
    if (command.file === K3S.program)
      return this.#succeeds(() => resetFakeK3s(command.args, this, this.root, this.#cluster)) ? done : failed;
    return command.file === "systemctl" ? this.#systemctl(command.args) : done;
  }

  async request(request: HttpsRequest, signal: AbortSignal): Promise<HttpsResponse> {
    signal.throwIfAborted();
    this.#note(`${request.method} ${request.url}`);
    if (request.url.startsWith(API_URL) && !this.reachesServer()) throw new Error("connection refused");
    return this.#cluster.handle(this, request);
  }

  readFile(path: string): Promise<string | undefined> {
    return linuxHost.readFile(this.#at(path));
  }

  async writeFile(path: string, content: string, mode: number): Promise<boolean> {
    const isChanged = await linuxHost.writeFile(this.#at(path), content, mode);
    if (isChanged) this.#note(`write ${path} ${mode.toString(8)}`);
    return isChanged;
  }

  async setKernelParameter(name: string, value: string): Promise<boolean> {
    this.#note(`set ${name}=${value}`);
    return true;
  }

  async makeFolder(path: string, mode: number): Promise<void> {
    this.#note(`directory ${path} ${mode.toString(8)}`);
    await linuxHost.makeFolder(this.#at(path), mode);
  }

  list(directory: string): Promise<readonly string[]> {
    return linuxHost.list(this.#at(directory));
  }

  async remove(path: string): Promise<void> {
    this.#note(`remove ${path}`);
    await linuxHost.remove(this.#at(path));
  }

  async move(from: string, to: string): Promise<void> {
    this.#note(`move ${from} ${to}`);
    await linuxHost.move(this.#at(from), this.#at(to));
  }

  async link(from: string, to: string): Promise<void> {
    this.#note(`link ${from} ${to}`);
    await linuxHost.link(this.#at(from), this.#at(to));
  }

  async empty(directory: string): Promise<void> {
    this.#note(`empty ${directory}`);
    await linuxHost.empty(this.#at(directory));
  }

  inspect(): Promise<HostFacts> {
    return Promise.resolve(this.facts);
  }

  #at(path: string): string {
    return join(this.root, path);
  }

  /** Records a step. Consecutive repeats, as from polling, are recorded once. */
  #note(step: string): void {
    if (this.trace.at(-1) !== step) this.trace.push(step);
  }

  #systemctl(args: readonly string[]): CommandResult {
    const [verb, ...rest] = args.filter((word) => word !== "--no-block");
    const unit = rest.at(-1) ?? "";
    if (verb === "is-active") {
      if (this.activating.has(unit)) this.#start(unit);
      return this.active.has(unit) ? done : failed;
    }
    if (verb === "stop" || verb === "restart") {
      this.active.delete(unit);
      this.activating.delete(unit);
    }
    if (verb === "stop" || this.active.has(unit)) return done;
    this.#start(unit);
    return this.active.has(unit) || args.includes("--no-block") ? done : failed;
  }

  #start(unit: string): void {
    const isAgent = unit === K3S_UNITS.worker;
    const isUp = this.#succeeds(() => {
      if (isAgent || unit === K3S_UNITS.server)
        startFakeK3s(isAgent ? "agent" : "server", this, this.root, this.#cluster);
    });
    this.activating.delete(unit);
    // A rejected agent keeps running, so only its notification shows systemd that it is up.
    (isUp || (isAgent && !isAgentAwaited) ? this.active : this.activating).add(unit);
  }

  #succeeds(run: () => void): boolean {
    try {
      run();
      return true;
    } catch (error) {
      this.journal.push((error as Error).message);
      return false;
    }
  }
}
