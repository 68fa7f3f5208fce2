import { SlurmClusterSpecSchema } from "@cluster-os/api";
import { Timeouts, toBase64, utf8 } from "@cluster-os/std";
import { expect } from "chai";
import { desiredDatabase, managedEnvironment } from "../../src/roles/slurm/database.ts";

const SPEC = SlurmClusterSpecSchema.parse({ database: { host: "db.example.org" } });
const secret = (username: string, password: string) => ({
  data: { username: toBase64(utf8(username)), password: toBase64(utf8(password)) },
});

describe("slurm: the desired state of the database", () => {
  it("passes timeoutScale to the scripts of the managed database", () => {
    expect(managedEnvironment("cluster", new Timeouts(10)).split("\n")).to.include("TIMEOUT_SCALE=10");
  });

  it("is absent without a database in the spec, whatever the Secret contains", () => {
    expect(desiredDatabase(SlurmClusterSpecSchema.parse({}), secret("slurm", "1"))).to.equal(undefined);
  });

  it("has the login in the configuration", () => {
    const desired = desiredDatabase(SPEC, secret("slurm", "p%w=1;"));
    expect(desired)
      .to.have.property("conf")
      .that.includes("StorageHost=db.example.org\nStoragePort=3306\n")
      .and.includes("StorageUser=slurm\nStoragePass=p%w=1;\n");
  });

  it("strips the final newline from a password", () => {
    const desired = desiredDatabase(SPEC, secret("slurm", "from-a-file\n"));
    expect(desired).to.have.property("conf").that.includes("StoragePass=from-a-file\n");
  });

  for (const [what, login] of [
    ["there is no Secret", undefined],
    ["it has no password", { data: { username: "YQ==" } }],
    ["its password is empty", secret("slurm", "")],
  ] as const)
    it(`explains where to put the login if ${what}`, () => {
      expect(desiredDatabase(SPEC, login))
        .to.have.property("trouble")
        .that.includes("slurm-default-database");
    });

  for (const password of ["two words", "a#b", 'a"b', "a\\b", "a\nStorageHost=b", "\u00e4"])
    it(`rejects ${JSON.stringify(password)} as a password, and does not show it`, () => {
      expect(desiredDatabase(SPEC, secret("slurm", password)))
        .to.have.property("trouble")
        .that.includes("the database password")
        .and.does.not.include(password);
    });
});
