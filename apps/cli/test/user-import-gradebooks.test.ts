import { clusterUserObject } from "@cluster-os/api";
import { expect } from "chai";
import { readPeople } from "../src/commands/user/import/people.ts";
import { planImport } from "../src/commands/user/import/plan.ts";
import { renderPlan } from "../src/commands/user/import/view.ts";

const read = (...lines: readonly string[]) => readPeople(Buffer.from(lines.join("\n")));

/** The same two students, and the numbers of the rows that are not people. */
const EXPORTS: Readonly<Record<string, readonly [readonly string[], readonly number[]]>> = {
  Canvas: [
    [
      "Student,ID,SIS User ID,SIS Login ID,Section,Quiz (11),Group (12),Current Score",
      ",,,,,Manual Posting,,",
      "    Points Possible,,,,,10.00,5.00,(read only)",
      '"Sum, Ada",101,7001,ada,Physics,9.00,4.50,90.00',
      '"Šimek, Zoë",102,7002,20231234@example.org,Physics,,,',
      `"Student, Test",103,,${"3f".repeat(20)},Physics,,,`,
      "Test Student,104,,,Physics,,,",
    ],
    [2, 3, 6, 7],
  ],
  "Canvas, with separate names": [
    [
      "LastName,FirstName,ID,SIS User ID,SIS Login ID,Section,Quiz (11)",
      "    Points Possible,,,,,,10",
      "Sum,Ada,101,7001,ada,Physics,9",
      "Šimek,Zoë,102,7002,20231234,Physics,",
      "Student,Test,103,,,Physics,",
    ],
    [2, 5],
  ],
  Moodle: [
    [
      '"First name","Last name","ID number",Institution,Department,"Email address","Quiz: One (Real)"',
      "Ada,Sum,7001,,,ada@example.org,9.00",
      "Zoë,Šimek,7002,,,20231234@example.org,-",
      "Overall average,,,,,,9.00",
    ],
    [4],
  ],
  Blackboard: [
    [
      '"Last Name","First Name","Username","Student ID","Availability","Total [Total Pts: 10 Score] |51"',
      '"Sum","Ada","ada","7001","Yes","9.00"',
      '"Šimek","Zoë","20231234","7002","Yes",""',
      '"Curie_PreviewUser","Marie","mcurie_previewuser","","Yes",""',
    ],
    [4],
  ],
  Brightspace: [
    [
      "OrgDefinedId,Username,Last Name,First Name,Email,Quiz Points Grade <Numeric MaxPoints:10>,End-of-Line Indicator",
      "#7001,#ada,Sum,Ada,ada@example.org,9,#",
      "#7002,#20231234,Šimek,Zoë,zoe@example.org,,#",
      "#Demo.Student,#Demo.Student,Student,Demo,,,#",
    ],
    [4],
  ],
  "Google Classroom": [
    [
      "Last Name,First Name,Email Address,Overall Grade,Quiz",
      'Date,,,,"Sep 5, 2026"',
      "Points,,,,10",
      "Class average,,,90%,9",
      "Sum,Ada,ada@example.org,90%,9",
      "Šimek,Zoë,20231234@example.org,,",
    ],
    [2, 3, 4],
  ],
};

describe("user import: gradebooks", () => {
  for (const [system, [lines, skipped]] of Object.entries(EXPORTS)) {
    it(`reads the export of ${system}`, () => {
      const { people, notes, problems } = read(...lines);
      expect(problems).to.deep.equal([]);
      expect(people.map(({ name, fullName, groups }) => [name, fullName, ...groups])).to.deep.equal([
        ["ada", "Ada Sum"],
        ["u20231234", "Zoë Šimek"],
      ]);
      expect(
        notes
          .join()
          .match(/(?<=Skipped row )\d+/g)
          ?.map(Number),
      ).to.deep.equal(skipped);
      expect(notes.join()).to.include('Changed into valid user names: "20231234" is u20231234');
    });
  }

  it("skips a total, but no person", () => {
    const names = (...lines: string[]): string[] => read(...lines).people.map(({ name }) => name);
    expect(names("login,name", "test,Test Student", "Total,1")).to.deep.equal(["test"]);
    expect(read("login,nom", ",Dupont").problems.join()).to.include("row 2: there is neither");
    expect(names("login,quiz,name", ",10,Points Possible", "2023,9,Sum")).to.deep.equal(["u2023"]);
    expect(read("Surname,First name,Email", "Date,Ken,").problems.join()).to.include(
      "row 2: there is neither",
    );
  });

  it("makes a name of an address, but not of a rounded number or a system account", () => {
    const { people } = read(
      "email",
      "O'Brien@example.org",
      "müller@example.org",
      `${"a".repeat(30)}.b@example.org`,
    );
    expect(people.map(({ name }) => name)).to.deep.equal(["obrien", "muller", "a".repeat(30)]);
    expect(read("login", "2.02E+07", "20231234.0", "root@example.org").problems).to.have.length(3);
  });
});

describe("user import: addresses", () => {
  const none = new Set<string>();
  const users = [clusterUserObject("ada", { email: "ada@example.org" }), clusterUserObject("bob", {})];
  const state = { users, groups: none, usedNames: none, withPassword: none, withLink: none };
  const plan = (...rows: string[]) => planImport(read("login,email", ...rows).people, [], state);

  it("are kept whole and in lower case, from either column", () => {
    const { people } = read("login,email", ",Zoë <Zoe+x@Example.org>", "eve@example.org,", "max,unknown");
    expect(people.map(({ email }) => email)).to.deep.equal([
      "zoe+x@example.org",
      "eve@example.org",
      undefined,
    ]);
  });

  it("belong to one person", () => {
    expect(read("login,email", "a,x@example.org", "b,X@example.org").problems.join()).to.include(
      "also in row 2",
    );
    expect(plan("eve,ada@example.org", "ada,ada@other.example").problems.join()).to.match(
      /row 2: the user ada has the address.*row 3: the user ada exists with another address/,
    );
    expect(plan("ada,ada@example.org").problems).to.deep.equal([]);
  });

  it("are not given to an existing user, whose account they would open", () => {
    expect(renderPlan(plan("bob,bob@example.org"), true)).to.include("only with `user email`: bob");
  });
});
