import { createPrivateKey, generateKeyPairSync } from "node:crypto";
import { expect } from "chai";
import { createAuthority, DAY_MS, issueCertificate } from "../../src/tls/authority.ts";
import { planCertificates, type CertificateFacts } from "../../src/tls/certificates.ts";

const NOW = Date.UTC(2027, 0, 1);
const [authority, siteCa] = [createAuthority(), createAuthority()];
const issue = (hosts: string[], at = NOW) => issueCertificate(siteCa, { hosts, addresses: [] }, at);
const site = issue(["hub.example.org"]);
const tls = { secretName: "site", hostname: "hub.example.org" };
const plan = (facts: Partial<CertificateFacts>) =>
  planCertificates({
    authority,
    tls,
    siteSecret: site,
    published: undefined,
    addresses: [],
    nowMs: NOW,
    ...facts,
  });

const PKCS8 = { type: "pkcs8", format: "pem" } as const;
const encrypted = createPrivateKey(site.key).export({
  ...PKCS8,
  cipher: "aes-256-cbc",
  passphrase: "secret",
});
const WRONG = [
  ["no Secret", "SecretMissing", undefined],
  ["no PEM", "InvalidCertificate", { ...site, certificate: "hello" }],
  ["a huge chain", "InvalidCertificate", { ...site, certificate: site.certificate.repeat(200) }],
  ["an encrypted key", "InvalidKey", { ...site, key: encrypted.toString() }],
  [
    "an Ed25519 key",
    "InvalidKey",
    { ...site, key: generateKeyPairSync("ed25519").privateKey.export(PKCS8).toString() },
  ],
  ["another key", "KeyMismatch", { ...site, key: siteCa.key }],
  ["a reversed chain", "KeyMismatch", { ...site, certificate: siteCa.certificate + site.certificate }],
  ["another name", "WrongHostname", issue(["www.example.org"])],
  ["an expired certificate", "Expired", issue([tls.hostname], NOW - 100 * DAY_MS)],
  ["a future certificate", "NotYetValid", issue([tls.hostname], NOW + 5 * DAY_MS)],
] as const;

describe("planCertificates", () => {
  it("uses the cluster's CA by default, and never hands out its key", () => {
    const planned = plan({ tls: undefined });
    expect(planned.url).to.equal("https://cluster-os.local");
    expect(planned.condition).to.include({ status: "True", reason: "ClusterCA" });
    expect(JSON.stringify(planned)).not.to.include(authority.key.split("\n")[2]);
  });

  it("serves the site's chain beside the cluster's certificate", () => {
    const chain = site.certificate + siteCa.certificate;
    const planned = plan({
      siteSecret: { ...site, certificate: `Subject: hub\r\n${chain.replaceAll("\n", "\r\n")}` },
    });
    expect(planned).to.deep.include({
      url: "https://hub.example.org",
      site: { ...site, certificate: chain },
    });
    expect(planned.cluster?.ca).to.equal(authority.certificate);
  });

  it("accepts a wildcard, and warns before the end", () => {
    const siteSecret = issue(["*.example.org"], NOW - 80 * DAY_MS);
    expect(plan({ siteSecret }).condition).to.include({ status: "True", reason: "ExpiresSoon" });
  });

  it("needs a wildcard for user domains, and serves the hub's own name meanwhile", () => {
    const facts = { tls: { ...tls, userDomains: true } };
    expect(plan(facts).site).to.deep.equal(site);
    expect(plan(facts).condition).to.include({ status: "False", reason: "WrongHostname" });
    const siteSecret = issue([tls.hostname, `*.${tls.hostname}`]);
    expect(plan({ ...facts, siteSecret }).condition.status).to.equal("True");
  });

  it("serves only the site's certificate if that covers cluster-os.local", () => {
    expect(plan({ siteSecret: issue([tls.hostname, "cluster-os.local"]) })).to.have.keys(
      "url",
      "site",
      "condition",
    );
  });

  for (const [what, reason, siteSecret] of WRONG)
    it(`reports ${what} as ${reason}, and keeps the page reachable`, () => {
      const first = plan({ siteSecret });
      expect(first.condition).to.include({ status: "False", reason });
      expect(first.condition.message).to.include("Secret jupyterhub/site");
      expect(first).to.have.keys("url", "cluster", "condition");
      const published = { ...plan({}), version: 1 as const, announcers: [] };
      expect(plan({ siteSecret, published })).to.deep.include({ url: published.url, site });
    });

  it("keeps the issued certificate when the CA is damaged", () => {
    const published = { ...plan({ tls: undefined }), version: 1 as const, announcers: [] };
    const planned = plan({ tls: undefined, published, authority: { ...authority, key: "" } });
    expect(planned.cluster).to.equal(published.cluster);
    expect(planned.condition).to.include({ status: "False", reason: "InvalidCA" });
  });
});
