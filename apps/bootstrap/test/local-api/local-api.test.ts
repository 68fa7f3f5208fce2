import { mkdtemp, rm, stat, writeFile } from "node:fs/promises";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { LocalApiClient, LocalApiError } from "@cluster-os/api/drivers";
import { silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { serveLocalApi, type LocalApiHandlers } from "../../src/local-api/server.ts";
import { PeerApiError } from "../../src/peer-api/protocol.ts";

const CLUSTER = { nodes: [], controlPlane: { voters: [], learners: [] } };
const RING_KEYS = { number: 1, stage: "active" as const, members: [] };
const CERTIFICATE = { certificatePem: "c", caPem: "a", server: "s", nodeName: "n", expiresAt: 1 };

describe("the local API", () => {
  let directory: string;
  let sockets: { readonly group: string; readonly root: string };
  let serving: AsyncDisposable;
  const handlers: LocalApiHandlers = {
    testAlerts: () => Promise.resolve({ server: "n-a", deliveries: [], problems: [] }),
    openBackupDisk: () => Promise.resolve({ node: "n-a", url: "", password: "" }),
    supportReport: ({ node }) => Promise.resolve({ report: node }),
    status: () => Promise.reject(new Error("kubeadm does not respond")),
    cluster: () => Promise.resolve(CLUSTER),
    members: () => Promise.reject(new PeerApiError(503, "no server is responding yet")),
    firewall: () => Promise.reject(new Error("there is no nft")),
    agentCertificate: () => Promise.resolve(CERTIFICATE),
    ringKeys: () => Promise.resolve(RING_KEYS),
    rotateRingKey: () => Promise.reject(new PeerApiError(409, "a worker")),
    leave: () => Promise.reject(new PeerApiError(409, "a server")),
    recover: () => Promise.reject(new PeerApiError(409, "a worker")),
    shutdown: () => Promise.reject(new PeerApiError(409, "a worker")),
    lastFlush: () => Promise.resolve({ unconfirmed: [] }),
    upgrade: () => Promise.resolve({ state: "none", what: "no upgrade was requested", nodes: [] }),
    release: () => Promise.reject(new Error("not a server")),
    upgradeRelease: () => Promise.reject(new Error("not a server")),
    updateDebian: () => Promise.reject(new Error("not a server")),
    hosts: () => Promise.reject(new Error("not a server")),
    retryHosts: () => Promise.reject(new Error("not a server")),
    checkPackages: () => Promise.reject(new Error("not a server")),
    debianAge: () => Promise.resolve({ nodes: [] }),
    cancelRelease: () => Promise.reject(new Error("not a server")),
    upgradeKubernetes: ({ package: file }) => Promise.reject(new PeerApiError(400, `${file} is no package`)),
    pending: () => Promise.resolve([]),
    approve: ({ node }) => Promise.reject(new PeerApiError(409, `no node named ${node} is pending`)),
    joinKeys: () => Promise.resolve([]),
    rotateJoinKey: () => Promise.resolve([]),
    audit: () => Promise.resolve({ genesis: "", entries: [] }),
    revoke: ({ node }) => Promise.reject(new PeerApiError(409, `no member is called ${node}`)),
  };

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "bootstrap-api-"));
    sockets = { group: join(directory, "bootstrap.sock"), root: join(directory, "root.sock") };
    serving = await serveLocalApi({ sockets, handlers: handlers, logger: silentLogger });
  });
  afterEach(async () => {
    await serving[Symbol.asyncDispose]();
    await rm(directory, { recursive: true });
  });

  function send(socketPath: string, method: string, path: string, body?: string) {
    return new Promise<{ readonly status: number; readonly body: Record<string, unknown> }>(
      (resolve, reject) => {
        const call = request({ socketPath, method, path, agent: false }, (response) => {
          text(response).then(
            (result) =>
              resolve({
                status: response.statusCode ?? 0,
                body: JSON.parse(result) as Record<string, unknown>,
              }),
            reject,
          );
        });
        call.on("error", reject);
        call.end(body);
      },
    );
  }

  it("opens one socket to the directory's group and one to root only", async () => {
    expect((await stat(sockets.group)).mode & 0o777).to.equal(0o660);
    expect((await stat(sockets.root)).mode & 0o777).to.equal(0o600);
    expect((await stat(sockets.group)).isSocket()).to.equal(true);
  });

  it("serves LocalApiClient, each request on its own socket", async () => {
    const client = new LocalApiClient({ socketPath: sockets.group });
    expect(await client.cluster()).to.deep.equal(CLUSTER);
    expect(await client.agentCertificate({ csrPem: "x" })).to.deep.equal(CERTIFICATE);
    const misconfigured = new LocalApiClient({ socketPath: sockets.group, rootSocketPath: sockets.group });
    const error: unknown = await misconfigured
      .agentCertificate({ csrPem: "x" })
      .catch((reason: unknown) => reason);
    expect(error).to.be.instanceOf(LocalApiError).with.property("reason", "refused");
  });

  const failures: readonly [string, string, string, string | undefined, number, RegExp][] = [
    ["another version", "GET", "/v9/status", undefined, 404, /supports v1/],
    ["an unknown endpoint", "GET", "/v1/weather", undefined, 404, /has no/],
    ["a body that is not JSON", "POST", "/v1/agent-certificate", "hello", 400, /not JSON/],
    ["a body with the wrong schema", "POST", "/v1/agent-certificate", `{"csr":1}`, 400, /malformed/],
    [
      "an oversized body",
      "POST",
      "/v1/agent-certificate",
      `"${"x".repeat(70_000)}"`,
      413,
      /larger than the limit/,
    ],
    ["a request that is too early", "GET", "/v1/members", undefined, 503, /no server is responding yet/],
    ["a failing handler", "GET", "/v1/status", undefined, 503, /kubeadm does not respond/],
  ];
  for (const [name, method, path, body, status, error] of failures) {
    it(`responds to ${name} with ${status}`, async () => {
      const result = await send(sockets.root, method, path, body);
      expect(result.status).to.equal(status);
      expect(result.body["error"]).to.match(error);
      expect(result.body["endpoints"] !== undefined).to.equal(status === 404);
    });
  }

  it("replaces a socket that a killed process left behind", async () => {
    await serving[Symbol.asyncDispose]();
    await writeFile(sockets.group, "");
    serving = await serveLocalApi({ sockets, handlers: handlers, logger: silentLogger });
    expect(await new LocalApiClient({ socketPath: sockets.group }).cluster()).to.deep.equal(CLUSTER);
  });
});
