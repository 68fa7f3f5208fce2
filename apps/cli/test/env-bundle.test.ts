import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync } from "node:fs";
import { describeError } from "@cluster-os/std";
import { expect } from "chai";
import { readBundle } from "../src/commands/env/bundle.ts";
import { ImageStore } from "../src/commands/env/store.ts";
import { localHost } from "../src/drivers/local-host.ts";
import { captureIn, ID, makeBundle, useDirectory } from "./env-fixtures.ts";
import { FakeLab, FakeMachine, type } from "./support.ts";

const failure = (call: Promise<unknown>) => call.then(() => "no error", describeError);
const STORE = "system/environments";

describe("env: bundles", function () {
  this.timeout(120_000);
  const file = useDirectory();
  const store = (capture = captureIn(file(""))) => new ImageStore({ ...localHost, capture }, "cluster-os");
  const bundle = async (image: string) => readBundle(await makeBundle(file, image));

  it("rejects a bundle with any byte changed or missing", async () => {
    const bytes = readFileSync(await makeBundle(file, "image"));
    for (let at = 0; at < bytes.length; at += 1)
      for (const damaged of [bytes.map((byte, i) => (i === at ? byte ^ 1 : byte)), bytes.subarray(0, at)])
        expect(await failure(readBundle(file("bad", damaged))), `byte ${at}`).to.match(
          /is damaged|is not a file that|format version/,
        );
  });

  it("explains a bad bundle without contacting the cluster", async () => {
    const server = new FakeMachine(1);
    const run = async (path: string) =>
      (await type(`env import ${path}`, { lab: new FakeLab(server) })).stderr;
    expect(await run(file("new", "cluster-os-environment 2 x\n"))).to.include("format version 2");
    expect(await run(file("environment.yml", "name: a\n"))).to.include("env create");
    expect(await run(await makeBundle(file, "image", { id: "../x" }))).to.include("manifest is not valid");
    expect(await run(await makeBundle(file, "image", { sizeBytes: 2 ** 40 }))).to.include("limit of 20 GiB");
    expect(server.ran).to.deep.equal([]);
  });

  it("keeps a stored image of the same lock, unless it is corrupt", async () => {
    const image = `${STORE}/${ID}/image.sqfs`;
    const first = await store().add(await bundle("first"));
    expect(await store().add(await bundle("second"))).to.deep.equal(first);
    expect(readFileSync(file(image), "utf8")).to.equal("first");
    file(image, "corrupt");
    expect(await store().add(await bundle("second"))).not.to.deep.equal(first);
    expect(readFileSync(file(image), "utf8")).to.equal("second");
    expect(readdirSync(file(STORE))).to.deep.equal([ID]);
    expect(statSync(file(`${STORE}/${ID}`)).mode & 0o777).to.equal(0o755);
  });

  it("leaves nothing behind if the disk is full, or the file changes during the copy", async () => {
    const large = await bundle("x".repeat(20_000_000));
    const onFullDisk = store((argv, options) =>
      captureIn(file(""))(argv.includes("dd") ? [...argv, "of=/dev/full"] : argv, options),
    );
    expect(await failure(onFullDisk.add(large))).to.match(/cannot use the shared file system: dd: .*full/);
    file("science.bundle", "");
    expect(await failure(store().add(large))).to.include("wrong checksum");
    expect(readdirSync(file(STORE))).to.deep.equal([]);
  });

  it("follows no link in the shared file system", async () => {
    mkdirSync(file("private"));
    symlinkSync(file("private"), file("system"));
    expect(await failure(store().add(await bundle("image")))).to.include("cannot use the shared file system");
    expect(readdirSync(file("private"))).to.deep.equal([]);
  });

  it("does not write below the mount point while it is not mounted", async () => {
    expect(await failure(store(captureIn(file(""), "tmpfs")).add(await bundle("image")))).to.include(
      "not available",
    );
    expect(existsSync(file("system"))).to.equal(false);
  });
});
