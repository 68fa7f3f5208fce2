import { mkdtemp, readFile, rm } from "node:fs/promises";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, type Server } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { requestHttps } from "../src/drivers/host/https.ts";

const { signal } = new AbortController();

describe("requestHttps", () => {
  let ca = "";
  let key = "";
  before(async () => {
    const directory = await mkdtemp(join(tmpdir(), "cluster-os-https-"));
    const args = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=test"];
    const files = ["-keyout", "key", "-out", "crt", "-addext", "subjectAltName=IP:127.0.0.1"];
    await execa("openssl", ["req", "-x509", ...args, ...files], { cwd: directory });
    ca = await readFile(join(directory, "crt"), "utf8");
    key = await readFile(join(directory, "key"), "utf8");
    await rm(directory, { recursive: true });
  });

  let server: Server | undefined;
  afterEach(() => {
    server?.closeAllConnections();
    server?.close();
  });

  /** Starts a server and returns a client for it. `handler` gets the number of earlier requests on the same connection. */
  async function serve(
    handler: (before: number, request: IncomingMessage, response: ServerResponse) => void,
  ) {
    const requests = new Map<Socket, number>();
    server = createServer({ cert: ca, key }, (request, response) => {
      const before = requests.get(request.socket) ?? 0;
      requests.set(request.socket, before + 1);
      handler(before, request, response);
    });
    await new Promise<void>((resolve) => server?.listen(0, "127.0.0.1", resolve));
    const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    const send = (isProbe: boolean) =>
      requestHttps({ method: "POST", url, body: "{}", ca, timeoutMs: 5000, isLook: isProbe }, signal);
    return { send, connections: () => requests.size };
  }

  it("shares a connection between read-only requests, and opens one for each other request", async () => {
    const { send, connections } = await serve((_before, _request, response) => response.end("ok"));
    for (let time = 0; time < 3; time += 1) expect((await send(true)).body).to.equal("ok");
    expect(connections()).to.equal(1);
    for (let time = 0; time < 2; time += 1) await send(false);
    expect(connections()).to.equal(3);
  });

  it("retries a read-only request on a new connection if the reused one was closed", async () => {
    const { send, connections } = await serve((before, request, response) => {
      if (before === 0) response.end("ok");
      else request.socket.destroy();
    });
    for (let time = 0; time < 3; time += 1) expect((await send(true)).body).to.equal("ok");
    expect(connections()).to.equal(3);
  });

  it("fails if a new connection closes without a response", async () => {
    const { send, connections } = await serve((_before, request) => request.socket.destroy());
    const message = await send(true).then(String, (error: Error) => error.message);
    expect(message).to.include("got no response");
    expect(connections()).to.equal(1);
  });
});
