import { expect } from "chai";
import * as fc from "fast-check";
import { parseEndpoint } from "../src/index.ts";

describe("endpoint", () => {
  const table: { name: string; text: string; expected: string | undefined }[] = [
    { name: "IPv4", text: "10.0.0.7:51820", expected: "10.0.0.7:51820" },
    { name: "IPv6", text: "[2001:db8::7]:51820", expected: "[2001:db8::7]:51820" },
    {
      name: "link-local IPv6 with its interface",
      text: "[fe80::7%eth0]:51820",
      expected: "[fe80::7%eth0]:51820",
    },
    { name: "a non-canonical address", text: "[FE80:0::0007%eth0]:51820", expected: "[fe80::7%eth0]:51820" },
    { name: "a zone on a global address", text: "[2001:db8::7%eth0]:51820", expected: "[2001:db8::7]:51820" },
    { name: "an IPv4-mapped address", text: "[::ffff:10.0.0.7]:51820", expected: "10.0.0.7:51820" },
    { name: "link-local without its interface", text: "[fe80::7]:51820", expected: undefined },
    { name: "a hostname", text: "node7.example:51820", expected: undefined },
    { name: "an address without a port", text: "10.0.0.7", expected: undefined },
    { name: "port 0", text: "10.0.0.7:0", expected: undefined },
    { name: "a port above 65535", text: "10.0.0.7:65536", expected: undefined },
    { name: "an octet above 255", text: "10.0.0.256:1", expected: undefined },
    { name: "an octal octet", text: "010.0.0.7:1", expected: undefined },
    { name: "IPv6 without brackets", text: "2001:db8::7:51820", expected: undefined },
    { name: "an invalid IPv6 address", text: "[1::2::3]:1", expected: undefined },
    { name: "an injected line", text: "10.0.0.7:1\nreplace_peers=true", expected: undefined },
    { name: "a line break in the zone", text: "[fe80::7%a\nb=c]:1", expected: undefined },
    { name: "an empty string", text: "", expected: undefined },
  ];
  for (const { name, text, expected } of table) {
    it(`${expected === undefined ? "rejects" : "reads"} ${name}`, () => {
      expect(parseEndpoint(text)).to.equal(expected);
    });
  }

  it("is idempotent and never returns whitespace", async () => {
    const text = fc.oneof(
      fc.string(),
      fc.tuple(fc.ipV6(), fc.nat(70_000)).map(([address, port]) => `[${address}]:${port}`),
      fc.tuple(fc.ipV4(), fc.nat(70_000)).map(([address, port]) => `${address}:${port}`),
    );
    await fc.assert(
      fc.property(text, (input) => {
        const parsed = parseEndpoint(input);
        if (parsed === undefined) return;
        expect(parseEndpoint(parsed)).to.equal(parsed);
        expect(parsed).to.match(/^\S+$/);
      }),
      { numRuns: 1000 },
    );
  });
});
