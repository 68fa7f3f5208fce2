import { parseAllDocuments, stringify } from "yaml";
import type { Command, CommandResult, Host, HttpsRequest, HttpsResponse } from "../src/drivers/index.ts";
import type { HostFacts } from "../src/host-facts.ts";
import { CONTROL_PLANE_PODS, PATHS } from "../src/settings.ts";
import type { FakeCluster, FakeNode } from "./fake-cluster.ts";
import { CA_CERTIFICATE, labHostFacts, NEW_CERTIFICATE } from "./fixtures.ts";

const done: CommandResult = { exitCode: 0, stdout: "", stderr: "" };
const failed: CommandResult = { exitCode: 1, stdout: "", stderr: "no" };

interface UpgradeConfiguration {
  readonly apply: { readonly kubernetesVersion: string };
  readonly node: { readonly skipPhases: readonly string[] };
}

function manifestOf(name: string, version: string): string {
  return `kind: Pod\nspec:\n  containers:\n    - image: registry.local/${name}:${version}\n`;
}

/**
 * A host with an in-memory file system. It simulates the effects of kubeadm, systemd and containerd that the driver can see, and
 * records a trace of the driver's steps. A command fails if it starts with an entry of `failing`.
 */
export class FakeHost implements Host, FakeNode {
  patience = 1;
  readonly files = new Map<string, string>([
    [PATHS.version, "v1.34.4\n"],
    [PATHS.program, "hyperkube v1.34.4"],
  ]);
  readonly modes = new Map<string, number>();
  readonly trace: string[] = [];
  readonly commands: Command[] = [];
  readonly failing: string[] = [];
  /** What kubeadm writes when it fails. */
  failureOutput = "advice\nerror: it broke\nmore advice\n";
  readonly active = new Set<string>();
  /** The containers that exited after a signal. The kubelet restarts them if their manifest exists. */
  readonly killed: string[] = [];
  /** The static pods whose containers are down although they have a manifest. */
  readonly crashed = new Set<string>();
  /** The static pods that the kubelet leaves running without a manifest. */
  readonly orphans = new Set<string>();
  /** The names of containers in users' pods. */
  readonly userContainers: string[] = [];
  /** For this many more requests for the kubelet's pods, the running containers belong to pods with other UIDs. */
  staleLists = 0;
  #areContainersStale = false;
  facts: HostFacts = labHostFacts;
  /** What the kubelet's unit ran when it was last started. */
  kubelet: string | undefined;
  /** Sets a listener that is called after each command, with the number of commands since it was set. */
  set afterCommand(listener: (count: number) => unknown) {
    const before = this.commands.length;
    this.#afterCommand = () => void listener(this.commands.length - before);
  }
  #afterCommand: () => void = () => undefined;
  readonly name: string;
  readonly address: string;
  readonly #cluster: FakeCluster;

  constructor(cluster: FakeCluster, name: string, address: string) {
    this.#cluster = cluster;
    this.name = name;
    this.address = address;
    cluster.hosts.set(address, this);
  }

  readonly etcdPort = "2379";

  get memberName(): string {
    return this.name;
  }

  get hasEtcd(): boolean {
    return this.files.has(`${PATHS.manifests}/etcd.yaml`);
  }

  get isServing(): boolean {
    return this.files.has(`${PATHS.manifests}/kube-apiserver.yaml`) && this.active.has("kubelet.service");
  }

  async run(command: Command, signal: AbortSignal): Promise<CommandResult> {
    const line = [command.file, ...command.args].join(" ");
    signal.throwIfAborted();
    this.commands.push(command);
    this.#note(`run ${line}`);
    this.#afterCommand();
    if (this.failing.some((start) => line.startsWith(start))) {
      if (command.logPath !== undefined) this.files.set(command.logPath, this.failureOutput);
      return failed;
    }
    switch (command.file) {
      case "systemctl":
        return this.#systemctl(command.args);
      case "kubeadm":
        return this.#kubeadm(command.args);
      case "etcd":
        return this.#runEtcd(command, signal);
      case "ctr":
        return this.#ctr(command.args);
      case "iptables":
        return command.args.includes("-C") ? failed : done;
      default:
        return done;
    }
  }

