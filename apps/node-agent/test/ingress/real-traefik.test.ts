import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { createServer, request as plainRequest, type IncomingMessage, type Server } from "node:http";
import { request as secureRequest } from "node:https";
import type { AddressInfo } from "node:net";
import { networkInterfaces, tmpdir } from "node:os";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import { connect, type TLSSocket } from "node:tls";
import {
  INGRESS_LABEL,
  TRAEFIK_LABEL,
  TRAEFIK_PATH,
  type CertifiedKey,
  type FrontDoorSpec,
} from "@cluster-os/api";
import { waitFor } from "@cluster-os/std/drivers";
import type { ApiServer } from "@cluster-os/tools/api-server";
import { requireKubectlSuccess, startCluster } from "@cluster-os/tools/cluster";
import { TRAEFIK_FILE, traefikProgram } from "@cluster-os/tools/traefik";
import { expect } from "chai";
import { execa } from "execa";
import { jupyterHost } from "../../src/roles/jupyter/drivers/host.ts";
import { HAPROXY_CONFIG, renderHaproxy } from "../../src/roles/jupyter/haproxy.ts";

const HAPROXY = process.env["HAPROXY"] ?? "/usr/sbin/haproxy";
const [LOOPBACK, CLIENT] = ["127.0.0.1", "127.0.0.9"];
/** The API refuses a loopback address as an endpoint. */
const POD_ADDRESS = Object.values(networkInterfaces())
  .flat()
  .find((one) => one?.family === "IPv4" && !one.internal)?.address;
const WEBSOCKET = {
  Connection: "Upgrade",
  Upgrade: "websocket",
  "Sec-WebSocket-Version": "13",
  "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==",
};
const HOSTS = ["wiki.lab.example", "*.lab.example", "*.local"];

type Child = PromiseLike<unknown> & { kill(signal?: NodeJS.Signals): boolean };

async function listen(server: Server, address = LOOPBACK): Promise<number> {
  await once(server.listen(0, address), "listening");
  return (server.address() as AddressInfo).port;
}

function application(name: string): Server {
  return createServer(({ headers }, response) => response.end(JSON.stringify({ name, ...headers }))).on(
    "upgrade",
    (_, socket: Duplex) => {
      socket.write(
        "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n",
      );
      socket.on("error", () => {}).pipe(socket);
    },
  );
}

