import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readPublicKeys } from "@cluster-os/config";
import { expect } from "chai";
import { ECDSA, ED25519, ENCODINGS, problemsOf, read, RSA } from "./support.ts";

const bare = (key: string): string => key.split(" ", 2).join(" ");
const wrap = (text: string, lineEnd = "\n"): string => text.replaceAll(/.{64}/g, `$&${lineEnd}`);
const putty = (key: string): string =>
  `---- BEGIN SSH2 PUBLIC KEY ----\nComment: "my \\\nkey"\n${wrap(key.split(" ")[1] ?? "")}\n---- END SSH2 PUBLIC KEY ----`;

function keysOf(input: string | Uint8Array): string[] {
  const { keys, problem } = readPublicKeys(input);
  return keys?.map(bare) ?? expect.fail(problem);
}

describe("public keys as users send them", () => {
  const all = [ED25519, RSA, ECDSA].map(bare);
  const forms: Record<string, (key: string) => string> = {
    "from PuTTY": putty,
    "from PuTTY, on one line": (key) => putty(key).replaceAll("\n", " "),
    "from PuTTY, quoted": (key) => putty(key).replaceAll(/^/gm, "> ").replaceAll("----", "—"),
    "wrapped and quoted": (key) => `Ada wrote:\n> > ${wrap(key, "\n> > ")} ada@pc\n\nThanks,\nAda`,
    "wrapped at spaces": (key) => `${key} ada@pc`.replaceAll(" ", " \n"),
    "in quoted-printable": (key) => wrap(key, "\n").replaceAll("=", "=3D").replaceAll("\n", "=\n"),
    "in a sentence": (key) => `Hi, here is my key: “${key.replace(" ", "\u00A0")}”`,
  };
  for (const [name, write] of Object.entries(forms))
    it(`reads keys ${name}`, () => expect(keysOf(all.map(write).join("\n"))).to.deep.equal(all));

  it("reads every encoding, and two encodings in one file", () => {
    for (const encode of Object.values(ENCODINGS))
      expect(readPublicKeys(encode(`# ${RSA}\r\n${ED25519}\r\n`))).to.deep.equal({ keys: [ED25519] });
    const mixed = Buffer.concat([Buffer.from(`${ED25519}\n`), Buffer.from(`${RSA}\r\n`, "utf16le")]);
    expect(keysOf(mixed)).to.deep.equal(all.slice(0, 2));
  });

  it("reads what ssh-keygen exports", function () {
    this.timeout(60_000);
    const directory = mkdtempSync(join(tmpdir(), "keys-"));
    const file = join(directory, "key.pub");
    try {
      for (const key of [RSA, ECDSA]) {
        writeFileSync(file, key);
        for (const format of key === RSA ? ["RFC4716", "PKCS8", "PEM"] : ["PKCS8"])
          expect(keysOf(execFileSync("ssh-keygen", ["-e", "-m", format, "-f", file]))).to.deep.equal([
            bare(key),
          ]);
      }
    } finally {
      rmSync(directory, { recursive: true });
    }
  });

  for (const [text, problem] of [
    [`${ED25519}\n> -----BEGIN OPENSSH PRIVATE\n> KEY-----\n> secret`, "is a private key"],
    ["PuTTY-User-Key-File-3: ssh-rsa\nPrivate-Lines: 1\nsecret", "(.ppk)"],
    [`from="secret"\n${ED25519}`, "keys with options"],
    [`secret.example ${ED25519}`, "line 1 does not start with a key type"],
    [`${wrap(bare(ED25519))}\n${RSA.slice(0, 99)}`, "line 3 is incomplete"],
    [`${bare(ED25519).slice(0, -6)} secret`, "space inside the key"],
    [putty(RSA.slice(0, 99)), "is incomplete"],
    ["SHA256:secret", "is a fingerprint"],
  ] as const) {
    it(`rejects without quoting: ${problem}`, () => {
      expect(readPublicKeys(Buffer.from(text, "utf16le")).problem)
        .to.include(problem)
        .and.not.match(/secret|AAAA/);
    });
  }

  it("reads them in the config file, and keeps its line numbers", () => {
    const file = `sshKeys:\n  - ${wrap(bare(RSA))}\nusers:\n  - name: ada\n    sshKeys:\n      - ${putty(ECDSA)}\n`;
    expect(read(file)).to.deep.equal({
      sshKeys: [bare(RSA)],
      users: [{ name: "ada", sshKeys: [`${bare(ECDSA)} my key`] }],
    });
    expect(problemsOf(`${file}expect: x`)).to.include(`${file.split("\n").length}: expect is`);
  });
});