  async request(request: HttpsRequest, signal: AbortSignal): Promise<HttpsResponse> {
    signal.throwIfAborted();
    this.#note(`${request.method} ${request.url}`);
    if (!request.url.endsWith("/proxy/pods")) return this.#cluster.handle(this, request);
    this.#areContainersStale = this.staleLists > 0;
    if (this.#areContainersStale) this.staleLists -= 1;
    const node = request.url.split("/").at(-3);
    const items = CONTROL_PLANE_PODS.map((pod) => ({
      metadata: { name: `${pod}-${node}`, namespace: "kube-system", uid: "1f" },
    }));
    return { status: 200, body: JSON.stringify({ items }) };
  }

  download(_: HttpsRequest, { path }: { readonly path: string }): Promise<void> {
    this.files.set(path, "a snapshot");
    this.modes.set(path, 0o600);
    return Promise.resolve();
  }

  /** There is no HAProxy socket, so every change of servers causes a reload. */
  converse(_socketPath: string, _line: string): Promise<string | undefined> {
    return Promise.resolve(undefined);
  }

  readFile(path: string): Promise<string | undefined> {
    return Promise.resolve(this.files.get(path));
  }

  async writeFile(path: string, content: string, mode: number): Promise<boolean> {
    if (path.startsWith(`${PATHS.manifests}/`))
      throw new Error(`the kubelet would start a pod from the temporary file beside ${path}`);
    if (this.files.get(path) === content) return false;
    this.#note(`write ${path} ${mode.toString(8)}`);
    this.files.set(path, content);
    this.modes.set(path, mode);
    return true;
  }

  patchFile(path: string): Promise<void> {
    return Promise.reject(new Error(`${path} is no real file`));
  }

  async setKernelParameter(name: string, value: string): Promise<boolean> {
    this.#note(`set ${name}=${value}`);
    return true;
  }

  async makeFolder(path: string, mode: number): Promise<void> {
    this.#note(`directory ${path} ${mode.toString(8)}`);
  }

  async link(from: string, to: string): Promise<void> {
    this.#note(`link ${from} ${to}`);
    this.files.set(to, this.files.get(from) ?? "");
  }

  async list(directory: string): Promise<readonly string[]> {
    const names = [...this.files.keys()].filter((path) => path.startsWith(`${directory}/`));
    return [...new Set(names.map((path) => path.slice(directory.length + 1).split("/")[0] as string))].sort();
  }

  async remove(path: string): Promise<void> {
    this.#note(`remove ${path}`);
    for (const known of this.files.keys()) {
      if (known === path || known.startsWith(`${path}/`)) this.files.delete(known);
    }
  }

  async move(from: string, to: string): Promise<void> {
    for (const [known, content] of [...this.files]) {
      if (known !== from && !known.startsWith(`${from}/`)) continue;
      this.#note(`move ${known} ${to}${known.slice(from.length)}`);
      this.files.delete(known);
      this.files.set(`${to}${known.slice(from.length)}`, content);
    }
  }

  async empty(directory: string): Promise<void> {
    this.#note(`empty ${directory}`);
    for (const known of this.files.keys()) if (known.startsWith(`${directory}/`)) this.files.delete(known);
  }

  inspect(): Promise<HostFacts> {
    return Promise.resolve(this.facts);
  }

  /** Records a step. Consecutive repeats, as from polling, are recorded once. */
  #note(step: string): void {
    if (this.trace.at(-1) !== step) this.trace.push(step);
  }

