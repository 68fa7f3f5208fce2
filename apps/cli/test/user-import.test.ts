import { clusterUserObject } from "@cluster-os/api";
import { expect } from "chai";
import { readPeople } from "../src/commands/user/import/people.ts";
import { planImport, type ClusterState } from "../src/commands/user/import/plan.ts";

const KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPQJfVL0mGg8DWRZrCCqR92/DtQDn7JhalnBE03wPhvk";
const CLASS = `User name,Full name,Group,SSH key\nada.lovelace,Ada Lovelace,team-a,${KEY}\nzoe,Zoë Šimek,,\n`;
const read = (file: string | Buffer) => readPeople(typeof file === "string" ? Buffer.from(file) : file);

describe("user import: the file", () => {
  for (const [name, file] of Object.entries({
    "a byte order mark and CRLF": `\uFEFF${CLASS.replaceAll("\n", "\r\n")}`,
    "semicolons and CR": `sep=;\r${CLASS.replaceAll(",", ";").replaceAll("\n", "\r")}`,
    "tabs in UTF-16": Buffer.from(`\uFEFF${CLASS.replaceAll(",", "\t")}`, "utf16le"),
    "Windows-1252": Buffer.from(CLASS.replace("Š", "\x8a"), "latin1"),
    "a title and empty rows": `"Physics" 101; autumn\nLogin,,,\n\n${CLASS.replaceAll("\n", "\n,,,\n\n")}`,
    "a wrapped key and a reversed name": CLASS.replace(KEY, `"${KEY.replace("VL0", "\nVL0")}"`).replace(
      "Ada Lovelace",
      ' "Lovelace, Ada"',
    ),
    "thousands of empty rows at the end": CLASS + ",,,\n\n".repeat(10_000),
    "user names under Name": CLASS.replace("User name", "Name").replace("Ada Lovelace", '"Ada Lovelace" '),
    "addresses instead of user names": `ID,Surname,Name,E-mail address,Groups,Public key\n1,Lovelace,Ada,Ada.Lovelace@example.org,Team A,${KEY}\n2,Šimek,Zoë,Zoë <zoe+x@example.org>`,
  })) {
    it(`reads ${name}`, () => {
      const { people, problems } = read(file);
      expect(problems).to.deep.equal([]);
      expect(people.map(({ row: _row, email: _email, ...person }) => person)).to.deep.equal([
        { name: "ada.lovelace", fullName: "Ada Lovelace", groups: ["team-a"], sshKeys: [KEY] },
        { name: "zoe", fullName: "Zoë Šimek", groups: [], sshKeys: [] },
      ]);
    });
  }

  for (const [file, problem] of [
    [`Title\n\n${CLASS}\nroot`, 'row 7: "root" cannot be used'],
    ["email\nada@a.example\nAda@b.example", "row 3: ada is also in row 2"],
    [`${CLASS},Bob`, "row 4: there is neither"],
    [`${CLASS}bob,"Bob\neve,Eve`, "row 4: a double quote"],
    ['login,note\nbob,"late\neve,"ok"\n', "row 2: a double quote"],
    ["login,name\nada,Lovelace, Ada", "row 2: there are more cells"],
    [`${CLASS}bob,,sudo`, 'row 4: "sudo" cannot be a group'],
    [`${CLASS}bob,,,"PuTTY-User-Key-File-3: x\nhidden"`, "row 4: cannot use the SSH key"],
    [Buffer.from("login,name\njose,Jos\x8e", "latin1"), "unknown encoding"],
    ["login,username\na,b", "columns 1 and 2"],
    ["ada,Ada Lovelace", "no header row"],
    [`login${"\n".repeat(5000)}a`, "more than 5000 lines"],
    ["PK\x03\x04", "workbook"],
    [`login${"\na".repeat(501)}`, "more than 500 people"],
    [CLASS.padEnd(256 * 1024), "larger than 256 KiB"],
  ] as const) {
    it(`reports: ${problem}`, () => {
      expect(read(file).problems.join()).to.include(problem).and.not.include("hidden");
    });
  }
});

describe("user import: the plan", () => {
  const state: ClusterState = {
    users: [
      ...["set", "sent", "expired"].map((name) => clusterUserObject(name, {}, "import")),
      clusterUserObject("boss", { admin: true }, "import"),
      clusterUserObject("off", { disabled: true }, "import"),
      clusterUserObject("zoe", { fullName: "Zoë Šimek" }),
    ],
    groups: new Set(["lab"]),
    usedNames: new Set(["gone", "@old"]),
    withPassword: new Set(["set"]),
    withLink: new Set(["sent"]),
  };
  const plan = (rows: string) => planImport(read(`login,name,group\n${rows}`).people, [], state);

  it("issues no link that could take over an account", () => {
    const { steps } = plan("set\nsent\nexpired\nboss\noff\nzoe\nada");
    expect(steps.filter(({ link }) => link === "new").map(({ person }) => person.name)).to.deep.equal([
      "expired",
      "ada",
    ]);
  });

  it("lists the names that get old files back", () => {
    expect(plan("gone,,lab\nada,,old").restored).to.deep.equal(["gone", "old"]);
  });

  it("rejects a name that belongs to another person or to a group", () => {
    expect(plan("zoe,Simek Zoe A.").problems).to.deep.equal([]);
    expect(plan("zoe,Zoe Smith\nlab\nada,,gone").problems.join()).to.match(
      /row 2: the user zoe.*row 3: a group.*row 4: a user/,
    );
  });
});
