import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { readNameservers } from "../src/drivers/host/resolver.ts";
import { upstreamNameservers, withNodeDns } from "../src/index.ts";
import { placement } from "./fixtures.ts";

const dns = { nodes: [{ nodeName: "n-a", address: "10.86.0.1" }], nameservers: ["192.168.1.1"] };
const STUB_DOMAIN = "lab.example:53 {\n    forward . 10.0.0.53\n}\n";
const WITHOUT_SECTION = `${STUB_DOMAIN}.:53 {\n    log\n    forward . 10.9.9.9 2001:db8::1\n    reload\n}\n`;

describe("the Corefile", () => {
  it("gets the nodes' section in place of a fixed forwarder, and keeps an administrator's additions", () => {
    const corefile = withNodeDns(WITHOUT_SECTION, dns);
    expect(corefile).to.include(`${STUB_DOMAIN}.:53 {\n    log\n    # BEGIN`);
    expect(corefile).to.include("10.86.0.1 n-a n-a.cluster.local\n").and.include("forward . 192.168.1.1 {");
    expect(corefile).to.not.include("10.9.9.9");
    expect(withNodeDns(corefile, dns)).to.equal(corefile);
  });

  it("drops removed nodes and name servers", () => {
    const corefile = withNodeDns(withNodeDns(WITHOUT_SECTION, dns), { nodes: [], nameservers: [] });
    expect(corefile).to.not.include("n-a").and.not.include("192.168.1.1");
  });

  it("prefers directives that an administrator wrote outside the section", () => {
    const own = "    forward . 10.0.0.1\n    hosts {\n        10.0.0.2 nas\n    }\n";
    const corefile = withNodeDns(withNodeDns(WITHOUT_SECTION, dns).replace("    log\n", own), dns);
    expect(corefile).to.include(own).and.not.include("192.168.1.1").and.not.include("n-a");
  });

  it("stays as it is without a root server block", () => {
    expect(withNodeDns(STUB_DOMAIN, dns)).to.equal(STUB_DOMAIN);
  });

  it("has no more upstream servers than CoreDNS accepts", () => {
    const nameservers = Array.from({ length: 20 }, (_, index) => `10.0.1.${index + 1}`);
    expect(withNodeDns(WITHOUT_SECTION, { ...dns, nameservers })).to.include(" 10.0.1.15 {");
  });
});

describe("upstream name servers", () => {
  it("exclude what pods cannot reach and what would be a loop", () => {
    const unusable = ["127.0.0.53", "0.0.0.0", "2001:db8::1", "10.87.0.10", "10.112.1.5", "", "x {"];
    const found = [...unusable, "192.168.1.1", "10.0.0.1", "192.168.1.1"];
    expect(upstreamNameservers(found, placement(1).addressPlan)).to.deep.equal(["192.168.1.1", "10.0.0.1"]);
  });

  it("are found behind a local stub", async () => {
    const root = await mkdtemp(join(tmpdir(), "resolver-"));
    const afterWriting = async (path: string, address: string) => {
      await mkdir(dirname(join(root, path)), { recursive: true });
      await writeFile(join(root, path), `nameserver ${address}\n`);
      return readNameservers(root);
    };
    try {
      expect(await afterWriting("etc/resolv.conf", "127.0.0.53")).to.deep.equal([]);
      expect(await afterWriting("run/NetworkManager/no-stub-resolv.conf", "10.0.0.1")).to.deep.equal([
        "10.0.0.1",
      ]);
      expect(await afterWriting("run/systemd/resolve/resolv.conf", "10.0.0.2")).to.deep.equal(["10.0.0.2"]);
      expect(await afterWriting("etc/resolv.conf", "10.0.0.3")).to.deep.equal(["10.0.0.3"]);
    } finally {
      await rm(root, { recursive: true });
    }
  });
});
