import { isIP } from "node:net";
import { expect } from "chai";
import * as fc from "fast-check";
import { formatIp, formatIpv4, overlaps, parseCidr, parseIp, parseIpv4 } from "../src/ip.ts";

describe("IP addresses", () => {
  it("are rejected in octal, hexadecimal and short forms, and with a zone or spaces", () => {
    const v4 = [
      "010.0.0.1",
      "08.0.0.1",
      "0x0a.0.0.1",
      "10.1",
      "10.0.1",
      "167772161",
      "10.0.0.256",
      "10.0.0.1\n",
      "",
    ];
    for (const text of [...v4, ...v4.slice(0, -1).map((tail) => `::ffff:${tail}`), "fe80::1%eth0", " ::1"])
      expect(parseIp(text), text).to.equal(undefined);
  });

  it("are accepted exactly if Node.js accepts them", async () => {
    const piece = fc.constantFrom(":", ":", "::", "0", "1:", "2:3:4:", "fFff", "00001", "1.2.3.4", ".", "g");
    const pieces = fc.array(piece, { maxLength: 10, size: "max" }).map((all) => all.join(""));
    await fc.assert(
      fc.property(fc.oneof(pieces, fc.ipV4Extended(), fc.ipV6()), (text) => {
        expect(parseIp(text) !== undefined).to.equal(isIP(text) !== 0);
      }),
      { numRuns: 5_000 },
    );
  });

  it("are formatted as the URL parser formats them", async () => {
    const sparse = fc.array(fc.constantFrom("0", "0", "1", "100"), { minLength: 8, maxLength: 8 });
    const texts = fc.oneof(
      fc.ipV6(),
      sparse.map((groups) => groups.join(":")),
    );
    await fc.assert(
      fc.property(texts, (text) => {
        expect(`[${formatIp(parseIp(text)?.toByteArray() ?? [])}]`).to.equal(
          new URL(`http://[${text}]/`).hostname,
        );
      }),
      { numRuns: 2_000, examples: [["::10.0.0.1"], ["::ffff:10.0.0.1"], ["::"]] },
    );
  });

  it("convert to unsigned numbers and back, if they are IPv4", () => {
    expect(parseIpv4("192.168.0.1")).to.equal(0xc0a80001);
    expect(formatIpv4(0xc0a80001)).to.equal("192.168.0.1");
    expect(parseIpv4("::ffff:192.168.0.1")).to.equal(undefined);
  });
});

describe("IPv4 networks", () => {
  it("have a first and a last address", () => {
    expect(parseCidr("0.0.1.7/24")).to.deep.equal({ address: 263, prefix: 24, first: 256, last: 511 });
    expect(parseCidr("200.0.0.1/0")).to.include({ first: 0, last: 0xffffffff });
  });

  it("need a decimal address and a prefix length up to 32", () => {
    for (const text of ["10.0.0.0", "10.0.0.0/33", "10.0.0.0/08", "010.0.0.0/8", "10/8", "fd00::/8"])
      expect(parseCidr(text), text).to.equal(undefined);
  });

  it("overlap if they share an address", () => {
    expect(overlaps("10.0.0.0/8", "10.255.255.255/32")).to.equal(true);
    expect(overlaps("10.0.0.0/8", "11.0.0.0/8")).to.equal(false);
    expect(overlaps("0.0.0.0/0", "none")).to.equal(false);
  });
});
