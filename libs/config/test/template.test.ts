import { ConfigFileError, withJoinKey } from "@cluster-os/config";
import { expect } from "chai";
import { ED25519, ENCODINGS, FILLED, JOIN_KEY, read, TEMPLATE } from "./support.ts";

const DEFAULTS = { wifi: { ssid: "TALKTALK665317", password: "NXJP7U39" } };

describe("the config file template", () => {
  const examples = TEMPLATE.match(/(^#(\w| {2}).*\n)+/gm) ?? [];

  it("sets only the default WiFi network", () => expect(read(TEMPLATE)).to.deep.equal(DEFAULTS));

  it("is ASCII and fits in 80 columns", () => expect(TEMPLATE).to.match(/^([ -~]{0,80}\n)+$/));

  for (const replacement of ["", " "]) {
    it(`has examples that are valid with ${JSON.stringify(replacement)} in place of the #`, () => {
      const uncomment = (text: string, example: string) =>
        text.replace(example, example.replaceAll(/^#/gm, replacement));
      for (const example of examples) expect(read(uncomment(TEMPLATE, example))).not.to.deep.equal(DEFAULTS);
      const all = read(examples.reduce(uncomment, TEMPLATE).replace(/ -$/m, ` -${ED25519}`));
      expect(all).to.have.keys(
        "sshKeys",
        "users",
        "wifi",
        "install",
        "staticAddresses",
        "vlan",
        "staticRoutes",
        "expect",
        "timeZone",
      );
      expect(all).to.deep.include({ sshKeys: [ED25519], install: { erase: "ask" } });
    });
  }
});

describe("withJoinKey", () => {
  for (const [name, encode] of Object.entries(ENCODINGS)) {
    it(`adds one line below the key's comment, in ${name}`, () => {
      const text = `# Café\n${TEMPLATE}`.replaceAll("\n", "\r\n");
      const expected = text.replace(/joinKey.*\r\n/, `$&joinKey: ${JOIN_KEY}\r\n`);
      expect(Buffer.from(withJoinKey(encode(text), JOIN_KEY))).to.deep.equal(encode(expected));
    });
  }

  for (const text of [
    "",
    "# nothing",
    "expect: 3",
    "expect: 3\0\0",
    "---\nexpect: 3\n...\n",
    "  expect: 3\n",
    "{}",
    '{\n  "expect": 3\n}\n',
    "wifi:\n# joinKey\n  ssid: a\r",
    FILLED,
  ]) {
    it(`keeps the values of ${JSON.stringify(text.slice(0, 30))}`, () => {
      expect(read(withJoinKey(Buffer.from(text), JOIN_KEY))).to.deep.equal({
        ...read(text),
        joinKey: JOIN_KEY,
      });
    });
  }

  it("does not replace a key, add an invalid key, or edit an invalid file", () => {
    for (const [text, key] of [
      [FILLED, Buffer.alloc(32).toString("base64")],
      ["", "a\nexpect: 1"],
      ["expct: 3", JOIN_KEY],
    ] as const)
      expect(() => withJoinKey(Buffer.from(text), key)).to.throw(ConfigFileError);
  });
});
