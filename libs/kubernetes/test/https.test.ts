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

describe("HTTPS requests of a machine", () => {
  let ca = "";
  let key = "";
  before(async () => {
    const folder = await mkdtemp(join(tmpdir(), "cluster-os-https-"));
    const args = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=test"];
    const files = ["-keyout", "key", "-out", "crt", "-addext", "subjectAltName=IP:127.0.0.1"];
    await execa("openssl", ["req", "-x509", ...args, ...files], { cwd: folder });
    ca = await readFile(join(folder, "crt"), "utf8");
    key = await readFile(join(folder, "key"), "utf8");
    await rm(folder, { recursive: true });
  });

  let server: Server | undefined;
  afterEach(() => {
    server?.closeAllConnections();
    server?.close();
  });

  /** A server whose `answer` is told how many requests came over the same connection before; returns how to ask it. */
  async function serve(answer: (before: number, request: IncomingMessage, response: ServerResponse) => void) {
    const requests = new Map<Socket, number>();
    server = createServer({ cert: ca, key }, (request, response) => {
      const before = requests.get(request.socket) ?? 0;
      requests.set(request.socket, before + 1);
      answer(before, request, response);
    });
    await new Promise<void>((resolve) => server?.listen(0, "127.0.0.1", resolve));
    const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    const ask = (isLook: boolean) =>
      requestHttps({ method: "POST", url, body: "{}", ca, timeoutMs: 5000, isLook }, signal);
    return { ask, connections: () => requests.size };
  }

  it("share a connection where they only look, and else have one each", async () => {
    const { ask, connections } = await serve((_before, _request, response) => response.end("well"));
    for (let time = 0; time < 3; time += 1) expect((await ask(true)).body).to.equal("well");
    expect(connections()).to.equal(1);
    for (let time = 0; time < 2; time += 1) await ask(false);
    expect(connections()).to.equal(3);
  });

  it("look again over a new connection where the kept one has ended", async () => {
    const { ask, connections } = await serve((before, request, response) => {
      if (before === 0) response.end("well");
      else request.socket.destroy();
    });
    for (let time = 0; time < 3; time += 1) expect((await ask(true)).body).to.equal("well");
    expect(connections()).to.equal(3);
  });

  it("fail where a new connection ends without an answer", async () => {
    const { ask, connections } = await serve((_before, request) => request.socket.destroy());
    const message = await ask(true).then(String, (error: Error) => error.message);
    expect(message).to.include("got no response");
    expect(connections()).to.equal(1);
  });
});
