import { checkConfigFile, clusterUserObject, USER_SOURCES, userNameOf, usersFeature } from "@cluster-os/api";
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

  it("counts a seeded user as use of the cluster only after an edit", () => {
    const seeded = clusterUserObject("ada", {}, USER_SOURCES.configFile);
    expect(usersFeature.useOf(seeded)).to.equal(undefined);
    expect(usersFeature.useOf({ ...seeded, metadata: { ...seeded.metadata, generation: 2 } })).to.equal(
      "the user ada",
    );
    expect(usersFeature.useOf(clusterUserObject("ada", {}))).to.equal("the user ada");
  });

  it("gives each login name its own valid object name", () => {
    const names = ["a-b", "a_b", "a__b", "a-", "a_", "a"];
    const users = names.map((name) => clusterUserObject(name, {}));
    expect(users.map(userNameOf)).to.deep.equal(names);
    expect(new Set(users.map(({ metadata }) => metadata.name)).size).to.equal(names.length);
    for (const { metadata } of users)
      expect(metadata.name).to.match(/^[a-z]([a-z0-9-]*[a-z0-9])?(\.[0-9a-f]+)?$/);
  });
});
