import { createServer, type RequestListener, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { expect } from "chai";
import { KubeClient, KubeError, RESOURCES, when, type RequestReport, type WatchEvent } from "../src/index.ts";

const { configMap, lease } = RESOURCES;

describe("client", () => {
  let server: Server;
  let client: KubeClient;
  let handler: RequestListener;
  let reports: RequestReport[];

  beforeEach(async () => {
    server = createServer((request, response) => handler(request, response));
    await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
    reports = [];
    const { port } = server.address() as AddressInfo;
    const token = () => Promise.resolve("secret");
    client = new KubeClient(
      { server: `http://127.0.0.1:${port}`, credentials: { token } },
      { timeoutMs: 8000, onRequest: (report) => reports.push(report) },
    );
  });
  afterEach(async () => {
    client[Symbol.dispose]();
    server.closeAllConnections();
    await new Promise((done) => server.close(done));
  });

  const respondWith =
    (status: number, body: unknown, headers = {}): RequestListener =>
    (_, response) =>
      void response
        .writeHead(status, { "content-type": "application/json", ...headers })
        .end(typeof body === "string" ? body : JSON.stringify(body));
  const failure = async (call: Promise<unknown>): Promise<KubeError> => {
    const error: unknown = await call.then(
      () => expect.fail("the call did not fail"),
      (cause: unknown) => cause,
    );
    expect(error).to.be.instanceOf(KubeError);
    return error as KubeError;
  };
  const get = () => client.get(configMap, { namespace: "a", name: "b" });

  it("sends the token and the Accept header", async () => {
    handler = (request, response) => {
      expect(request.headers).to.include({ authorization: "Bearer secret", accept: "application/json" });
      respondWith(200, { kind: `${request.method} ${request.url}` })(request, response);
    };
    expect((await get()).kind).to.equal("GET /api/v1/namespaces/a/configmaps/b");
    expect(reports.map(({ method, status }) => [method, status])).to.deep.equal([["GET", 200]]);
  });

  it("reports the Status of an error response", async () => {
    const status = { kind: "Status", code: 409, reason: "Conflict", message: "the object has been modified" };
    handler = respondWith(409, status);
    const error = await failure(get());
    expect(error.message).to.equal("cannot get ConfigMap a/b: the object has been modified");
    expect(error).to.include({ status: 409, reason: "Conflict", isConflict: true, isNotFound: false });
  });

  it("reports an error response that is not a Status, as from a proxy", async () => {
    handler = respondWith(503, "no server is available", { "retry-after": "2" });
    expect(await failure(get())).to.include({
      message: "cannot get ConfigMap a/b: no server is available",
      status: 503,
      retryAfterMs: 2000,
    });
  });

  describe("with a busy server", () => {
    const status = { code: 429, reason: "TooManyRequests", message: "storage is (re)initializing" };
    const busy = respondWith(429, status, { "retry-after": "1" });

    it("repeats the request after the delay that the server names", async () => {
      handler = (request, response) =>
        (reports.length === 0 ? busy : respondWith(200, { items: [] }))(request, response);
      expect((await client.list(configMap)).items).to.deep.equal([]);
      expect(reports.map((report) => report.status)).to.deep.equal([429, 200]);
    });

    it("reports the server's reason if the delay outlasts the timeout", async () => {
      handler = respondWith(429, status, { "retry-after": "3600" });
      const error = await failure(client.list(configMap, { timeoutMs: 1000 }));
      expect(error).to.include({ status: 429, serverMessage: status.message });
    });

    it("does not repeat a request without a delay, such as an eviction that a budget forbids", async () => {
      handler = respondWith(429, status);
      expect((await failure(get())).status).to.equal(429);
      expect(reports).to.have.length(1);
    });
  });

  it("find and when handle a missing object", async () => {
    handler = respondWith(404, { reason: "NotFound", message: "gone" });
    expect(await client.find(configMap, { namespace: "a", name: "b" })).to.equal(undefined);
    const gone = client.delete(configMap, { namespace: "a", name: "b" });
    expect(await gone.catch(when((error) => error.isNotFound, "gone already"))).to.equal("gone already");
  });

  it("times out without a response", async () => {
    handler = () => {};
    const error = await failure(client.get(lease, { namespace: "a", name: "b" }, { timeoutMs: 50 }));
    expect([error.status, error.reason]).to.deep.equal([undefined, "Timeout"]);
  });

  it("fails on a truncated response", async () => {
    handler = (_, response) => {
      response.writeHead(200, { "content-length": "100" }).write("{");
      setTimeout(() => response.destroy(), 20);
    };
    expect((await failure(get())).reason).to.equal("Unreachable");
  });

  it("throws the signal's reason when the caller aborts", async () => {
    handler = () => {};
    const stop = new AbortController();
    const reason = new Error("enough");
    setTimeout(() => stop.abort(reason), 20);
    const error: unknown = await client
      .get(lease, { namespace: "a", name: "b" }, { signal: stop.signal })
      .catch((cause: unknown) => cause);
    expect(error).to.equal(reason);
  });

  it("retries when an idle connection was closed", async () => {
    let count = 0;
    handler = (request, response) => {
      count += 1;
      // Simulates a server whose idle timeout expires just as the request arrives.
      if (count === 2) return void request.socket.resetAndDestroy();
      respondWith(200, { kind: "ConfigMap" })(request, response);
    };
    await get();
    await get();
    expect(count).to.equal(3);
  });

  describe("watch", () => {
    const lines = async (text: string, end: "end" | "destroy" = "end"): Promise<WatchEvent<unknown>[]> => {
      handler = (_, response) => {
        response.writeHead(200, { "content-type": "application/json" });
        response.write(text, () => (end === "end" ? response.end() : response.destroy()));
      };
      const seen: WatchEvent<unknown>[] = [];
      for await (const event of client.watch(configMap)) seen.push(event);
      return seen;
    };
    const event = (type: string, object: unknown = {}): string => `${JSON.stringify({ type, object })}\n`;

    it("yields events until the server closes the watch", async () => {
      const seen = await lines(event("ADDED") + event("BOOKMARK", { metadata: { resourceVersion: "7" } }));
      expect(seen.map(({ type }) => type)).to.deep.equal(["ADDED", "BOOKMARK"]);
    });

    const broken = [
      { name: "an ERROR event", text: event("ERROR", { code: 410, reason: "Expired" }), status: 410 },
      { name: "a truncated line", text: event("ADDED").slice(0, -3), message: "in the middle of a line" },
      { name: "a line that is not an event", text: "<html>\n", message: "invalid watch event" },
      {
        name: "a broken connection",
        text: event("ADDED"),
        end: "destroy" as const,
        message: "is unreachable",
      },
    ];
    for (const { name, text, status, message, end } of broken)
      it(`fails on ${name}`, async () => {
        const error = await failure(lines(text, end));
        expect(error.status).to.equal(status);
        if (message !== undefined) expect(error.message).to.contain(message);
      });

    it("times out on inactivity", async () => {
      handler = (_, response) => void response.writeHead(200).flushHeaders();
      const next = client.watch(configMap, { inactivityMs: 50 }).next();
      expect((await failure(next)).reason).to.equal("Timeout");
    });
  });
});
