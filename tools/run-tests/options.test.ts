import { expect } from "chai";
import { parseOptions } from "./options.ts";
import { UsageError } from "./plan.ts";

describe("the options of a test run", () => {
  it("treat make's empty variables as absent", () => {
    expect(parseOptions(["--minutes=", "--driver=", "--lab=", "--grep="], {})).to.deep.equal(
      parseOptions([], {}),
    );
  });

  it("record only whole scenarios on new labs, and nothing in CI", () => {
    expect(parseOptions(["--driver=uml"], { CLUSTER_OS_KEEP_LAB: "1" }).records).to.equal(true);
    for (const option of ["--grep=quota", "--lab=lab"])
      expect(parseOptions([option], {}).records, option).to.equal(false);
    for (const env of [
      { CI: "true" },
      { KUBERNETES: "k3s" },
      { CLUSTER_OS_VM_PART: "machines" },
      { CLUSTER_OS_USE_LAB: "1" },
    ])
      expect(parseOptions([], env).records, JSON.stringify(env)).to.equal(false);
  });

  for (const minutes of ["2h", "0", "-5"])
    it(`reject MINUTES=${minutes}`, () => {
      expect(() => parseOptions([`--minutes=${minutes}`], {})).to.throw(UsageError, "such as 150");
    });
});
