import { once } from "node:events";
import { existsSync } from "node:fs";
import { chmod, mkdtemp, readFile, rm } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { connect as connectTls, type TLSSocket } from "node:tls";
import { waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { execa } from "execa";
import { Balancer } from "../src/drivers/balancer/balancer.ts";
import { CHECKS_MS } from "../src/render/haproxy.ts";
import { API_SERVER_PORT, BALANCER_PORT, PATHS } from "../src/settings.ts";
import { BalancerMachine } from "./balancer-machine.ts";
import { nodeName } from "./fixtures.ts";

const { signal } = new AbortController();
const BUILD_TREE = join(import.meta.dirname, "../../../tools/root-tree/build.sh");
/** An own piece of the loopback, so that two runs do not meet. */
const NET = `127.${1 + (process.pid % 250)}.${Math.floor(process.pid / 250) % 250}`;
const addressOf = (index: number): string => `${NET}.${index}`;

type ServerProcess = ReturnType<typeof startProcess>;

/** A connection through the balancer that stays open, and which server it came to. */
interface Connection {
  readonly server: number;
  readonly socket: TLSSocket;
}

describe("a real haproxy in front of API servers", function () {
  this.timeout(120_000);
  let root: string;
  /** The Debian of the machines, if it was made. */
  let tree: string | undefined;
  let machine: BalancerMachine;
  let balancer: Balancer;
  const servers = new Map<number, ServerProcess>();
  const connections: Connection[] = [];

  before(async function () {
    const { stdout: path } = await execa(BUILD_TREE, ["--path"]);
    tree = existsSync(path) ? path : undefined;
    const [program, ...args] = tree === undefined ? ["haproxy"] : ["chroot", tree, "haproxy"];
    const found = await execa(program ?? "", [...args, "-v"], { reject: false });
    if (found.exitCode !== 0 || process.getuid?.() !== 0) {
      console.log("      skipped: it takes haproxy (make deps) and root");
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
    machine = new BalancerMachine(root, addressOf(9), tree);
    await Promise.all([1, 2, 3].map(startServer));
    balancer = new Balancer(machine);
  });

  afterEach(async () => {
    for (const { socket } of connections.splice(0)) socket.destroy();
    await machine.stop();
    await Promise.all([...servers.keys()].map(endServer));
  });

  after(async () => {
    if (root) await rm(root, { recursive: true, force: true });
  });

  async function startServer(index: number): Promise<void> {
    const lateMs = (CHECKS_MS.several.answer + 500) * machine.patience;
    const server = startProcess(
      addressOf(index),
      join(root, "key.pem"),
      join(root, "certificate.pem"),
      lateMs,
    );
    servers.set(index, server);
    await once(server.stdout, "data");
  }

  async function endServer(index: number): Promise<void> {
    const server = servers.get(index);
    servers.delete(index);
    server?.kill("SIGKILL");
    await server;
  }

  const point = (...indexes: readonly number[]): Promise<void> =>
    balancer.point(
      {
        meshAddress: addressOf(9),
        podNetwork: `${NET}.128/25`,
        servers: indexes.map((index) => ({ nodeName: nodeName(index), address: addressOf(index) })),
      },
      signal,
    );

  /** Opens a connection as a client on the machine does, and leaves it open. */
  async function open(): Promise<Connection> {
    const socket = connectTls({ host: addressOf(9), port: BALANCER_PORT + 1, rejectUnauthorized: false });
    socket.on("error", () => undefined);
    await once(socket, "secureConnect");
    socket.write("GET / HTTP/1.1\r\nHost: kubernetes\r\n\r\n");
    const [answer] = (await once(socket, "data")) as [Buffer];
    const connection = { socket, server: Number(/\.(\d+)$/.exec(answer.toString("utf8").trim())?.[1]) };
    connections.push(connection);
    return connection;
  }

  /** Until it has passed its first check, a server is out after one failure. */
  const allChecked = (): Promise<unknown> =>
    waitFor(async () => (await Promise.all([1, 2, 3].map(seen))).every(({ check }) => check === "L7OK"), {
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

  interface Seen {
    readonly status: string;
    /** What its last check ended with: "L7OK", for example. */
    readonly check: string;
    /** 0: it gets no new connections. */
    readonly weight: number;
    readonly timesDown: number;
    readonly failedChecks: number;
  }

  /** A server as haproxy sees it. */
  async function seen(index: number): Promise<Seen> {
    const answer = String(await machine.converse(PATHS.balancerSocket, "show stat"));
    const [names = [], ...lines] = answer.split("\n").map((line) => line.replace(/^# /, "").split(","));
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
    { name: "refuses", cause: () => endServer(3) },
    { name: "takes connections and is silent", cause: async () => servers.get(3)?.kill("SIGSTOP") },
    {
      name: "answers nothing at all",
      cause: async () => {
        servers.get(3)?.kill("SIGSTOP");
        // Its queue is full then, and the kernel drops whatever else comes.
        for (let count = 0; count < 4; count++)
          connect({ host: addressOf(3), port: API_SERVER_PORT })
            .on("error", () => undefined)
            .unref();
      },
    },
  ];
  for (const { name, cause } of faults) {
    it(`takes out one that ${name}, and leaves connections to others alone`, async () => {
      await point(1, 2, 3);
      await allChecked();
      const sockets = await openToAll([1, 2, 3]);
      const begun = performance.now();
      await cause();
      await waitFor(async () => (await seen(3)).status === "DOWN", {
        what: "its end in the rotation",
        timeoutMs: 60_000,
        everyMs: 20,
      });
      const seconds = ((performance.now() - begun) / 1000).toFixed(2);
      console.log(`        out after ${seconds} s, at patience ${machine.patience.toFixed(1)}`);
      await waitFor(() => sockets.get(3)?.closed, { what: "the end of its connections", timeoutMs: 60_000 });
      const later = await Promise.all(Array.from({ length: 6 }, open));
      expect(later.map(({ server }) => server)).to.not.include(3);
      for (const index of [1, 2]) {
        expect(sockets.get(index)?.closed).to.equal(false);
        expect((await seen(index)).timesDown).to.equal(0);
      }
    });
  }

  const answerAfter = (index: number, ms: number) =>
    servers.get(index)?.stdin.write(`${ms * machine.patience}\n`);
  const untilWeight = (index: number, weight: number) =>
    waitFor(async () => (await seen(index)).weight === weight, {
      what: `weight ${weight} of server ${index}`,
      timeoutMs: 60_000,
      everyMs: 20,
    });

  it("sends nobody to one that shakes hands and hangs, before any check of it has failed", async () => {
    await point(1, 2, 3);
    await allChecked();
    const sockets = await openToAll([1, 2, 3]);
    const begun = performance.now();
    answerAfter(3, 600_000);
    await untilWeight(3, 0);
    console.log(`        out after ${((performance.now() - begun) / 1000).toFixed(2)} s`);
    expect(await seen(3)).to.include({ failedChecks: 0 });
    const later = await Promise.all(Array.from({ length: 6 }, open));
    expect(later.map(({ server }) => server)).to.not.include(3);
    await waitFor(() => sockets.get(3)?.closed, { what: "the end of its connections", timeoutMs: 60_000 });
    answerAfter(3, 0);
    await openToAll([3]);
  });

  it("uses all where all are slow, and ends no connection", async () => {
    await point(1, 2, 3);
    await allChecked();
    const sockets = await openToAll([1, 2, 3]);
    const slowMs = CHECKS_MS.several.late + 500;
    answerAfter(3, slowMs);
    await untilWeight(3, 0);
    for (const index of [1, 2]) answerAfter(index, slowMs);
    await untilWeight(3, 1);
    await openToAll([1, 2, 3]);
    expect([...sockets.values()].filter(({ closed }) => closed)).to.have.length(0);
  });

  it("resumes the TLS session of its checks", async () => {
    await point(1, 2, 3);
    await allChecked();
    const socket = (await openToAll([1])).get(1) as TLSSocket;
    const hasResumed = async () => {
      socket.write("GET /resumed HTTP/1.1\r\nHost: kubernetes\r\n\r\n");
      const [response] = (await once(socket, "data")) as [Buffer];
      return Number(response.toString().split("\n").at(-1)) >= 2;
    };
    await waitFor(hasResumed, { what: "two resumed sessions", timeoutMs: 30_000, everyMs: 200 });
  });

  it("keeps one that answers late once", async () => {
    await point(1, 2, 3);
    await allChecked();
    const sockets = await openToAll([1, 2, 3]);
    const slow = servers.get(2) as ServerProcess;
    slow.stdin.write("slow\n");
    await once(slow.stdout, "data");
    await waitFor(async () => (await seen(2)).failedChecks > 0, {
      what: "a failed check",
      timeoutMs: 60_000,
    });
    await waitFor(async () => (await seen(2)).status === "UP", { what: "its good name", timeoutMs: 60_000 });
    expect(await seen(2)).to.include({ timesDown: 0 });
    expect(sockets.get(2)?.closed).to.equal(false);
  });

  it("takes servers in and out without a reload, and ends connections only to who is out", async () => {
    await point(1);
    const first = await open();
    await point(1, 2, 3);
    const sockets = await openToAll([1, 2, 3]);
    await point(1, 2);
    await waitFor(async () => sockets.get(3)?.closed, {
      what: "the end of its connections",
      timeoutMs: 60_000,
    });
    await point(2, 1, 3);
    await openToAll([3]);
    expect([first.socket, sockets.get(1), sockets.get(2)].map((socket) => socket?.closed)).to.deep.equal([
      false,
      false,
      false,
    ]);
    expect(machine.trace.filter((step) => step.includes("systemctl"))).to.have.length(1);
  });

  it("ends connections to one that was alone, when it vanishes as one of several", async () => {
    await point(1);
    const { socket } = await open();
    await point(1, 2, 3);
    await openToAll([1, 2, 3]);
    expect(socket.closed).to.equal(false);
    await using _ = await vanish(addressOf(1));
    await waitFor(async () => (await seen(1)).status === "DOWN", {
      what: "its end in the rotation",
      timeoutMs: 60_000,
      everyMs: 20,
    });
    const isOut = performance.now();
    await waitFor(() => socket.closed, { what: "the end of its first connection", timeoutMs: 60_000 });
    const seconds = (performance.now() - isOut) / 1000;
    console.log(`        ended ${seconds.toFixed(1)} s after that`);
    // Where haproxy's scripts do not see servers that were added, the kernel ends it some seconds later.
    expect(seconds).to.be.below((tree === undefined ? 12 : 1) * machine.patience);
  });

  it("sends nobody to a new one that does not answer yet", async () => {
    await point(1, 2);
    await openToAll([1, 2]);
    servers.get(3)?.kill("SIGSTOP");
    await point(1, 2, 3);
    const early = await Promise.all(Array.from({ length: 6 }, open));
    expect(early.map(({ server }) => server)).to.not.include(3);
    servers.get(3)?.kill("SIGCONT");
    await openToAll([3]);
  });

  it("refuses while none answers, and takes connections again when one is back", async () => {
    await point(1, 2);
    await openToAll([1, 2]);
    expect(await refused()).to.equal(false);
    await Promise.all([endServer(1), endServer(2)]);
    await waitFor(refused, { what: "a refusal", timeoutMs: 60_000 });
    await startServer(2);
    await waitFor(async () => !(await refused()), { what: "a connection", timeoutMs: 60_000 });
    expect((await open()).server).to.equal(2);
  });

  const scriptFaults = {
    // Lua cannot yield inside gsub, so haproxy sees one long step, as it does when the machine stalls.
    "a step of more than a second": `string.gsub("x", ".", function() local t = os.clock() while os.clock() - t < 1.2 do end end)`,
    "an error": `error("injected")`,
  };
  for (const [name, fault] of Object.entries(scriptFaults)) {
    it(`takes connections again after its script met ${name} while it refused them`, async () => {
      const marker = `injecting ${name}`;
      const hook = "local function count_servers()";
      machine.editScript = (script) =>
        script.replace(
          hook,
          `local calls = 0\n${hook}\ncalls = calls + 1\nif calls == 3 then core.Alert("${marker}") ${fault} end`,
        );
      await point();
      const hasMet = async () => (await readFile(join(root, "haproxy.log"), "utf8")).includes(marker);
      await waitFor(hasMet, { what: "the fault", timeoutMs: 30_000 });
      await point(1);
      await waitFor(async () => !(await refused()), { what: "a connection", timeoutMs: 30_000 });
      await openToAll([1]);
      expect((await open()).server).to.equal(1);
    });
  }
});

/** Nothing reaches an address any more, and nobody is told. The rule is nft's own, and goes with it, also when the test is killed. */
async function vanish(address: string): Promise<AsyncDisposable> {
  const table = `inet balancer_test_${process.pid}`;
  const nft = execa("nft", ["-i"], { reject: false, stdout: "ignore" });
  nft.stdin.write(
    `add table ${table} { flags owner; chain out { type filter hook output priority 0; ip daddr ${address} drop; }; }\n`,
  );
  const isThere = async () =>
    (await execa("nft", ["list", "table", ...table.split(" ")], { reject: false })).stdout.includes(address);
  await waitFor(isThere, { what: "the rule that drops all", timeoutMs: 10_000 });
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