describe("Ingress with the real haproxy, Traefik and API server", function () {
  this.timeout(300_000);
  const [wiki, hub] = [application("wiki"), application("hub")];
  const ports = { http: 0, https: 0, 8000: 0, 8443: 0, 8080: 0 };
  const children: Child[] = [];
  let api: ApiServer;
  let root: string;
  let spec: FrontDoorSpec;
  let haproxy: Child;
  let traefikLog = "";

  async function kubectl(command: string, input?: object): Promise<string> {
    const result = await api.kubectl(command.split(" "), { input });
    requireKubectlSuccess(result);
    return result.stdout;
  }

  async function selfSigned(name: string): Promise<CertifiedKey> {
    const args = `req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=${name} -addext subjectAltName=DNS:${name}`;
    await execa("openssl", `${args} -out crt -keyout key`.split(" "), { cwd: root });
    return {
      certificate: await readFile(join(root, "crt"), "utf8"),
      key: await readFile(join(root, "key"), "utf8"),
    };
  }

  async function configure(next: FrontDoorSpec | undefined, hosts: string[] | undefined): Promise<void> {
    const ingress = hosts && {
      routes: { address: LOOPBACK, hosts, reserved: ["cluster-os.local", "hub.lab.example"] },
      ports: { http: ports[8000], https: ports[8443] },
      hubSocket: join(root, "hub.sock"),
    };
    const [http, https] = [`${LOOPBACK}:${ports.http}`, `${LOOPBACK}:${ports.https}`];
    for (const [name, content] of renderHaproxy(next, {
      directory: root,
      http,
      https,
      user: undefined,
      ingress,
    }))
      await jupyterHost(root).write(name, content);
    expect((await execa(HAPROXY, ["-c", "-f", join(root, HAPROXY_CONFIG)])).stderr).not.to.contain("WARNING");
  }

  function send(url: string, more = {}) {
    const [, scheme, host = "", path] = /^(\w+):\/\/([^/]+)(.*)/.exec(url) ?? [];
    const options = { host: LOOPBACK, localAddress: CLIENT, path, headers: { host, ...more }, agent: false };
    const servername = /^\d/.test(host) ? "" : host.replace(/:.*/, "");
    return (
      scheme === "http"
        ? plainRequest({ ...options, port: ports.http })
        : secureRequest({ ...options, port: ports.https, servername, rejectUnauthorized: false })
    ).end();
  }

  async function get(url: string, headers = {}) {
    const [response] = (await once(send(url, headers), "response")) as [IncomingMessage];
    const certificate = (response.socket as Partial<TLSSocket>).getPeerCertificate?.().subject.CN;
    const body = await text(response);
    const seen = (body.startsWith("{") ? JSON.parse(body) : {}) as Record<string, string>;
    return { status: response.statusCode, certificate, body, seen };
  }

  const until = (what: string, check: () => Promise<boolean>) =>
    waitFor(() => check().catch(() => false), { what, timeoutMs: 90_000 });

  /** With the arguments, the file and the account of the chart's Deployment. */
  async function startTraefik(): Promise<void> {
    const read = async (kind: string, path: string): Promise<string> =>
      kubectl(`get ${kind} cluster-os-traefik -n kube-system -o=jsonpath={${path}}`);
    await writeFile(join(root, "tls.yaml"), await read("configmap", ".data.tls\\.yaml"));
    await writeFile(join(root, "api.crt"), api.caPem);
    const args = (JSON.parse(await read("deployment", "..containers[0].args")) as string[]).map((arg) =>
      arg.replace(/=:(\d+)/, (_, port: "8000") => `=${LOOPBACK}:${ports[port]}`).replace("/config", root),
    );
    const token = (await kubectl("create token cluster-os-traefik -n kube-system")).trim();
    const access = [`endpoint=${api.url}`, `token=${token}`, `certauthfilepath=${root}/api.crt`];
    args.push(...access.map((option) => `--providers.kubernetesingress.${option}`));
    const traefik = execa(await traefikProgram(), args, { extendEnv: false, all: true, reject: false });
    traefik.all.on("data", (data: Buffer) => (traefikLog += data.toString()));
    children.push(traefik);
  }

  before(async function () {
    const started =
      POD_ADDRESS === undefined ? { missing: "the host has no IPv4 address" } : await startCluster();
    if ("missing" in started) {
      console.log(`      skipped: ${started.missing}`);
      return this.skip();
    }
    api = started;
    root = await mkdtemp(join(tmpdir(), "ingress-"));
    const holders = Object.keys(ports).map((name) => [name, createServer()] as const);
    for (const [name, server] of holders) ports[name as "http"] = await listen(server);
    await selfSigned("wiki.lab.example");
    await kubectl(`create secret tls wiki --cert=${root}/crt --key=${root}/key`);
    await kubectl("create service clusterip web --tcp=80:8080");
    await kubectl("create -f-", [
      {
        apiVersion: "discovery.k8s.io/v1",
        kind: "EndpointSlice",
        metadata: { name: "web", labels: { "kubernetes.io/service-name": "web" } },
        addressType: "IPv4",
        endpoints: [{ addresses: [POD_ADDRESS], conditions: { ready: true, serving: true } }],
        ports: [{ name: "80-8080", port: await listen(wiki, POD_ADDRESS) }],
      },
      {
        apiVersion: "networking.k8s.io/v1",
        kind: "IngressClass",
        metadata: { name: "traefik" },
        spec: { controller: "traefik.io/ingress-controller" },
      },
    ]);
    await kubectl("create ingress wiki --class=traefik --rule=wiki.lab.example/*=web:80,tls=wiki");
    await kubectl("create ingress classless --rule=*.lab.example/app*=web:80 --rule=*.local/*=web:80");
    await kubectl(
      "create ingress unaccepted --class=traefik --rule=wiki.lab.example/taken*=missing:80 --rule=other.lab.example/*=web:80",
    );
    await kubectl(`label ingress wiki classless ${INGRESS_LABEL}=accepted`);
    spec = {
      version: 1,
      url: "https://hub.lab.example",
      backend: { address: LOOPBACK, port: await listen(hub) },
      cluster: { ...(await selfSigned("cluster-os.local")), ca: "THE CA", caFingerprint: "" },
      addressKey: "a2V5",
      announcers: [],
    };
    await configure(spec, HOSTS);
    for (const [, server] of holders) await once(server.close(), "close");
    await startTraefik();
    children.push((haproxy = execa(HAPROXY, ["-W", "-f", join(root, HAPROXY_CONFIG)], { reject: false })));
    await until("the Ingress", async () => (await get("http://wiki.lab.example/")).status === 200);
  });

  after(async () => {
    for (const child of children) child.kill();
    await Promise.all(children);
    for (const server of [wiki, hub]) server.close();
    await api?.[Symbol.asyncDispose]();
    if (root) await rm(root, { recursive: true });
  });

  it("serves HTTP, and TLS with the Ingress's certificate, with the client's real address", async () => {
    const forged = {
      "X-Forwarded-For": "192.0.2.1",
      "X-Real-Ip": "192.0.2.1",
      "X-Forwarded-Proto": "gopher",
    };
    for (const scheme of ["http", "https"]) {
      const { seen, certificate } = await get(`${scheme}://Wiki.lab.example:8/`, forged);
      expect(seen).to.include({
        name: "wiki",
        "x-forwarded-for": CLIENT,
        "x-real-ip": CLIENT,
        "x-forwarded-proto": scheme,
      });
      expect(certificate).to.equal(scheme === "https" ? "wiki.lab.example" : undefined);
    }
    expect((await get("http://wiki.lab.example/ca.crt")).seen["name"]).to.equal("wiki");
    expect(traefikLog, "Traefik has the permissions and options that it needs").not.to.match(/ERR|forbidden/);
  });

  it("matches a wildcard with one label, and ignores an Ingress that is not accepted", async () => {
    for (const scheme of ["http", "https"]) {
      expect((await get(`${scheme}://any.lab.example/app/1`)).seen["name"]).to.equal("wiki");
      expect((await get(`${scheme}://other.lab.example/`)).status).to.equal(404);
    }
    expect((await get("https://ada.hub.lab.example/app")).seen["name"]).to.equal("hub");
  });

  it("never passes on the hub's names or an address, and signs only for the hub", async () => {
    for (const host of ["cluster-os.local", "HUB.lab.example", "unknown.example", LOOPBACK]) {
      const { seen, certificate } = await get(`https://${host}/app`);
      expect({ ...seen, certificate }).to.include({
        name: "hub",
        "x-forwarded-for": CLIENT,
        certificate: "cluster-os.local",
      });
      expect((await get(`http://${host}/app`)).status).to.equal(302);
      expect((await get(`http://${host}/ca.crt`)).body).to.equal("THE CA");
    }
    const { seen } = await get("http://wiki.lab.example/hub/login", { "X-Cluster-Os-Signature": "1" });
    expect(seen).to.include({ name: "wiki" }).and.not.to.have.property("x-cluster-os-signature");
  });

  it("gives browsers no HTTP/2, whose connections they would reuse for the hub", async () => {
    for (const [ALPNProtocols, chosen] of [
      [["h2", "http/1.1"], "http/1.1"],
      [["h2"], "h2"],
    ] as const) {
      const socket = connect({
        host: LOOPBACK,
        port: ports.https,
        servername: "wiki.lab.example",
        ALPNProtocols: [...ALPNProtocols],
        rejectUnauthorized: false,
      });
      await once(socket, "secureConnect");
      socket.destroy();
      expect(socket.alpnProtocol).to.equal(chosen);
    }
  });

  it("keeps WebSockets open while the last Ingress goes and the first comes", async () => {
    const sockets: Duplex[] = [];
    for (const url of ["http://wiki.lab.example/", "https://wiki.lab.example/", "https://cluster-os.local/"])
      sockets.push(((await once(send(url, WEBSOCKET), "upgrade")) as [unknown, Duplex])[1]);
    for (const [hosts, name] of [
      [undefined, "hub"],
      [HOSTS, "wiki"],
    ] as const) {
      await configure(spec, hosts);
      await until("the reload", async () => {
        haproxy.kill("SIGUSR2");
        return (await get("https://wiki.lab.example/")).seen["name"] === name;
      });
    }
    await until("the hub", async () => (await get("https://cluster-os.local/")).seen["name"] === "hub");
    for (const socket of sockets) {
      socket.write("echo");
      expect(String((await once(socket, "data"))[0])).to.equal("echo");
      socket.destroy();
    }
  });

  it("works without the hub, and refuses other names", async () => {
    await configure(undefined, HOSTS);
    await until("the reload", async () => {
      haproxy.kill("SIGUSR2");
      return (await get("http://cluster-os.local/")).status === 404;
    });
    for (const scheme of ["http", "https"])
      await until(scheme, async () => (await get(`${scheme}://wiki.lab.example/`)).status === 200);
    await until("the refusal", () =>
      get("https://cluster-os.local/").then(
        () => false,
        () => true,
      ),
    );
  });

  it("runs the packaged program, on the nodes that have it", async () => {
    const pod = await kubectl(
      "get deployment cluster-os-traefik -n kube-system -o=jsonpath={.spec.template.spec}",
    );
    expect(pod).to.contain(`"path":"${TRAEFIK_PATH}"`).and.contain(`"${TRAEFIK_LABEL}":"installed"`);
    expect(`/${TRAEFIK_FILE}`).to.equal(TRAEFIK_PATH);
  });
});
