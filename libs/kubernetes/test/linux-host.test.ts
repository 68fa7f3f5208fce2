import { chmod, mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { linuxHost } from "../src/drivers/index.ts";

const { signal } = new AbortController();

describe("linuxHost", () => {
  let directory = "";
  beforeEach(async () => void (directory = await mkdtemp(join(tmpdir(), "cluster-os-kubernetes-"))));
  afterEach(() => rm(directory, { recursive: true }));

  it("returns a command's output and exit code", async () => {
    const command = { file: "sh", args: ["-c", "echo out; echo err >&2; exit 3"], timeoutMs: 5000 };
    expect(await linuxHost.run(command, signal)).to.deep.equal({ exitCode: 3, stdout: "out", stderr: "err" });
  });

  it("kills a command that times out", async () => {
    const result = await linuxHost.run({ file: "sleep", args: ["60"], timeoutMs: 50 }, signal);
    expect(result.exitCode).to.equal(undefined);
  });

  it("kills a command when aborted, and throws the reason", async () => {
    const stop = new AbortController();
    const running = linuxHost.run({ file: "sleep", args: ["60"], timeoutMs: 60_000 }, stop.signal);
    stop.abort(new Error("no longer wanted"));
    expect(await running.catch((error: Error) => error.message)).to.equal("no longer wanted");
  });

  it("names a missing binary", async () => {
    const running = linuxHost.run({ file: "no-such-program", args: [], timeoutMs: 1000 }, signal);
    expect(await running.catch((error: Error) => error.message)).to.include("no-such-program");
  });

  it("appends to a log that only its owner can read", async () => {
    const logPath = join(directory, "deep", "operation.log");
    for (const text of ["one", "two"]) {
      await linuxHost.run(
        { file: "sh", args: ["-c", `echo ${text}; echo ${text} >&2`], timeoutMs: 5000, logPath },
        signal,
      );
    }
    expect((await readFile(logPath, "utf8")).split("\n").sort()).to.deep.equal([
      "",
      "one",
      "one",
      "two",
      "two",
    ]);
    expect((await stat(logPath)).mode & 0o777).to.equal(0o600);
  });

  it("moves files, also across file systems, and ignores a missing source", async () => {
    const other = await mkdtemp("/dev/shm/cluster-os-kubernetes-");
    try {
      for (const from of [directory, other]) {
        await writeFile(join(from, "here"), "x");
        await linuxHost.move(join(from, "here"), join(directory, "deep", "there"));
        expect(await readFile(join(directory, "deep", "there"), "utf8")).to.equal("x");
        expect(await linuxHost.list(from)).not.to.include("here");
        await linuxHost.move(join(from, "here"), join(directory, "deep", "there"));
        expect(await readFile(join(directory, "deep", "there"), "utf8")).to.equal("x");
      }
    } finally {
      await rm(other, { recursive: true });
    }
  });

  it("writes only changed files, and empties a directory without removing it", async () => {
    const path = join(directory, "file");
    expect(await linuxHost.writeFile(path, "x", 0o600)).to.equal(true);
    expect(await linuxHost.writeFile(path, "x", 0o600)).to.equal(false);
    expect(await linuxHost.list(directory)).to.deep.equal(["file"]);
    await linuxHost.empty(directory);
    expect(await linuxHost.list(directory)).to.deep.equal([]);
    expect(await linuxHost.list(join(directory, "none"))).to.deep.equal([]);
    await linuxHost.empty(join(directory, "none"));
  });

  it("sets the mode of an existing directory", async () => {
    await chmod(directory, 0o755);
    await linuxHost.makeFolder(directory, 0o700);
    expect((await stat(directory)).mode & 0o777).to.equal(0o700);
  });

  it("detects the cgroup version", async () => {
    const facts = await linuxHost.inspect();
    expect(facts.cgroupVersion).to.be.oneOf([1, 2]);
  });

  it("names the URL that did not respond", async () => {
    const url = "https://127.0.0.1:1/readyz";
    const failure = linuxHost.request({ method: "GET", url, ca: "", timeoutMs: 1000 }, signal);
    expect(await failure.catch((error: Error) => error.message)).to.include(url);
  });

  it("does not write a kernel parameter that does not exist", async () => {
    expect(await linuxHost.setKernelParameter("net.no-such-thing", "1")).to.equal(false);
  });

  it("reads a file, and returns undefined for a missing one", async () => {
    await writeFile(join(directory, "file"), "text");
    expect(await linuxHost.readFile(join(directory, "file"))).to.equal("text");
    expect(await linuxHost.readFile(join(directory, "none"))).to.equal(undefined);
  });
});