  #systemctl([verb, ...rest]: readonly string[]): CommandResult {
    const unit = rest.at(-1) ?? "";
    if (verb === "is-active") return this.active.has(unit) ? done : failed;
    if (unit === "kubelet.service" && verb !== "stop") this.kubelet = this.files.get(PATHS.kubelet);
    if (verb === "stop") this.active.delete(unit);
    else this.active.add(unit);
    return done;
  }

  #ctr(args: readonly string[]): CommandResult {
    const names = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"]
      .map((name) => this.#containerOf(name))
      .filter((id) => id !== undefined);
    if (args.includes("kill")) {
      const id = args.at(-1) ?? "";
      if (!names.includes(id)) return failed;
      this.killed.push(id);
      this.orphans.delete(id);
      return done;
    }
    if (args.includes("tasks")) {
      const all = [...names, ...this.userContainers.map((name) => `user-${name}`)];
      return { ...done, stdout: ["TASK PID STATUS", ...all.map((name) => `${name} 7 RUNNING`)].join("\n") };
    }
    const wanted = args
      .filter((argument) => argument.includes("=="))
      .flatMap((filter) => {
        if (this.#areContainersStale && filter.includes("pod.uid")) return [];
        const name = filter.split("==").at(-1) ?? "";
        const own = names.filter((id) => id.startsWith(name));
        return filter.includes("==kube-system,") ? own : [...own, `user-${name}`];
      });
    return { ...done, stdout: wanted.join("\n") };
  }

  /** Returns a static pod's container ID, which changes with each restart. */
  #containerOf(pod: string): string | undefined {
    if (this.orphans.has(pod)) return pod;
    if (this.crashed.has(pod) || !this.files.has(`${PATHS.manifests}/${pod}.yaml`)) return undefined;
    const restarts = this.killed.filter((id) => id.startsWith(pod)).length;
    if (restarts === 0) return pod;
    return this.active.has("kubelet.service") ? `${pod}-${restarts}` : undefined;
  }

  #kubeadm(args: readonly string[]): CommandResult {
    const [verb, ...rest] = args;
    const path = rest[rest.indexOf("--config") + 1] ?? "";
    const configuration = parseAllDocuments(this.files.get(path) ?? "").map(
      (document) => document.toJS() as object,
    );
    if (verb === "init" && rest[0] === "--config") this.#becomeServer(true);
    if (verb === "init" && rest.includes("etcd"))
      this.files.set(`${PATHS.manifests}/etcd.yaml`, "    - --initial-cluster-state=existing\n");
    if (verb === "join") {
      if (configuration.some((document) => "controlPlane" in document)) this.#becomeServer(false);
      this.#startKubelet();
    }
    if (verb === "upgrade") this.#upgrade(rest[0] ?? "", configuration);
    if (verb === "certs") this.issueCertificates(NEW_CERTIFICATE);
    if (verb === "reset") for (const unit of ["kubelet.service"]) this.active.delete(unit);
    if (verb === "kubeconfig") return { ...done, stdout: "kind: Config" };
    return done;
  }

  #upgrade(verb: string, [configuration]: readonly object[]): void {
    const { apply, node } = configuration as UpgradeConfiguration;
    if (verb === "apply") this.#cluster.version = apply.kubernetesVersion;
    if (!this.hasEtcd || node.skipPhases.includes("control-plane")) return;
    const name = "kube-apiserver";
    this.files.set(`${PATHS.manifests}/${name}.yaml`, manifestOf(name, this.#cluster.version));
  }

  #startKubelet(): void {
    this.files.set(PATHS.kubeletKubeconfig, "server: https://kubernetes.cluster-os.internal:7443");
    this.files.set(PATHS.caCertificate, CA_CERTIFICATE);
    this.active.add("kubelet.service");
    this.kubelet = this.files.get(PATHS.kubelet);
    this.#cluster.nodes.set(this.name, this.address);
  }

  /** Writes all of a server's certificates and kubeconfigs as kubeadm would, with this certificate. */
  issueCertificates(pem: string): void {
    const encoded = Buffer.from(pem).toString("base64");
    const kubeconfig = stringify({
      "current-context": "admin",
      contexts: [{ name: "admin", context: { cluster: "local", user: "admin" } }],
      clusters: [
        {
          name: "local",
          cluster: {
            server: "https://kubernetes.cluster-os.internal:7443",
            "certificate-authority-data": encoded,
          },
        },
      ],
      users: [{ name: "admin", user: { "client-certificate-data": encoded, "client-key-data": encoded } }],
    });
    for (const name of ["admin", "controller-manager", "scheduler"])
      this.files.set(`${PATHS.kubernetes}/${name}.conf`, kubeconfig);
    const pairs = ["apiserver", "apiserver-kubelet-client", "apiserver-etcd-client", "front-proxy-client"];
    for (const pair of [...pairs, "etcd/server", "etcd/peer", "etcd/healthcheck-client"]) {
      this.files.set(`${PATHS.kubernetes}/pki/${pair}.crt`, pem);
      this.files.set(`${PATHS.kubernetes}/pki/${pair}.key`, "a key");
    }
  }

  #becomeServer(isFirst: boolean): void {
    this.issueCertificates(NEW_CERTIFICATE);
    this.files.set(`${PATHS.etcdPki}/ca.crt`, "ca.crt");
    for (const name of ["kube-apiserver", "kube-controller-manager", "kube-scheduler"]) {
      this.files.set(`${PATHS.manifests}/${name}.yaml`, manifestOf(name, this.#cluster.version));
    }
    if (!isFirst) return;
    this.files.set(`${PATHS.manifests}/etcd.yaml`, "kind: Pod\n");
    this.#startKubelet();
    this.#cluster.bootstrap(this);
  }

  /** Simulates an etcd process that runs until it is aborted. */
  async #runEtcd({ logPath }: Command, signal: AbortSignal): Promise<CommandResult> {
    this.#cluster.started(this);
    this.files.set(logPath as string, '{"level":"info","msg":"applied snapshot"}\n');
    await new Promise((resolve) => signal.addEventListener("abort", resolve, { once: true }));
    return { ...done, exitCode: undefined };
  }
}
