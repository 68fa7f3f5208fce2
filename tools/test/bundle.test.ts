import { globSync, mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { bundle, HOST_PROGRAMS } from "../deb/bundle.ts";

describe("the bundle of the host programs", () => {
  it("has libsodium only in bootstrap, so that no other program loads it", async () => {
    using out = mkdtempDisposableSync(join(tmpdir(), "bundle-"));
    await bundle(join(import.meta.dirname, "../../apps"), HOST_PROGRAMS, out.path);
    const users = globSync("**/*.js", { cwd: out.path }).filter((file) =>
      readFileSync(join(out.path, file), "utf8").includes("node_modules/libsodium"),
    );
    expect(users).to.deep.equal(["bootstrap.js"]);
  });
});
