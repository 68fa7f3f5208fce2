import { mkdtemp, rm } from "node:fs/promises";
import { createServer, type RequestListener, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { LOCAL_API, type LocalApiEndpoint, type LocalApiName } from "@cluster-os/api";
import { LocalApiClient, LocalApiError } from "@cluster-os/api/drivers";
import { expect } from "chai";

const CLUSTER = { nodes: [], controlPlane: { voters: [], learners: [] } };

describe("LocalApiClient", () => {
  let directory: string;
  let socketPath: string;
  let server: Server | undefined;

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "local-api-"));
    socketPath = join(directory, "bootstrap.sock");
  });

  afterEach(async () => {
    server?.closeAllConnections();
    await new Promise((done) => (server ? server.close(done) : done(undefined)));
    server = undefined;
    await rm(directory, { recursive: true });
  });

  async function listen(handler: RequestListener, timeoutMs = 8000): Promise<LocalApiClient> {
    const listening = createServer(handler);
    server = listening;
    await new Promise<void>((done) => listening.listen(socketPath, done));
    return new LocalApiClient({ socketPath, rootSocketPath: socketPath, timeoutMs });
  }

  async function failure(call: Promise<unknown>): Promise<LocalApiError> {
    const error: unknown = await call.then(
      () => undefined,
      (reason: unknown) => reason,
    );
    expect(error).to.be.instanceOf(LocalApiError);
    return error as LocalApiError;
  }

  it("requests the endpoint's path and validates the response", async () => {
    const client = await listen((request, response) => {
      expect(`${request.method} ${request.url}`).to.equal("GET /v1/cluster");
      response.end(JSON.stringify(CLUSTER));
    });
    expect(await client.cluster()).to.deep.equal(CLUSTER);
  });

  for (const [name, endpoint] of Object.entries<LocalApiEndpoint>(LOCAL_API))
    it(`has the method ${name}, which requests its route and can be aborted`, async () => {
      const client = await listen(({ method, url, headers }, response) => {
        response
          .writeHead(409)
          .end(JSON.stringify({ error: `${method} ${url} ${"content-type" in headers}` }));
      });
      const call = client[name as LocalApiName].bind(client) as (...args: unknown[]) => Promise<unknown>;
      const args = endpoint.request ? ["request"] : [];
      expect((await failure(call(...args))).message).to.equal(
        `${endpoint.method} ${endpoint.path} ${args.length > 0}`,
      );
      expect(await call(...args, AbortSignal.abort()).catch(String)).to.include("AbortError");
    });

  it("waits as long as the route says, if its own timeout is shorter", async () => {
    const client = await listen((_, response) => setTimeout(() => response.writeHead(409).end(), 50), 1);
    expect((await failure(client.audit())).reason).to.equal("refused");
  });

  it("sends a body as JSON", async () => {
    const certificate = { certificatePem: "c", caPem: "a", server: "s", nodeName: "n", expiresAt: 1 };
    const client = await listen((request, response) => {
      void text(request).then((body) => {
        expect(JSON.parse(body)).to.deep.equal({ csrPem: "x" });
        response.end(JSON.stringify(certificate));
      });
    });
    expect(await client.agentCertificate({ csrPem: "x" })).to.deep.equal(certificate);
  });

  it("reports that bootstrap is not running, and what to check", async () => {
    const error = await failure(new LocalApiClient({ socketPath }).status());
    expect(error.reason).to.equal("not-running");
    expect(error.message).to.contain(socketPath).and.contain("systemctl status cluster-os-bootstrap");
  });

  const responses: readonly {
    readonly name: string;
    readonly status: number;
    readonly body: string;
    readonly reason: string;
    readonly message: RegExp;
  }[] = [
    {
      name: "a temporary failure",
      status: 503,
      body: `{"error":"no server is ready yet"}`,
      reason: "not-yet",
      message: /^no server is ready yet$/,
    },
    {
      name: "a rejection",
      status: 403,
      body: `{"error":"not for you"}`,
      reason: "refused",
      message: /^not for you$/,
    },
    {
      name: "an unknown path",
      status: 404,
      body: "",
      reason: "other-version",
      message: /does not support \/v1\/cluster.*systemctl restart/,
    },
    {
      name: "a response with the wrong shape",
      status: 200,
      body: `{"nodes":3}`,
      reason: "other-version",
      message: /has an unknown format/,
    },
    {
      name: "a response that is not JSON",
      status: 200,
      body: "hello",
      reason: "other-version",
      message: /has an unknown format/,
    },
    { name: "an error without a body", status: 500, body: "", reason: "refused", message: /with 500/ },
  ];
  for (const { name, status, body, reason, message } of responses) {
    it(`reports ${name}`, async () => {
      const client = await listen((_, response) => void response.writeHead(status).end(body));
      const error = await failure(client.cluster());
      expect(error.reason).to.equal(reason);
      expect(error.message).to.match(message);
    });
  }

  it("times out if bootstrap does not respond", async () => {
    const client = await listen(() => {}, 300);
    const error = await failure(client.status());
    expect(error.reason).to.equal("no-answer");
    expect(error.message).to.contain("within 0.3 s");
  });

  it("reports a broken connection", async () => {
    const client = await listen((request) => void request.socket.destroy());
    expect((await failure(client.status())).reason).to.equal("no-answer");
  });

  it("passes an abort by the caller through", async () => {
    const client = await listen(() => {});
    const stop = new AbortController();
    const call = client.status(stop.signal);
    stop.abort(new Error("the caller stops"));
    const error: unknown = await call.catch((reason: unknown) => reason);
    expect(error).not.to.be.instanceOf(LocalApiError);
  });
});
