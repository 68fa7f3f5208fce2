import { once } from "node:events";
import { existsSync } from "node:fs";
import { chmod, mkdtemp, readFile, rm } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { connect as connectTls, type TLSSocket } from "node:tls";
import { timeoutsOf } from "../src/drivers/host/timeouts.ts";
import { waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { execa } from "execa";
import { Balancer } from "../src/drivers/balancer/balancer.ts";
import { CHECKS_MS } from "../src/render/haproxy.ts";
import { API_SERVER_PORT, BALANCER_PORT, PATHS } from "../src/settings.ts";
import { BalancerHost } from "./balancer-host.ts";
import { nodeName } from "./fixtures.ts";

const { signal } = new AbortController();
const BUILD_TREE = join(import.meta.dirname, "../../../tools/root-tree/build.sh");
/** A loopback subnet for this process, so that concurrent runs do not collide. */
const NET = `127.${1 + (process.pid % 250)}.${Math.floor(process.pid / 250) % 250}`;
const addressOf = (index: number): string => `${NET}.${index}`;

type ServerProcess = ReturnType<typeof startProcess>;

/** An open connection through the balancer, and the server that it reached. */
interface Connection {
  readonly server: number;
  readonly socket: TLSSocket;
}

describe("a real haproxy in front of API servers", function () {
  this.timeout(120_000);
  let root: string;
  /** The nodes' Debian root tree, if it was built. */
  let tree: string | undefined;
  let host: BalancerHost;
  let balancer: Balancer;
  const servers = new Map<number, ServerProcess>();
  const connections: Connection[] = [];

  before(async function () {
    const { stdout: path } = await execa(BUILD_TREE, ["--path"]);
    tree = existsSync(path) ? path : undefined;
    const [program, ...args] = tree === undefined ? ["haproxy"] : ["chroot", tree, "haproxy"];
    const found = await execa(program ?? "", [...args, "-v"], { reject: false });
    if (found.exitCode !== 0 || process.getuid?.() !== 0) {
      console.log("      skipped: needs haproxy (make deps) and root");
      return this.skip();
    }
    console.log(`      ${found.stdout.split("\n")[0]}`);
    root = await mkdtemp("/tmp/balancer-");
    await chmod(root, 0o755);
    const subject = ["-subj", "/CN=kubernetes", "-days", "2", "-nodes", "-newkey", "ec"];
    const files = ["-keyout", join(root, "key.pem"), "-out", join(root, "certificate.pem")];
    await execa("openssl", ["req", "-x509", ...subject, "-pkeyopt", "ec_paramgen_curve:P-256", ...files]);
  });

  beforeEach(async () => {
    host = new BalancerHost(root, addressOf(9), tree);
    await Promise.all([1, 2, 3].map(startServer));
    balancer = new Balancer(host);
  });

  afterEach(async () => {
    for (const { socket } of connections.splice(0)) socket.destroy();
    await host.stop();
    await Promise.all([...servers.keys()].map(killServer));
  });

  after(async () => {
    if (root) await rm(root, { recursive: true, force: true });
  });

  async function startServer(index: number): Promise<void> {
    const lateMs = timeoutsOf(host).ms(CHECKS_MS.several.response + 500);
    const server = startProcess(
      addressOf(index),
      join(root, "key.pem"),
      join(root, "certificate.pem"),
      lateMs,
    );
    servers.set(index, server);
    await once(server.stdout, "data");
  }

  async function killServer(index: number): Promise<void> {
    const server = servers.get(index);
    servers.delete(index);
    server?.kill("SIGKILL");
    await server;
  }

  const configure = (...indexes: readonly number[]): Promise<void> =>
    balancer.configure(
      {
        meshAddress: addressOf(9),
        podNetwork: `${NET}.128/25`,
        servers: indexes.map((index) => ({ nodeName: nodeName(index), address: addressOf(index) })),
      },
      signal,
    );

  /** Opens a connection as a local client would, and leaves it open. */
  async function open(): Promise<Connection> {
    const socket = connectTls({ host: addressOf(9), port: BALANCER_PORT + 1, rejectUnauthorized: false });
    socket.on("error", () => undefined);
    await once(socket, "secureConnect");
    socket.write("GET / HTTP/1.1\r\nHost: kubernetes\r\n\r\n");
    const [reply] = (await once(socket, "data")) as [Buffer];
    const connection = { socket, server: Number(/\.(\d+)$/.exec(reply.toString("utf8").trim())?.[1]) };
    connections.push(connection);
    return connection;
  }

  /** Waits for every server's first successful check. Until then, a single failure marks a server down. */
  const allChecked = (): Promise<unknown> =>
    waitFor(async () => (await Promise.all([1, 2, 3].map(statsOf))).every(({ check }) => check === "L7OK"), {
      what: "a check of each server",
      timeoutMs: 60_000,
    });

  /** One connection to each of the servers. */
  async function openToAll(indexes: readonly number[]): Promise<ReadonlyMap<number, TLSSocket>> {
    const byServer = new Map<number, TLSSocket>();
    await waitFor(
      async () => {
        const { server, socket } = await open();
        byServer.set(server, socket);
        return indexes.every((index) => byServer.has(index));
      },
      { what: "a connection to each server", timeoutMs: 60_000, everyMs: 1 },
    );
    return byServer;
  }

  interface ServerStats {
    readonly status: string;
    /** The result of the last check, for example "L7OK". */
    readonly check: string;
    /** 0: it gets no new connections. */
    readonly weight: number;
    readonly timesDown: number;
    readonly failedChecks: number;
  }

  /** Returns HAProxy's statistics for a server. */
  async function statsOf(index: number): Promise<ServerStats> {
    const reply = String(await host.converse(PATHS.balancerSocket, "show stat"));
    const [names = [], ...lines] = reply.split("\n").map((line) => line.replace(/^# /, "").split(","));
    const line = lines.find((fields) => fields[1] === nodeName(index) && fields[0] === "several") ?? [];
    const field = (name: string): string => line[names.indexOf(name)] ?? "";
    return {
      status: field("status"),
      check: field("check_status"),
      weight: Number(field("weight")),
      timesDown: Number(field("chkdown")),
      failedChecks: Number(field("chkfail")),
    };
  }

  async function refused(): Promise<boolean> {
    const socket = connect({ host: addressOf(9), port: BALANCER_PORT + 1 });
    const error = await once(socket, "connect").then(
      () => undefined,
      (cause: unknown) => cause as NodeJS.ErrnoException,
    );
    socket.destroy();
    return error?.code === "ECONNREFUSED";
  }

  const faults: readonly { readonly name: string; readonly cause: () => Promise<unknown> }[] = [
    { name: "refuses connections", cause: () => killServer(3) },
    { name: "accepts connections but does not respond", cause: async () => servers.get(3)?.kill("SIGSTOP") },
    {
      name: "drops all packets",
      cause: async () => {
        servers.get(3)?.kill("SIGSTOP");
        // Fill its backlog, so that the kernel drops further connection attempts.
        for (let count = 0; count < 4; count++)
          connect({ host: addressOf(3), port: API_SERVER_PORT })
            .on("error", () => undefined)
            .unref();
      },
    },
  ];
  for (const { name, cause } of faults) {
    it(`marks down a server that ${name}, and keeps connections to the others`, async () => {
      await configure(1, 2, 3);
      await allChecked();
      const sockets = await openToAll([1, 2, 3]);
      const startedAt = performance.now();
      await cause();
      await waitFor(async () => (await statsOf(3)).status === "DOWN", {
        what: "the server to be marked down",
        timeoutMs: 60_000,
        everyMs: 20,
      });
      const seconds = ((performance.now() - startedAt) / 1000).toFixed(2);
      console.log(`        out after ${seconds} s, at timeout scale ${timeoutsOf(host).scale.toFixed(1)}`);
      await waitFor(() => sockets.get(3)?.closed, { what: "its connections to close", timeoutMs: 60_000 });
      const later = await Promise.all(Array.from({ length: 6 }, open));
      expect(later.map(({ server }) => server)).to.not.include(3);
      for (const index of [1, 2]) {
        expect(sockets.get(index)?.closed).to.equal(false);
        expect((await statsOf(index)).timesDown).to.equal(0);
      }
    });
  }

  const respondAfter = (index: number, ms: number) =>
    servers.get(index)?.stdin.write(`${timeoutsOf(host).ms(ms)}\n`);
  const untilWeight = (index: number, weight: number) =>
    waitFor(async () => (await statsOf(index)).weight === weight, {
      what: `weight ${weight} of server ${index}`,
      timeoutMs: 60_000,
      everyMs: 20,
    });

  it("sends no new connections to a server that hangs after the handshake, before any check fails", async () => {
    await configure(1, 2, 3);
    await allChecked();
    const sockets = await openToAll([1, 2, 3]);
    const startedAt = performance.now();
    respondAfter(3, 600_000);
    await untilWeight(3, 0);
    console.log(`        out after ${((performance.now() - startedAt) / 1000).toFixed(2)} s`);
    expect(await statsOf(3)).to.include({ failedChecks: 0 });
    const later = await Promise.all(Array.from({ length: 6 }, open));
    expect(later.map(({ server }) => server)).to.not.include(3);
    await waitFor(() => sockets.get(3)?.closed, { what: "its connections to close", timeoutMs: 60_000 });
    respondAfter(3, 0);
    await openToAll([3]);
  });

  it("uses all servers and closes no connection if all are slow", async () => {
    await configure(1, 2, 3);
    await allChecked();
    const sockets = await openToAll([1, 2, 3]);
    const slowMs = CHECKS_MS.several.late + 500;
    respondAfter(3, slowMs);
    await untilWeight(3, 0);
    for (const index of [1, 2]) respondAfter(index, slowMs);
    await untilWeight(3, 1);
    await openToAll([1, 2, 3]);
    expect([...sockets.values()].filter(({ closed }) => closed)).to.have.length(0);
  });

  it("resumes the TLS session of its checks", async () => {
    await configure(1, 2, 3);
    await allChecked();
    const socket = (await openToAll([1])).get(1) as TLSSocket;
    const hasResumed = async () => {
      socket.write("GET /resumed HTTP/1.1\r\nHost: kubernetes\r\n\r\n");
      const [response] = (await once(socket, "data")) as [Buffer];
      return Number(response.toString().split("\n").at(-1)) >= 2;
    };
    await waitFor(hasResumed, { what: "two resumed sessions", timeoutMs: 30_000, everyMs: 200 });
  });

  it("keeps a server that responds late once", async () => {
    await configure(1, 2, 3);
    await allChecked();
    const sockets = await openToAll([1, 2, 3]);
    const slow = servers.get(2) as ServerProcess;
    slow.stdin.write("slow\n");
    await once(slow.stdout, "data");
    await waitFor(async () => (await statsOf(2)).failedChecks > 0, {
      what: "a failed check",
      timeoutMs: 60_000,
    });
    await waitFor(async () => (await statsOf(2)).status === "UP", {
      what: "the server to be up again",
      timeoutMs: 60_000,
    });
    expect(await statsOf(2)).to.include({ timesDown: 0 });
    expect(sockets.get(2)?.closed).to.equal(false);
  });

  it("adds and removes servers without a reload, and closes only the connections to removed ones", async () => {
    await configure(1);
    const first = await open();
    await configure(1, 2, 3);
    const sockets = await openToAll([1, 2, 3]);
    await configure(1, 2);
    await waitFor(async () => sockets.get(3)?.closed, {
      what: "its connections to close",
      timeoutMs: 60_000,
    });
    await configure(2, 1, 3);
    await openToAll([3]);
    expect([first.socket, sockets.get(1), sockets.get(2)].map((socket) => socket?.closed)).to.deep.equal([
      false,
      false,
      false,
    ]);
    expect(host.trace.filter((step) => step.includes("systemctl"))).to.have.length(1);
  });

  it("closes connections from the single-server backend when that server later becomes unreachable", async () => {
    await configure(1);
    const { socket } = await open();
    await configure(1, 2, 3);
    await openToAll([1, 2, 3]);
    expect(socket.closed).to.equal(false);
    await using _ = await blackhole(addressOf(1));
    await waitFor(async () => (await statsOf(1)).status === "DOWN", {
      what: "the server to be marked down",
      timeoutMs: 60_000,
      everyMs: 20,
    });
    const downAt = performance.now();
    await waitFor(() => socket.closed, { what: "its first connection to close", timeoutMs: 60_000 });
    const seconds = (performance.now() - downAt) / 1000;
    console.log(`        closed ${seconds.toFixed(1)} s after that`);
    // If HAProxy's scripts cannot see added servers, the kernel closes the connection a few seconds later.
    expect(seconds).to.be.below(timeoutsOf(host).ms(tree === undefined ? 12_000 : 1000) / 1000);
  });

  it("sends no connections to a new server that does not respond yet", async () => {
    await configure(1, 2);
    await openToAll([1, 2]);
    servers.get(3)?.kill("SIGSTOP");
    await configure(1, 2, 3);
    const early = await Promise.all(Array.from({ length: 6 }, open));
    expect(early.map(({ server }) => server)).to.not.include(3);
    servers.get(3)?.kill("SIGCONT");
    await openToAll([3]);
  });

  it("refuses connections while no server responds, and accepts them when one is back", async () => {
    await configure(1, 2);
    await openToAll([1, 2]);
    expect(await refused()).to.equal(false);
    await Promise.all([killServer(1), killServer(2)]);
    await waitFor(refused, { what: "a refusal", timeoutMs: 60_000 });
    await startServer(2);
    await waitFor(async () => !(await refused()), { what: "a connection", timeoutMs: 60_000 });
    expect((await open()).server).to.equal(2);
  });

  const scriptFaults = {
    // Lua cannot yield inside gsub, so haproxy sees one long step, as it does when the host stalls.
    "a step of more than a second": `string.gsub("x", ".", function() local t = os.clock() while os.clock() - t < 1.2 do end end)`,
    "an error": `error("injected")`,
  };
  for (const [name, fault] of Object.entries(scriptFaults)) {
    it(`accepts connections again after its script hit ${name} while it was refusing them`, async () => {
      const marker = `injecting ${name}`;
      const hook = "local function count_servers()";
      host.editScript = (script) =>
        script.replace(
          hook,
          `local calls = 0\n${hook}\ncalls = calls + 1\nif calls == 3 then core.Alert("${marker}") ${fault} end`,
        );
      await configure();
      const wasInjected = async () => (await readFile(join(root, "haproxy.log"), "utf8")).includes(marker);
      await waitFor(wasInjected, { what: "the fault", timeoutMs: 30_000 });
      await configure(1);
      await waitFor(async () => !(await refused()), { what: "a connection", timeoutMs: 30_000 });
      await openToAll([1]);
      expect((await open()).server).to.equal(1);
    });
  }
});

/** Silently drops all packets to an address. The nft process owns the rule, so it disappears even if the test is killed. */
async function blackhole(address: string): Promise<AsyncDisposable> {
  const table = `inet balancer_test_${process.pid}`;
  const nft = execa("nft", ["-i"], { reject: false, stdout: "ignore" });
  nft.stdin.write(
    `add table ${table} { flags owner; chain out { type filter hook output priority 0; ip daddr ${address} drop; }; }\n`,
  );
  const exists = async () =>
    (await execa("nft", ["list", "table", ...table.split(" ")], { reject: false })).stdout.includes(address);
  await waitFor(exists, { what: "the drop rule", timeoutMs: 10_000 });
  return {
    [Symbol.asyncDispose]: async () => {
      nft.stdin.end();
      await nft;
    },
  };
}

function startProcess(address: string, key: string, certificate: string, lateMs: number) {
  const script = join(import.meta.dirname, "api-server-process.ts");
  const args = [script, address, String(API_SERVER_PORT), key, certificate, String(lateMs)];
  return execa(process.execPath, args, { reject: false, buffer: false });
}
