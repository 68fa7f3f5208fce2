import { hash } from "node:crypto";
import { chmodSync, lchownSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { expect } from "chai";
import { execa } from "execa";
import { readBundle } from "../src/commands/env/bundle.ts";
import { useDirectory } from "./env-fixtures.ts";
import { type } from "./support.ts";

describe("env build: with the real builder", function () {
  this.timeout(400_000);
  const file = useDirectory();

  beforeEach("make a channel with one package", async () => {
    for (const name of ["info", "linux-64", "noarch", "out"]) mkdirSync(file(name));
    const record = {
      name: "hello",
      version: "1.2",
      build: "0",
      build_number: 0,
      depends: [],
      subdir: "linux-64",
    };
    file("info/index.json", JSON.stringify(record));
    file("info/files", "greeting\n");
    file("greeting", "hello");
    const archive = "hello-1.2-0.tar.bz2";
    await execa("tar", ["-cjf", `linux-64/${archive}`, "info", "greeting"], { cwd: file("") });
    const bytes = readFileSync(file(`linux-64/${archive}`));
    const packages = { [archive]: { ...record, size: bytes.length, sha256: hash("sha256", bytes) } };
    file("linux-64/repodata.json", JSON.stringify({ packages }));
    file("noarch/repodata.json", JSON.stringify({ packages: {} }));
  });

  function build(spec: string, flags = "") {
    const path = file(
      "environment.yml",
      `channels:\n- file://${file("")}\n- nodefaults\ndependencies:\n- ${spec}\n`,
    );
    return type(`env build tiny -f ${path} --to ${file("out")} ${flags}`);
  }

  it("writes a bundle with the package, and the same image again from its lock", async () => {
    const { exitCode, stderr } = await build("hello 1.*");
    expect(exitCode, stderr).to.equal(0);
    const bundle = await readBundle(file("out/tiny.bundle"));
    const image = file("image", await buffer(bundle.openImage()));
    expect((await execa("unsquashfs", ["-cat", image, "greeting"])).stdout).to.equal("hello");
    file("linux-64/repodata.json", "{}");
    const again = await build("hello 1.*", `--lock ${file("lock.json", bundle.texts.lock)} -o json`);
    expect(JSON.parse(again.stdout)).to.include({ name: "tiny", digest: bundle.manifest.digest });
  });

  it("does not write through a link in place of its partial file", async () => {
    symlinkSync(file("private", "secret"), file("out/tiny.bundle.part"));
    const { exitCode, stderr } = await build("hello");
    expect(exitCode, stderr).to.equal(0);
    expect(readFileSync(file("private"), "utf8")).to.equal("secret");
    expect(readdirSync(file("out"))).to.deep.equal(["tiny.bundle"]);
  });

  it("follows no user's link to root's directory or lock", async () => {
    for (const [flag, target] of Object.entries({ to: file("out"), lock: file("private", "secret") })) {
      symlinkSync(target, file(`${flag}-link`));
      lchownSync(file(`${flag}-link`), 1500, 1500);
      expect((await build("hello", `--${flag} ${file(`${flag}-link`)}`)).stderr).to.include("a user's link");
    }
    expect(readdirSync(file("out"))).to.deep.equal([]);
  });

  it("needs no permission to list the destination", async () => {
    chmodSync(file("out"), 0o300);
    const path = file("environment.yml", `channels: [file://${file("")}, nodefaults]\ndependencies: [hello]`);
    const main = join(import.meta.dirname, "../src/main.ts");
    await execa("setpriv", [
      "--bounding-set=-dac_override,-dac_read_search",
      ...[process.execPath, "--conditions=@cluster-os/source", main],
      ...["env", "build", "tiny", "-f", path, "--to", file("out")],
    ]);
    expect(readdirSync(file("out"))).to.deep.equal(["tiny.bundle"]);
  });

  it("names the file that it cannot write", async () => {
    mkdirSync(file("out/tiny.bundle.part"));
    expect((await build("hello")).stderr)
      .to.include(file("out/tiny.bundle.part"))
      .and.not.include("/proc/");
  });

  it("reports the solver's error or a bad destination, and writes nothing", async () => {
    expect((await build("hello 2.*")).stderr).to.match(/the build of tiny failed:.*hello 2/s);
    expect((await build("hello", `--to ${file("none/x")}`)).stderr).to.include("cannot write");
    expect(readdirSync(file("out"))).to.deep.equal([]);
  });
});
