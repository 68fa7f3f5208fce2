import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { REPOSITORY } from "../deb/args.ts";
import { dependenciesOf, NEW_DEPENDENCIES } from "./dependencies.ts";
import { LAST_RELEASE } from "./released-packages.ts";

const namesIn = (controls: string): Set<string> =>
  new Set(dependenciesOf(controls).map((entry) => entry.replace(/ .*/, "")));

describe("the new dependencies that a bundle carries", () => {
  it("are all that the last release's packages do not depend on", async function () {
    const search = ["grep", "-h", "^Depends:", LAST_RELEASE.commit, "--", "infra/deb/*/control"];
    const { stdout, failed } = await execa("git", search, { cwd: REPOSITORY, reject: false });
    if (failed) {
      console.log("      skipped: needs the last release's commit");
      this.skip();
    }
    const controls = globSync(join(REPOSITORY, "infra/deb/*/control")).map((file) =>
      readFileSync(file, "utf8"),
    );
    const added = [...namesIn(controls.join(""))].filter((name) => !namesIn(stdout).has(name));
    expect(added, "NEW_DEPENDENCIES in tools/release/dependencies.ts").to.have.members(NEW_DEPENDENCIES);
  });
});
