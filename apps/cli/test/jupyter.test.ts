import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { buffer, text } from "node:stream/consumers";
import { JUPYTER_CONSOLE_PATH } from "@cluster-os/api";
import { describeError } from "@cluster-os/std";
import { expect } from "chai";
import { showFirstLogin } from "../src/commands/status/jupyter.ts";
import { forwardPage } from "../src/lab/commands/open.ts";
import type { LabContext } from "../src/lab/control.ts";
import { tunnel } from "../src/lab/drivers/tunnel.ts";
import { LOCAL_MACHINE } from "./real-api.ts";
import { clusterStatus, FakeLab, FakeMachine, type } from "./support.ts";

const SHOWN = { url: "https://cluster-os.local", caFingerprint: "AB:CD", setupCode: "7K2M-Q9XD-04TB-HW5E" };
const portOf = (server: Server) => (server.address() as AddressInfo).port;

function withJupyter(number: number): FakeMachine {
  const machine = Object.assign(new FakeMachine(number), { hasJupyter: true, cluster: clusterStatus() });
  machine.outputs.set(`cat ${JUPYTER_CONSOLE_PATH}`, JSON.stringify(SHOWN));
  machine.objects.set("/jupyterhubs/default", {
    status: { conditions: [{ type: "Ready", status: "True" }] },
  });
  return machine;
}

function contextOf(lab: FakeLab, lines: string[], isTerminal = false): LabContext {
  const stdout = { write: (line: string) => void lines.push(line), isTerminal };
  return { lab, stdout, stderr: stdout, program: "cluster-os", pollMs: 1 } as unknown as LabContext;
}

describe("JupyterHub on the command line", function () {
  this.timeout(120_000);

  it("status shows root the address, the fingerprint and the setup code", async () => {
    const localHost = withJupyter(1);
    expect((await type("status", { localHost })).stdout).to.include(
      "JupyterHub: https://cluster-os.local, ready\n  CA SHA-256: AB:CD\n  Setup code: 7K2M-Q9XD-04TB-HW5E",
    );
    localHost.outputs.clear();
    localHost.objects.clear();
    expect((await type("status", { localHost })).stdout).to.include("not run as root");
  });

  it("up prints the setup code to a terminal, and not to a log", async () => {
    for (const isTerminal of [true, false]) {
      const lines: string[] = [];
      await showFirstLogin(withJupyter(1), contextOf(new FakeLab(), lines, isTerminal));
      expect(lines.join("")).to.include("cluster-os open");
      expect(lines.join("").includes(SHOWN.setupCode)).to.equal(isTerminal);
    }
  });

  it("open listens on loopback and follows the machines that run", async () => {
    const [first, lines] = [withJupyter(1), [] as string[]];
    const context = contextOf(new FakeLab(first, withJupyter(2)), lines);
    await using server = await forwardPage(0, context);
    expect(server.address()).to.include({ address: "127.0.0.1" });
    expect(lines.join("")).to.include(`https://localhost:${portOf(server)}`);
    expect(await text(connect(portOf(server), "127.0.0.1"))).to.equal("m1:443");
    await first.kill();
    expect(await text(connect(portOf(server), "127.0.0.1"))).to.equal("m2:443");
    expect(await forwardPage(portOf(server), context).catch(describeError)).to.include("--port 0");
  });

  it("open reports why there is no page", async () => {
    expect((await type("open")).stderr).to.include("no lab machine is running");
    expect((await type("open", { lab: new FakeLab(new FakeMachine(1)) })).stderr).to.include(
      "without the package",
    );
  });
});

describe("the tunnel of open", function () {
  this.timeout(120_000);
  /** Runs `browser` on a connection that leads to `serve`, and waits for the relay to end. */
  async function through(serve: (socket: Socket) => void, browser: (socket: Socket) => Promise<void>) {
    await using target = createServer((socket) => serve(socket.on("error", () => undefined)));
    await using front = createServer();
    for (const server of [target, front]) await once(server.listen(0, "127.0.0.1"), "listening");
    const client = connect(portOf(front), "127.0.0.1");
    const [socket] = (await once(front, "connection")) as [Socket];
    socket.on("error", () => socket.destroy());
    await Promise.all([tunnel(LOCAL_MACHINE, portOf(target), socket), browser(client)]);
  }

  it("delivers every byte before the server's close", async () => {
    const bytes = randomBytes(4_000_000);
    await through(
      (socket) => socket.once("data", () => socket.end(bytes)),
      async (socket) => {
        socket.write("request");
        expect((await buffer(socket)).equals(bytes)).to.equal(true);
      },
    );
  });

  it("ends when the browser resets the connection during a download", async () => {
    await through(
      (socket) => socket.resume().write(randomBytes(20_000_000)),
      async (socket) => {
        expect(await once(socket, "data")).to.have.length(1);
        socket.resetAndDestroy();
      },
    );
  });
});
