import { MAX_CONFIG_FILE_BYTES } from "@cluster-os/config";
import { expect } from "chai";
import { ED25519, ENCODINGS, FILLED, FILLED_VALUES, problemsOf, read, RSA } from "./support.ts";

describe("the config file as users save it", () => {
  for (const [name, encode] of Object.entries(ENCODINGS)) {
    it(`is read in ${name}, with any line ends and trailing NULs`, () => {
      for (const lineEnd of ["\n", "\r\n", "\r", "\r\r\n"]) {
        const bytes = encode(FILLED.replaceAll("\n", lineEnd));
        expect(read(bytes)).to.deep.equal(FILLED_VALUES);
        expect(read(Buffer.concat([bytes, Buffer.alloc(1001)]))).to.deep.equal(FILLED_VALUES);
        expect(problemsOf(encode(`# é${lineEnd}${lineEnd}expect: x`))).to.match(/^3: expect is/);
      }
    });
  }

  it("reads the quotes of Windows-1252", () => {
    expect(read(Buffer.from("wifi:\n  ssid: \x93Bob\x92s\x94", "latin1")).wifi).to.deep.equal({
      ssid: "Bob’s",
    });
  });

  const indent = (unit: string) => FILLED.replaceAll(/^ +/gm, (spaces) => unit.repeat(spaces.length / 2));
  for (const [name, text] of Object.entries({
    tabs: indent("\t"),
    "non-breaking spaces": indent("\u00A0\u00A0").replaceAll(": ", ":\u00A0").replaceAll("- ", "-\u00A0"),
    "no indentation": indent(""),
    "one line indented with a tab": FILLED.replace("  password", "\tpassword"),
    "one line indented too far": FILLED.replace("  password", "   password"),
    "zero-width spaces": FILLED.replaceAll("\n", "\u200B\n\u200B").replaceAll(": ", "\u200B: \u200B"),
    "two byte order marks": `\uFEFF\uFEFF${FILLED}`,
    "typographic quotes": FILLED.replaceAll(/'(.*)'/g, "‘$1’").replaceAll(/"(.*?)"/g, "“$1”"),
    "one typographic quote of a pair": FILLED.replaceAll(/'$/gm, "’"),
    "typographic dashes": `—\n${FILLED.replaceAll("- ", "– ").replaceAll("node-", "node\u2011")}`,
    "a Markdown code fence": "```yaml\n" + FILLED + "```\n",
    "full-width characters": FILLED.replace("expect: 3", "expect：３"),
    bullets: FILLED.replaceAll("- ", "•\t"),
    "upper case": FILLED.replaceAll(/\w+:(?=\s)|never|true/g, (word) => word.toUpperCase()),
    "quoted numbers and booleans": FILLED.replace("expect: 3", 'expect: "3"').replace("true", "'True'"),
    "yes for true": FILLED.replace("true", "yes"),
    "no space after colons and dashes": FILLED.replaceAll(": ", ":").replaceAll("- ", "-"),
    "single values for lists": FILLED.replace("\n  - ssh", " ssh")
      .replace("\n      - ", " ")
      .replace(/\[.*\]/, "node-1:8686, node-2:8686"),
    "a leftover space before one field": FILLED.replace("\ninstall", "\n install").replace(
      "\nexpect",
      "\n expect",
    ),
    "a leftover space before every line": FILLED.replaceAll("\n", "\n "),
    "a field that is repeated": `${FILLED}Expect: 3\n`,
    "a list over several lines and a tab": indent("\t")
      .replace('["node-1:8686", ', '[\n\t"node-1:8686",\n')
      .replace('"]', '"\n]'),
  })) {
    it(`is read with ${name}`, () => expect(read(text)).to.deep.equal(FILLED_VALUES));
  }

  for (const [text, values] of [
    ["admission: Open\nfirewall: No\nmaxServers: '3'", { admission: "open", firewall: "off", maxServers: 3 }],
    ["label: 007\nopenPorts: 443/TCP", { label: "007", openPorts: ["443/tcp"] }],
    ["seeds:\n\t- zone:8686", { seeds: ["zone:8686"] }],
    ["# a\rb\nexpect: 3\n", { expect: 3 }],
    ["expect:3", { expect: 3 }],
    ["staticAddresses:\n  address: 10.0.0.5/8", { staticAddresses: [{ address: "10.0.0.5/8" }] }],
    [`sshKeys:\n- ${ED25519}\n expect:3`, { sshKeys: [ED25519], expect: 3 }],
    ["wifi:\n  ssid: Home\n   password:secret123", { wifi: { ssid: "Home", password: "secret123" } }],
    ["label: &a x\nzone: *a\nexpect: 0x10", { label: "x", zone: "x", expect: 16 }],
    ["%YAML 1.1\n---\n<<: { expect: 2 }\nlabel: >-\n  x\n...\n", { expect: 2, label: "x" }],
    ['{"expect":3,\n"wifi":{"ssid":"a\\u00A0b"}}', { expect: 3, wifi: { ssid: "a\u00A0b" } }],
  ] as const) {
    it(`reads ${JSON.stringify(text.slice(0, 50))}`, () => expect(read(text)).to.deep.equal(values));
  }

  for (const [name, file, problem] of [
    ["rich text", "{\\rtf1\\ansi\n\\f0 expect: 3\\\n}", /^1: the file is rich text .* Make Plain Text/],
    ["a Word document", "PK\x03\x04\x14\0\x06\0", /^1: the file is a word processor document/],
    ["a web page", "<!DOCTYPE html>\n<p>expect: 3", /^1: the file is a web page/],
    ["deep nesting", "[".repeat(100_000), /^-: the file has too many brackets/],
    ["a zeroed file", Buffer.alloc(512), /^1: the file contains only zero bytes/],
    ["a field in two cases", "expect: 1\n\nEXPECT: 2", /^3: expect is set twice, here and on line 1/],
    [
      "a second wifi block",
      "wifi:\n  ssid: a\nwifi:\n  ssid: b",
      /^3: wifi is set twice, here and on line 1/,
    ],
    [
      "a heading that is still a comment",
      "wifi:\n  ssid: a\n#install:\n  erase: always",
      /^4: erase belongs under a line `install:`/,
    ],
    [
      "a field that may be meant for one entry",
      "staticAddresses:\n  - address: 10.0.0.5/8\n    label: a",
      /^3: label is not part of staticAddresses/,
    ],
    ["a comment without its #", "expect: 3\nThe number of PCs\nlabel: a", /^2: this line is not a field/],
    ["an equals sign", "# a\nlabel: a\nexpect = 3", /^3: this line is not a field/],
    ["an open quote", "wifi:\n  ssid: 'Home\n  hidden: true\n\nexpect: 3", /^2: a quote/],
    ["an open bracket", "seeds: [a:1\n\n\nexpect: 3", /^1: a quote, bracket/],
    [
      "yes as a disk rule",
      "install:\n  erase: yes",
      /^2: install.erase has an invalid value; write ask, always or never$/,
    ],
    [
      "a file above the limit",
      "#".repeat(MAX_CONFIG_FILE_BYTES + 1),
      /^-: the file is larger than the limit of 256 KiB/,
    ],
    [
      "UTF-16 above the limit",
      Buffer.from(`\uFEFF${"#".repeat(MAX_CONFIG_FILE_BYTES)}`, "utf16le"),
      /^-: the file is larger/,
    ],
    [
      "a private key",
      `sshKeys:\n  - -----BEGIN OPENSSH ${["PRIVATE", "KEY"].join(" ")}-----\nb3BlbnNzaC1r`,
      /^2: this is a private key/,
    ],
    [
      "a PuTTY private key",
      "sshKeys:\n  - PuTTY-User-Key-File-3: ssh-rsa\nEncryption: none",
      /^2: this is a PuTTY private key/,
    ],
    [
      "half of a PuTTY public key",
      'sshKeys:\n  -\n---- BEGIN SSH2 PUBLIC KEY ----\nComment: "a"',
      /^3: this public key is in the format that PuTTY saves/,
    ],
    [
      "half of a wrapped public key",
      `sshKeys:\n  - ${RSA.slice(0, 200).replaceAll(/.{76}/g, "$&\n")}\nexpect: 3`,
      /^2: sshKeys entry 1 is incomplete/,
    ],
  ] as const) {
    it(`explains ${name}`, () => {
      expect(problemsOf(file)).to.match(problem).and.not.contain("\n");
    });
  }

  it("reads a file at the size limit", () => {
    expect(read("expect: 3\n".padEnd(MAX_CONFIG_FILE_BYTES, "#"))).to.deep.equal({ expect: 3 });
  });
});
