import { generateKeyPairSync } from "node:crypto";
import { lchownSync, mkdirSync, rmSync, symlinkSync, truncateSync, utimesSync } from "node:fs";
import { dirname } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { findLocalPackage } from "../src/commands/env/local-package.ts";
import { useDirectory } from "./env-fixtures.ts";
import { type } from "./support.ts";

describe("env: local files", function () {
  this.timeout(60_000);
  const file = useDirectory();
  const find = async (path: string) =>
    (await findLocalPackage(path, file(""), [])) ?? expect.fail("no package");

  function write(...names: string[]): void {
    for (const name of names) {
      mkdirSync(dirname(file(name)), { recursive: true });
      file(name, "text");
    }
  }

  it("packs a project without its history, secrets, ignored files and surroundings", async () => {
    const sent = ["--help", "pkg/keep.csv", "pkg/secrets.py", "setup.py"];
    const others = [".env", "credentials.json", "data.csv", "pkg/.git", "venv/pyvenv.cfg"];
    write(".git/config", "outside", ...[...sent, ...others].map((name) => `tool/${name}`));
    file(".gitignore", "*.csv\r\n");
    file("tool/pkg/.gitignore", "!keep.csv");
    const { privateKey } = generateKeyPairSync("ed25519");
    file("tool/deploy", privateKey.export({ type: "pkcs8", format: "pem" }).toString());
    for (const [name, target] of Object.entries({ a: "../outside", b: ".env", c: "..", link: "setup.py" }))
      symlinkSync(target, file(`tool/${name}`));
    const { open, leftOut } = await find("tool");
    const { stdout } = await execa("tar", ["-tz"], { input: open() });
    expect(stdout.split("\n")).to.deep.equal([...sent, "link"].map((name) => `source/${name}`));
    expect(leftOut).to.include.members([".env", "data.csv", "deploy", "venv", "a"]);
  });

  it("gives a directory another checksum only when its content changes", async () => {
    write("setup.py");
    const { sha256 } = await find(".");
    utimesSync(file("setup.py"), 1, 1);
    expect(await find(".")).to.include({ sha256 });
    file("setup.py", "other");
    expect(await find(".")).not.to.include({ sha256 });
  });

  for (const [replaced, target] of Object.entries({
    "tool/pkg/a.py": "private/a.py",
    "tool/pkg": "private",
  })) {
    it(`does not send what a link leads to that replaces ${replaced} after the check`, async () => {
      write("tool/setup.py", "tool/pkg/a.py", "private/a.py");
      file("private/a.py", "root");
      const { open } = await find("tool");
      rmSync(file(replaced), { recursive: true });
      symlinkSync(file(target), file(replaced));
      expect((await execa("tar", ["-xzO"], { input: open() })).stdout).to.equal("texttext");
    });
  }

  for (const [line, name] of Object.entries({
    "./a.whl": "a.whl",
    "./tool": "tool",
    "-r more.txt": "more.txt",
  })) {
    it(`follows a user's link in ${line} only to that user's files`, async () => {
      write("private/a.whl", "private/tool/setup.py", "private/more.txt");
      symlinkSync(`private/${name}`, file(name));
      lchownSync(file(name), 2001, 2001);
      const create = async () => (await type(`env create a -f ${file("a.txt", line)}`)).stderr;
      expect(await create()).to.include("which that user does not own");
      lchownSync(file(`private/${name}`), 2001, 2001);
      expect(await create()).to.include("Including");
    });
  }

  for (const [line, message] of Object.entries({
    "./home": "no wheel, source archive, or directory with a pyproject.toml",
    "./link.whl": "no wheel",
    "-r link.txt": "not named like a requirements file",
    "-r absent.txt": 'line 1: "absent.txt" was not found',
    "./large.whl": "the limit is 256 MiB",
  })) {
    it(`rejects ${line}`, async () => {
      write("home/key");
      for (const name of ["link.whl", "link.txt"]) symlinkSync("home/key", file(name));
      truncateSync(file("large.whl", ""), 257 * 2 ** 20);
      expect((await type(`env create a -f ${file("a.txt", line)}`)).stderr).to.include(message);
    });
  }
});
