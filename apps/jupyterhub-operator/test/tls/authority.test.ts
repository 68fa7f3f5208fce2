import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { connect, createServer } from "node:tls";
import type { CertifiedKey } from "@cluster-os/api";
import { expect } from "chai";
import {
  createAuthority,
  DAY_MS,
  isAuthority,
  isCertifiable,
  issueCertificate,
  renewCertificate,
} from "../../src/tls/authority.ts";

const authority = createAuthority();
const NOW = Date.now();

/** Serves this certificate on loopback, and returns the handshake result of a client that trusts only the CA. */
async function handshakeResult(
  { certificate: cert, key }: CertifiedKey,
  servername: string,
): Promise<string> {
  const server = createServer({ cert, key }, (socket) => socket.on("error", () => {})).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const client = connect({ host: "127.0.0.1", port, servername, ca: authority.certificate });
  try {
    await once(client, "secureConnect");
    return "trusted";
  } catch (error) {
    return (error as Error).message;
  } finally {
    client.destroy();
    server.close();
  }
}

describe("the cluster's CA", function () {
  this.timeout(120_000);

  it("is trusted for cluster-os.local and every kind of private address", async () => {
    const addresses = ["10.1.2.3", "172.31.0.9", "192.168.1.20", "169.254.7.7", "100.64.0.1"];
    expect(addresses.filter(isCertifiable)).to.deep.equal(addresses);
    const leaf = renewCertificate(authority, undefined, addresses, NOW);
    for (const name of ["cluster-os.local", "localhost"])
      expect(await handshakeResult(leaf, name)).to.equal("trusted");
  });

  for (const host of ["example.org", "printer.local", "evilcluster-os.local"])
    it(`is not trusted for ${host}`, async () => {
      const leaf = issueCertificate(authority, { hosts: [host], addresses: [] }, NOW);
      expect(await handshakeResult(leaf, host)).to.match(/permitted subtree violation/);
    });

  for (const address of ["203.0.113.5", "172.32.0.1", "2001:db8::1"])
    it(`is not trusted for ${address}`, async () => {
      expect(isCertifiable(address)).to.equal(false);
      const leaf = issueCertificate(authority, { hosts: ["cluster-os.local"], addresses: [address] }, NOW);
      expect(await handshakeResult(leaf, "cluster-os.local")).to.match(/permitted subtree violation/);
    });

  it("is distinguished from a damaged one", () => {
    expect(isAuthority(authority)).to.equal(true);
    expect(isAuthority({ ...authority, key: createAuthority().key })).to.equal(false);
    expect(isAuthority({ certificate: "", key: "" })).to.equal(false);
  });
});

describe("renewCertificate", () => {
  const addresses = ["192.168.1.20", "192.168.1.21"];
  const current = renewCertificate(authority, undefined, addresses, NOW);

  it("keeps a certificate for two months, also when a node is gone", () => {
    expect(renewCertificate(authority, current, ["192.168.1.21"], NOW + 59 * DAY_MS)).to.equal(current);
  });

  it("covers a new address and drops the old one", () => {
    const next = new X509Certificate(renewCertificate(authority, current, ["10.0.0.7"], NOW).certificate);
    expect(next.subjectAltName).to.equal(
      "DNS:cluster-os.local, DNS:localhost, IP Address:127.0.0.1, IP Address:10.0.0.7",
    );
  });

  it("replaces one that is old, from the future, of another CA or damaged", () => {
    for (const next of [
      renewCertificate(authority, current, addresses, NOW + 61 * DAY_MS),
      renewCertificate(authority, current, addresses, NOW - 2 * DAY_MS),
      renewCertificate(createAuthority(), current, addresses, NOW),
      renewCertificate(authority, { ...current, certificate: "damaged" }, addresses, NOW),
    ])
      expect(next.key).not.to.equal(current.key);
  });
});
