import { checkConfigFile } from "@cluster-os/config";
import { expect } from "chai";
import { ECDSA, ED25519, problemsOf, read } from "./support.ts";

describe("users in the config file", () => {
  const file = `users:\n  - name: ada\n    admin: yes\n    password: 12345678\n    sshKeys:\n      - ${ED25519}\nsshKeys:\n  - ${ECDSA}\n`;
  const expected = {
    users: [{ name: "ada", admin: true, password: "12345678", sshKeys: [ED25519] }],
    sshKeys: [ECDSA],
  };

  it("keeps a user's keys apart from root's, also when the layout needs repair", () => {
    expect(read(file)).to.deep.equal(expected);
    expect(read(file.replaceAll("    ", "\t"))).to.deep.equal(expected);
    expect(read(file.replace("    sshKeys", " sshKeys"))).to.deep.equal(expected);
  });

  it("hides passwords and hashes in the report", () => {
    const text = `users:\n  - name: ada\n    password: 'top secret'\n  - name: bob\n    passwordHash: '$2b$12$${"a".repeat(53)}'\n`;
    expect(checkConfigFile(Buffer.from(text)).config).to.deep.equal({
      users: [
        { name: "ada", password: "(hidden)" },
        { name: "bob", passwordHash: "(hidden)" },
      ],
    });
  });

  for (const [lines, problem] of Object.entries({
    "name: mysql": /^2: name of users entry 1 .*reserved/,
    "name: ''": /^2: name of users entry 1 .*lowercase letter/,
    "name: Ada": /^2: name of users entry 1 .*lowercase letter/,
    "admin: true": /name of users entry 1 is missing/,
    "name: ada\n  - name: ada": /^3: name of users entry 2 is the same as in entry 1/,
    "name: ada\n    password: secret": /^3: password of users entry 1 is too short/,
    "name: ada\n    passwordHash: secret": /^3: passwordHash of users entry 1 has an invalid value/,
    "name: ada\n    sshKeys: [secret]": /^3: .*does not start with a key type/,
  })) {
    it(`rejects ${JSON.stringify(lines)}`, () => {
      expect(problemsOf(`users:\n  - ${lines}\n`))
        .to.match(problem)
        .and.not.include("secret");
    });
  }
});
