import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect } from "chai";
import { execa } from "execa";
import { UNIT_DIRECTORY } from "../deb/units.ts";
import { stageBuilder } from "./package.ts";

describe("the packaged environment builder", function () {
  this.timeout(300_000);
  let root: string;
  before(async () => {
    root = await mkdtemp(join(tmpdir(), "cluster-os-builder-"));
    await stageBuilder(root);
  });
  after(() => rm(root, { recursive: true, force: true }));

  it("is where its unit calls it, and solves with the system's Python", async () => {
    const unit = await readFile(join(UNIT_DIRECTORY, "cluster-os-environment-builder.service"), "utf8");
    const program = join(root, /^ExecStart=(\S+)/m.exec(unit)?.[1] ?? "");
    const sha256 = "a".repeat(64);
    const record = { name: "tool", version: "1", build: "0", build_number: 0, size: 1, sha256 };
    await mkdir(join(root, "noarch"));
    await writeFile(
      join(root, "noarch/repodata.json"),
      JSON.stringify({ packages: { "tool-1-0.tar.bz2": record } }),
    );
    await writeFile(
      join(root, "request.json"),
      JSON.stringify({ channels: [pathToFileURL(root)], dependencies: ["tool"] }),
    );

    await execa(program, ["lock", "--request=request.json", "--work=work", "--out=out"], { cwd: root });
    expect(await readFile(join(root, "out/lock.txt"), "utf8")).to.include(`/tool-1-0.tar.bz2#${sha256}`);
  });
});
