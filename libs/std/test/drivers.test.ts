import { mkdtemp, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { readFileIfExists, waitFor, writeFileAtomic, writeFileIfChanged } from "../src/drivers/index.ts";

describe("files", () => {
  let directory = "";
  beforeEach(async () => void (directory = await mkdtemp(join(tmpdir(), "cluster-os-std-"))));
  afterEach(() => rm(directory, { recursive: true }));

  it("supports two concurrent writers of one file", async () => {
    const path = join(directory, "hosts");
    for (let round = 0; round < 5; round += 1) {
      await Promise.all([
        writeFileAtomic(path, "one", { mode: 0o644 }),
        writeFileAtomic(path, "two", { mode: 0o644, writer: "other" }),
      ]);
      expect(String(await readFileIfExists(path))).to.be.oneOf(["one", "two"]);
    }
  });

  it("replaces a file with the requested mode and leaves no temporary file", async () => {
    const path = join(directory, "deep", "file");
    await writeFileAtomic(path, "one", { mode: 0o600 });
    await writeFileAtomic(path, "two", { mode: 0o640 });
    expect(await readFile(path, "utf8")).to.equal("two");
    expect((await stat(path)).mode & 0o777).to.equal(0o640);
    expect(await readdir(join(directory, "deep"))).to.deep.equal(["file"]);
  });

  it("writes in place if the file is a mount point, like /etc/hosts in a container", async function () {
    const path = join(directory, "hosts");
    await writeFile(path, "a line that is longer than what comes");
    const { ino } = await stat(path);
    // The mount is in a private namespace, which disappears with the process.
    const script = 'mount --bind "$1" "$1" && exec "$2" --conditions=@cluster-os/source "$3" "$1"';
    const program = join(import.meta.dirname, "write-one.ts");
    const args = ["--mount", "sh", "-c", script, "sh", path, process.execPath, program];
    const { failed, stderr } = await execa("unshare", args, { reject: false });
    if (failed && /Operation not permitted/.test(stderr)) return this.skip();
    expect(stderr).to.equal("");
    expect(await readFile(path, "utf8")).to.equal("new\n");
    expect((await stat(path)).ino).to.equal(ino);
    expect(await readdir(directory)).to.deep.equal(["hosts"]);
  });

  it("writes only if the content changed", async () => {
    const path = join(directory, "file");
    expect(await writeFileIfChanged(path, "x", { mode: 0o600 })).to.equal(true);
    expect(await writeFileIfChanged(path, "x", { mode: 0o600 })).to.equal(false);
    expect(await readFileIfExists(join(directory, "none"))).to.equal(undefined);
  });
});

describe("waitFor", () => {
  it("returns the value once it is available", async () => {
    let calls = 0;
    expect(
      await waitFor(() => (calls += 1) === 3 && "here", { what: "it", timeoutMs: 1000, everyMs: 1 }),
    ).to.equal("here");
  });

  it("names the condition on timeout, with the last error as the cause", async () => {
    const failure = await waitFor(() => Promise.reject(new Error("rejected")), {
      what: "the API",
      timeoutMs: 5,
      everyMs: 1,
    })
      .then(() => undefined)
      .catch((error: Error) => error);
    expect(failure?.message).to.equal("timed out after 0.005 s waiting for the API");
    expect((failure?.cause as Error).message).to.equal("rejected");
  });
});
