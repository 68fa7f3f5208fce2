import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { REPOSITORY } from "../deb/args.ts";
import { restrictTo } from "../deb/dpkg.ts";

describe("a dependency for one architecture", () => {
  const control = readFileSync(join(REPOSITORY, "infra/deb/cluster-os-storage/control"), "utf8");

  it("is in the package for that architecture, and in no other", () => {
    expect(restrictTo("amd64", control)).to.include("(>= 18.2), ceph-fuse, ceph-mds,");
    expect(restrictTo("arm64", control)).to.include("(>= 18.2), ceph-mds,");
  });
});
