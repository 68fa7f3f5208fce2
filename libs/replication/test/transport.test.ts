import { expect } from "chai";
import { X509Certificate } from "node:crypto";
import { createServer, type TLSSocket } from "node:tls";
import { silentLogger, type Logger } from "@cluster-os/std";
import { delay, waitFor } from "@cluster-os/std/drivers";
import { MemoryNetwork, type Transport } from "../src/index.ts";
import { checkCertificate, openTlsTransport, type Credentials } from "../src/drivers/index.ts";
import { Authority, freePort } from "./support/authority.ts";
import { describeTransport, type TransportRig } from "./transport.contract.ts";

describeTransport("in memory", async (): Promise<TransportRig> => {
  const network = new MemoryNetwork();
  return { a: network.join("a"), b: network.join("b"), [Symbol.asyncDispose]: async () => {} };
});

const HOSTS: Readonly<Record<string, string>> = { a: "127.0.0.11", b: "127.0.0.12" };
let authority: Authority;
let foreignAuthority: Authority;
let known: Record<"a" | "b", Credentials>;

before(function () {
  this.timeout(60_000);
  authority = new Authority();
  foreignAuthority = new Authority();
  known = { a: authority.issue("agent:a"), b: authority.issue("agent:b") };
});
after(() => {
  authority[Symbol.dispose]();
  foreignAuthority[Symbol.dispose]();
});

async function openPair(
  credentials: Record<"a" | "b", Credentials>,
  options: { readonly silenceMs?: number; readonly logger?: Logger } = {},
): Promise<TransportRig> {
  const ports: Record<string, number> = {};
  for (const [id, host] of Object.entries(HOSTS)) ports[id] = await freePort(host);
  const open = (self: "a" | "b"): Promise<Transport & AsyncDisposable> =>
    openTlsTransport({
      self,
      host: HOSTS[self] ?? "",
      port: ports[self] ?? 0,
      credentials: () => credentials[self],
      addressOf: (id) => (ports[id] === undefined ? undefined : { host: HOSTS[id] ?? "", port: ports[id] }),
      replicaOf: ({ commonName, organizations }) =>
        organizations.includes("replicas") ? commonName.replace(/^agent:/, "") : undefined,
      logger: silentLogger,
      ...options,
    });
  const [a, b] = [await open("a"), await open("b")];
  return {
    a,
    b,
    [Symbol.asyncDispose]: async () => {
      await a[Symbol.asyncDispose]();
      await b[Symbol.asyncDispose]();
    },
  };
}

describeTransport("over TLS", () => openPair(known));

describe("TLS between replicas", () => {
  /** Sends four messages and returns how many arrived. */
  async function countReceived(credentials: Record<"a" | "b", Credentials>): Promise<number> {
    await using rig = await openPair(credentials);
    let count = 0;
    rig.b.listen(() => void (count += 1));
    for (let time = 0; time < 4; time += 1) {
      rig.a.send("b", Uint8Array.of(1));
      await delay(100);
    }
    return count;
  }

  /** Sends ten messages and returns how often "a" connected to a "b" whose connections `handle` serves. */
  async function connectionsOf(handle: (socket: TLSSocket) => unknown): Promise<number> {
    const [port, own] = [await freePort("127.0.0.11"), await freePort("127.0.0.12")];
    let connections = 0;
    const { keyPem: key, certificatePem: cert, caPem: ca } = known.b;
    const server = createServer({ key, cert, ca, requestCert: true }, (socket) => {
      connections += 1;
      socket.on("error", () => {}).resume();
      handle(socket);
    }).listen(port, "127.0.0.12");
    const addresses: Readonly<Record<string, { readonly host: string; readonly port: number }>> = {
      a: { host: "127.0.0.11", port: own },
      b: { host: "127.0.0.12", port },
    };
    await using a = await openTlsTransport({
      self: "a",
      ...{ host: "127.0.0.11", port: own },
      credentials: () => known.a,
      addressOf: (id) => addresses[id],
      replicaOf: ({ commonName }) => commonName.replace(/^agent:/, ""),
      logger: silentLogger,
      silenceMs: 150,
    });
    for (let time = 0; time < 10; time += 1) {
      a.send("b", Uint8Array.of(1));
      await delay(100);
    }
    server.close();
    return connections;
  }

  it("rejects a client certificate from another CA", async () => {
    const foreign = { ...foreignAuthority.issue("agent:a"), caPem: authority.caPem };
    expect(await countReceived({ ...known, a: foreign })).to.equal(0);
  }).timeout(60_000);

  it("sends nothing to a server with a certificate from another CA", async () => {
    const foreign = { ...foreignAuthority.issue("agent:b"), caPem: authority.caPem };
    expect(await countReceived({ ...known, b: foreign })).to.equal(0);
  }).timeout(60_000);

  it("rejects a certificate that comes from another node's address", async () => {
    expect(await countReceived({ ...known, a: known.b })).to.equal(0);
  }).timeout(60_000);

  it("reconnects if no acknowledgement arrives", async () => {
    expect(await connectionsOf(() => {})).to.be.greaterThan(2);
  }).timeout(60_000);

  it("keeps a connection on which acknowledgements arrive", async () => {
    const logged: string[] = [];
    const logger = { ...silentLogger, info: (message: string) => void logged.push(message) };
    await using rig = await openPair(known, { silenceMs: 500, logger });
    let count = 0;
    rig.b.listen(() => void (count += 1));
    for (let time = 0; time < 15; time += 1) {
      rig.a.send("b", Uint8Array.of(1));
      await delay(100);
    }
    expect(count).to.be.greaterThan(10);
    expect(logged).to.deep.equal([]);
  }).timeout(60_000);

  it("picks up a renewed certificate automatically", async () => {
    const credentials = { ...known, a: { ...foreignAuthority.issue("agent:a"), caPem: authority.caPem } };
    await using rig = await openPair(credentials);
    let count = 0;
    rig.b.listen(() => void (count += 1));
    rig.a.send("b", Uint8Array.of(1));
    credentials.a = known.a;
    const hasReceived = (): boolean => {
      rig.a.send("b", Uint8Array.of(1));
      return count > 0;
    };
    await waitFor(hasReceived, { what: "a message under the new certificate", timeoutMs: 30_000 });
  }).timeout(60_000);

  it("accepts a certificate only from its start until the end of the grace period", () => {
    const certificate = new X509Certificate(known.a.certificatePem);
    const end = certificate.validToDate.getTime();
    const check = (now: number) =>
      checkCertificate(certificate, { caPem: authority.caPem, now, graceMs: 1000 });
    expect(check(end + 500).commonName).to.equal("agent:a");
    expect(() => check(end + 1500)).to.throw("expired");
    expect(() => check(certificate.validFromDate.getTime() - 1)).to.throw("not valid yet");
  });
});
