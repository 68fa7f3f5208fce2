import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LocalApiClient } from "@cluster-os/api/drivers";
import { runProgram } from "@cluster-os/host";
import { toBase64 } from "@cluster-os/std";
import { delay, systemRng, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";

/** Well below the period at which loops resynchronize, so that only a trigger can meet it. */
const TRIGGERED_MS = 25_000;
/** A loop that polls a driver every ten seconds or more often cannot be quiet for this long. */
const QUIET_MS = 11_000;

/** A daemon in a network namespace without an uplink. See node.ts. */
class Node {
  readonly calls: string[] = [];
  readonly child: ChildProcess;
  readonly api: LocalApiClient;
  readonly exited: Promise<unknown[]>;
  readonly #root: string;
  #config = "";
  log = "";

  constructor(root: string, [program, flag]: readonly [string, string] = ["unshare", "--net"]) {
    this.#root = root;
    const node = [process.execPath, "--conditions=@cluster-os/source", join(import.meta.dirname, "node.ts")];
    this.child = spawn(program, [flag, ...node, root], { stdio: ["ignore", "pipe", "pipe", "ipc"] });
    this.exited = once(this.child, "exit");
    this.child.on("message", (call) => this.calls.push(call as string));
    for (const output of [this.child.stdout, this.child.stderr])
      output?.on("data", (data: Buffer) => (this.log += data.toString()));
    this.api = new LocalApiClient({ socketPath: join(root, "root.sock"), timeoutMs: 60_000 });
  }

  run(command: string): Promise<string> {
    return runProgram("nsenter", [`--net=/proc/${this.child.pid}/ns/net`, ...command.split(" ")]);
  }

  async until(
    what: string,
    isDone: () => boolean | Promise<boolean>,
    timeoutMs = TRIGGERED_MS,
  ): Promise<void> {
    await waitFor(async () => (await isDone()) || undefined, { what, timeoutMs, everyMs: 200 });
  }

  /** Replaces the process with a new one in the same namespace. The fakes lose their state, so it does not become ready. */
  async restart(): Promise<Node> {
    const next = new Node(this.#root, ["nsenter", `--net=/proc/${this.child.pid}/ns/net`]);
    await next.until("its namespace", () => next.calls.includes("started"), 120_000);
    this.child.disconnect();
    await this.exited;
    next.child.send(this.#config);
    return next;
  }

  async start(address: string, config: object): Promise<void> {
    for (const command of ["link set lo up", "link set eth0 up", `address add ${address}/24 dev eth0`])
      await this.run(`ip ${command}`);
    this.#config = JSON.stringify(config);
    this.child.send(this.#config);
    await this.until(
      "the node to be ready",
      async () => (await this.api.status()).kubernetes.state === "ready",
      90_000,
    );
  }
}

describe("bootstrap's daemon, on a server and a worker", function () {
  this.timeout(300_000);
  let root: string | undefined;
  let nodes: Node[] = [];
  let server: Node;
  let worker: Node;

  before(async function () {
    if (process.getuid?.() !== 0) {
      console.log("      skipped: needs root");
      return this.skip();
    }
    root = await mkdtemp(join(tmpdir(), "bootstrap-daemon-"));
    nodes = [server, worker] = [new Node(join(root, "server")), new Node(join(root, "worker"))];
    for (const node of nodes)
      await node.until("its namespace", () => node.calls.includes("started"), 120_000);
    for (const name of ["eth0", "cos0"])
      await server.run(`ip link add name ${name} type veth peer name ${name} netns ${worker.child.pid}`);
    // A veth pair has no carrier until both ends are up.
    await worker.run("ip link set eth0 up");
    const config = { joinKey: toBase64(systemRng.bytes(32)), maxServers: 1 };
    await server.start("192.0.2.1", { ...config, expect: 1 });
    await worker.start("192.0.2.2", config);
  });

  afterEach(function () {
    if (this.currentTest?.state === "failed") for (const node of nodes) console.log(node.log);
  });

  after(async () => {
    for (const { child } of nodes) if (child.connected) child.disconnect();
    const exits = await Promise.all(nodes.map((node) => node.exited));
    if (root !== undefined) await rm(root, { recursive: true });
    nodes.forEach((node, index) => expect(exits[index]?.[0], node.log).to.equal(0));
  });

  it("polls no driver while nothing changes", async () => {
    const drivers = [
      "chrony.observe",
      "firewall.observe",
      "kubernetes.repair",
      "lan",
      "link.meshMtu",
      "link.observe",
      "names.reconcile",
    ];
    const pauses = nodes.flatMap((node) =>
      drivers.map(async (driver) => {
        const count = () => node.calls.filter((call) => call.startsWith(driver)).length;
        // Startup and resynchronization can each disturb an interval.
        for (let attempt = 0; attempt < 6; attempt += 1) {
          const before = count();
          await delay(QUIET_MS);
          if (before > 0 && count() === before) return [];
        }
        return [`${driver} on the ${node === server ? "server" : "worker"}`];
      }),
    );
    expect((await Promise.all(pauses)).flat()).to.deep.equal([]);
  });

  it("restores a deleted mesh route", async () => {
    const routes = () => worker.run("ip route show dev cos0");
    const before = await routes();
    await worker.run(`ip route delete ${before.split(" ")[0]} dev cos0`);
    await worker.until("the route", async () => (await routes()) === before, 10_000);
  });

  it("restores a deleted firewall table", async () => {
    await worker.run("nft delete table inet cluster_os");
    await worker.until("the table", async () =>
      (await worker.run("nft list tables")).includes("inet cluster_os"),
    );
  });

  it("translates the other node's LAN address, also after its table was deleted", async () => {
    const translates = (node: Node, address: string) =>
      node.until(address, async () => (await node.run("nft list ruleset")).includes(`${address} : `));
    await Promise.all([translates(server, "192.0.2.2"), translates(worker, "192.0.2.1")]);
    await worker.run("nft delete table ip cluster_os_lan");
    await translates(worker, "192.0.2.1");
  });

  it("checks the pods' packet rules after the NAT table was deleted", async () => {
    await worker.run("iptables-nft -t nat -A POSTROUTING -j ACCEPT");
    worker.calls.length = 0;
    await worker.run("nft delete table ip nat");
    await worker.until("a repair", () => worker.calls.includes("kubernetes.repair(true)"));
  });

  it("leaves the translation of LAN addresses alone when it restarts", async () => {
    worker = await worker.restart();
    nodes.push(worker);
    await worker.until("a check of the table", () => worker.calls.includes("lan.observe"), 90_000);
    await delay(3_000);
    expect(worker.calls).to.not.include("lan.replaceWithText").and.not.include("lan.remove");
  });

  it("stops its work when it is revoked, and still reports its status", async () => {
    const { name } = await worker.api.status();
    await server.api.revoke(name);
    await worker.until(
      "its workloads to stop",
      () => worker.log.includes("stopped all cluster workloads"),
      60_000,
    );
    expect(worker.calls).to.include("mesh.remove");
    expect(await worker.run("nft list tables")).to.not.include("cluster_os_lan");
    expect((await worker.api.status()).name).to.equal(name);
  });
});
