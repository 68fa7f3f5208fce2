import { createHmac } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, readFile, rm, stat } from "node:fs/promises";
import { createServer, type IncomingMessage } from "node:http";
import { request } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import type { TLSSocket } from "node:tls";
import type { CertifiedKey, FrontDoorSpec } from "@cluster-os/api";
import { waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { execa } from "execa";
import { jupyterHost } from "../../src/roles/jupyter/drivers/host.ts";
import { HAPROXY_CONFIG, renderHaproxy } from "../../src/roles/jupyter/haproxy.ts";

/** Has +, / and = in base64. */
const ADDRESS_KEY = Buffer.alloc(32, 0xfb);
const LOOPBACK = "127.0.0.1";
/** The handshake of RFC 6455. haproxy rejects an upgrade without one. */
const WEBSOCKET = { key: "dGhlIHNhbXBsZSBub25jZQ==", accept: "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=" };

async function listen(server = createServer()): Promise<number> {
  await once(server.listen(0, LOOPBACK), "listening");
  return (server.address() as AddressInfo).port;
}

describe("the front door with the real haproxy", function () {
  this.timeout(300_000);
  const proxy = createServer(({ url = "", headers }, response) => {
    response.setHeader("Service-Worker-Allowed", "/").setHeader("Clear-Site-Data", '"*"');
    response.writeHead(
      url.includes("503") ? 503 : 200,
      url.includes("own") ? { "X-JupyterHub-Version": "5" } : {},
    );
    response.end(JSON.stringify(headers));
  }).on("upgrade", (_, socket: Duplex) => {
    socket.write(
      `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: ${WEBSOCKET.accept}\r\n\r\n`,
    );
    socket.on("error", () => {}).pipe(socket);
  });
  let root: string;
  let directory: string;
  let ports: { https: number; http: number };
  let spec: FrontDoorSpec;
  let haproxy: PromiseLike<unknown> & { kill(signal?: NodeJS.Signals): boolean };

  async function selfSigned(name: string): Promise<CertifiedKey> {
    const [certificate, key] = [join(root, "crt"), join(root, "key")];
    const args = `req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=${name}`.split(" ");
    await execa("openssl", [...args, "-out", certificate, "-keyout", key]);
    return { certificate: await readFile(certificate, "utf8"), key: await readFile(key, "utf8") };
  }

  async function write(next: FrontDoorSpec): Promise<void> {
    const layout = {
      directory,
      https: `${LOOPBACK}:${ports.https}`,
      http: `${LOOPBACK}:${ports.http}`,
      user: undefined,
    };
    for (const [name, content] of renderHaproxy(next, layout))
      await jupyterHost(directory).write(name, content);
    await execa("/usr/sbin/haproxy", ["-c", "-f", join(directory, HAPROXY_CONFIG)]);
  }

  const send = (path: string, headers = {}, servername = "", method = "GET") =>
    request({
      host: LOOPBACK,
      port: ports.https,
      path,
      headers,
      servername,
      method,
      agent: false,
      rejectUnauthorized: false,
    }).end();

  async function get(path: string, headers = {}, servername = "") {
    const [response] = (await once(send(path, headers, servername), "response")) as [IncomingMessage];
    const name = (response.socket as TLSSocket).getPeerCertificate().subject.CN;
    return { status: response.statusCode, name, headers: response.headers, body: await text(response) };
  }

  async function reload(next: FrontDoorSpec, name: string): Promise<void> {
    await write({ ...next, cluster: { ...spec.cluster!, ...(await selfSigned(name)) } });
    haproxy.kill("SIGUSR2");
    await waitFor(async () => (await get("/")).name === name, {
      what: "the new certificate",
      timeoutMs: 60_000,
    });
  }

  before(async () => {
    root = await mkdtemp(join(tmpdir(), "front-door-"));
    directory = join(root, "run");
    const [first, second] = [createServer(), createServer()];
    ports = { https: await listen(first), http: await listen(second) };
    spec = {
      version: 1,
      url: "https://hub.example.org",
      backend: { address: LOOPBACK, port: await listen(proxy) },
      cluster: { ...(await selfSigned("cluster-os.local")), ca: "THE CA", caFingerprint: "" },
      site: await selfSigned("hub.example.org"),
      addressKey: ADDRESS_KEY.toString("base64"),
      announcers: [],
    };
    for (const server of [first, second]) server.close();
    await write(spec);
    haproxy = execa("/usr/sbin/haproxy", ["-W", "-db", "-f", join(directory, HAPROXY_CONFIG)], {
      reject: false,
    });
    await waitFor(() => jupyterHost().canConnect(LOOPBACK, ports.https, 5000), {
      what: "haproxy",
      timeoutMs: 60_000,
    });
  });

  after(async () => {
    haproxy.kill();
    await haproxy;
    proxy.close();
    await rm(root, { recursive: true });
  });

  it("keeps its keys from users, and shows up as a listener", async () => {
    expect((await stat(directory)).mode & 0o777).to.equal(0o700);
    expect((await stat(join(directory, "cluster.pem"))).mode & 0o777).to.equal(0o600);
    expect(await jupyterHost().listeningPorts()).to.include.members([ports.https, ports.http]);
  });

  it("replaces what a client claims about itself", async () => {
    const claims = {
      "X-Forwarded-For": "192.0.2.1",
      "X-Forwarded-Proto": "http",
      "X-Real-Ip": "192.0.2.1",
      Forwarded: "for=192.0.2.1",
    };
    const { body } = await get("/", claims);
    expect(JSON.parse(body)).to.include({ "x-forwarded-for": LOOPBACK, "x-forwarded-proto": "https" });
    expect(body).not.to.include("192.0.2.1");
  });

  it("signs the address for the hub's forms, and never for a user's server", async () => {
    const header = "x-cluster-os-signature";
    const signatureAt = async (path: string) => {
      const [response] = (await once(send(path, { [header]: "own" }, "", "POST"), "response")) as [
        IncomingMessage,
      ];
      return (JSON.parse(await text(response)) as Record<string, string>)[header]?.toLowerCase();
    };
    for (const path of ["/hub/login?next=/", "/hub/set-password", "/hub/api/users/ada.lovelace/tokens"])
      expect(await signatureAt(path), path).to.equal(
        createHmac("sha256", ADDRESS_KEY).update(LOOPBACK).digest("hex"),
      );
    for (const path of ["/user/ada/hub/login", "/hub/../user/ada/", "/hub/%2e%2e/user/ada/"])
      expect(await signatureAt(path), path).to.equal(undefined);
  });

  it("confines service workers to one user's server", async () => {
    const script = { "Service-Worker": "script" };
    const { status, headers } = await get("/user/ada.lovelace/worker.js", script);
    expect(status).to.equal(200);
    expect(headers).not.to.have.any.keys("service-worker-allowed", "clear-site-data");
    for (const path of ["/user/ada", "/user/ada?/", "/user%2Fada", "/hub/worker.js"])
      expect((await get(path, script)).status, path).to.equal(403);
  });

  it("serves the site's certificate for its name only", async () => {
    expect((await get("/", {}, "hub.example.org")).name).to.equal("hub.example.org");
    expect((await get("/")).name).to.equal("cluster-os.local");
  });

  it("redirects http, except for the CA", async () => {
    const origin = `${LOOPBACK}:${ports.http}`;
    const redirect = await fetch(`http://${origin}/hub/login?next=1`, { redirect: "manual" });
    expect(redirect.headers.get("location")).to.equal(`https://${origin}/hub/login?next=1`);
    expect(await (await fetch(`http://${origin}/ca.crt`)).text()).to.equal("THE CA");
  });

  it("shows its own page for the proxy's 503, but not for the hub's or a notebook's", async () => {
    const isAway = async (path: string, accept = "text/html,*/*") =>
      (await get(path, { accept })).body.includes("not available");
    expect(await isAway("/hub/503")).to.equal(true);
    expect([
      await isAway("/hub/503/own"),
      await isAway("/user/ada/503"),
      await isAway("/hub/503", "*/*"),
    ]).to.deep.equal([false, false, false]);
  });

  it("keeps a websocket open across reloads, and shows its page without a proxy", async () => {
    const upgrade = { Connection: "Upgrade", Upgrade: "websocket", "Sec-WebSocket-Key": WEBSOCKET.key };
    const [, socket] = (await once(send("/user/ada/api/kernels", upgrade), "upgrade")) as [unknown, Duplex];
    await reload(spec, "second");
    await reload({ ...spec, backend: undefined, addressKey: undefined }, "third");
    socket.write("still here");
    expect(String((await once(socket, "data"))[0])).to.equal("still here");
    socket.destroy();
    const { status, body } = await get("/");
    expect(status).to.equal(503);
    expect(body).to.include("JupyterHub is not available");
  });
});
