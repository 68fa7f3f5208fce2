import { expect } from "chai";
import Mocha from "mocha";
import { hasFailure } from "../support/has-failure.ts";

const pass = () => undefined;
const fail = () => expect.fail("on purpose");

/** Runs a scenario with one inner suite, and returns what its `after` hook finds. */
async function foundAtTeardown(fill: (part: Mocha.Suite) => unknown, grep = /./) {
  const root = new Mocha.Suite("", new Mocha.Context());
  const scenario = Mocha.Suite.create(root, "scenario");
  const part = Mocha.Suite.create(scenario, "part");
  part.addTest(new Mocha.Test("first", pass));
  fill(part);
  let found: boolean | undefined;
  scenario.afterAll(() => void (found = hasFailure(scenario)));
  const runner = new Mocha.Runner(root).grep(grep, false);
  await new Promise((resolve) => runner.run(resolve));
  runner.dispose();
  return found;
}

describe("whether a scenario's journals are saved", () => {
  it("they are after a failed test", async () => {
    expect(await foundAtTeardown((part) => part.addTest(new Mocha.Test("second", fail)))).to.equal(true);
  });

  for (const hook of ["beforeAll", "beforeEach", "afterEach", "afterAll"] as const)
    it(`they are after a failed ${hook} hook`, async () => {
      expect(await foundAtTeardown((part) => part[hook](fail))).to.equal(true);
    });

  it("they are not after a skipped test", async () => {
    expect(await foundAtTeardown((part) => part.addTest(new Mocha.Test("second")))).to.equal(false);
  });

  it("they are not after a test that --grep left out", async () => {
    const addFailing = (part: Mocha.Suite) => part.addTest(new Mocha.Test("second", fail));
    expect(await foundAtTeardown(addFailing, /first/)).to.equal(false);
  });
});
