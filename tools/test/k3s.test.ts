import { spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import {
  chmod,
  cp,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  readlink,
  rm,
  stat,
  writeFile,
} from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { REPOSITORY } from "../deb/args.ts";
import { K3S_VERSION, k3sProgram } from "../k3s/program.ts";

const LIBEXEC = join(REPOSITORY, "infra/systemd/libexec");
const CHECKSUMS = "sha256sum-amd64.txt";
const sha256Of = (content: string) => createHash("sha256").update(content).digest("hex");
let workDirectory: string;
beforeEach(async () => void (workDirectory = await mkdtemp(join(tmpdir(), "k3s-test-"))));
afterEach(() => rm(workDirectory, { recursive: true }));

describe("k3s: the binary to package", () => {
  async function program(version: string): Promise<{ readonly path: string; readonly sha256: string }> {
    const path = join(workDirectory, "k3s");
    const content = `#!/bin/sh\necho "k3s version ${version} (0123456)"\n`;
    await writeFile(path, content, { mode: 0o755 });
    return { path, sha256: sha256Of(content) };
  }
  const errorOf = (source: Parameters<typeof k3sProgram>[0]): Promise<string> =>
    k3sProgram(source).then(
      () => "none",
      (error: Error) => error.message,
    );

  it("is accepted if it is the pinned version", async () => {
    const source = await program(K3S_VERSION);
    expect(await k3sProgram(source)).to.equal(source.path);
  });

  it("is pinned to the version that the driver supports", async () => {
    const settings = await readFile(join(REPOSITORY, "libs/kubernetes/src/k3s-settings.ts"), "utf8");
    expect(settings).to.include(`K3S_VERSION = "${K3S_VERSION}"`);
  });

  it("is checked against the checksum file beside it", async () => {
    const { path, sha256 } = await program(K3S_VERSION);
    await writeFile(join(workDirectory, CHECKSUMS), `${sha256}  k3s\n`);
    expect(await k3sProgram({ path, mirror: "none" })).to.equal(path);
    expect(await errorOf({ path, sha256: "abc" })).to.include("set K3S_SHA256");
    expect(await errorOf({ path: `${path}-missing`, sha256 })).to.include("(K3S_BINARY) does not exist");
  });

  it("is rejected if its checksum, version or mode is wrong", async () => {
    const { path, sha256 } = await program("v1.20.0+k3s1");
    expect(await errorOf({ path, sha256: "0".repeat(64) })).to.include(sha256);
    expect(await errorOf({ path, sha256 })).to.include(`not ${K3S_VERSION}`);
    await chmod(path, 0o644);
    expect(await errorOf({ path, sha256 })).to.include("chmod +x");
  });
});

describe("k3s: the download", () => {
  const PROGRAM = `#!/bin/sh\necho "k3s version ${K3S_VERSION}"\n`;
  const files = new Map<string, string>();
  // Like the release page, it redirects to the files.
  const server = createServer(({ url = "" }, response) => {
    const [, directory, name = ""] = url.split("/");
    if (directory === encodeURIComponent(K3S_VERSION))
      response.writeHead(302, { location: `/files/${name}` }).end();
    else response.writeHead(directory === "files" && files.has(name) ? 200 : 404).end(files.get(name));
  });
  before(() => once(server.listen(0, "127.0.0.1"), "listening"));
  after(() => void server.close());
  beforeEach(() => {
    files.set("k3s", PROGRAM);
    files.set(CHECKSUMS, `${"0".repeat(64)}  k3s-airgap-images-amd64.tar\n${sha256Of(PROGRAM)}  k3s\n`);
  });

  const download = (CLUSTER_OS_ARCH = "") =>
    execa(process.execPath, [join(REPOSITORY, "tools/k3s/program.ts")], {
      reject: false,
      extendEnv: false,
      env: {
        PATH: "/usr/bin:/bin",
        CLUSTER_OS_ARCH,
        CLUSTER_OS_CACHE: workDirectory,
        K3S_MIRROR: `http://user:hunter2@127.0.0.1:${(server.address() as AddressInfo).port}`,
      },
    });

  it("is verified and cached, and the cached copy is verified again", async () => {
    const { stdout: path } = await download();
    expect(await readFile(path, "utf8")).to.equal(PROGRAM);
    files.clear();
    expect((await download()).stdout).to.equal(path);
    await writeFile(path, "damaged");
    expect((await download()).stderr).to.include(`${path} has the SHA-256`);
  });

  it("takes the release's files for ARM64 in a cross build", async () => {
    const program = `${PROGRAM}# ARM64\n`;
    files.set("k3s-arm64", program);
    files.set("sha256sum-arm64.txt", `${sha256Of(program)}  k3s-arm64\n`);
    await download();
    expect(await readFile((await download("arm64")).stdout, "utf8")).to.equal(program);
  });

  for (const [what, corrupt, message, kept] of [
    ["a changed program", () => files.set("k3s", `${PROGRAM}#`), "It is damaged", [CHECKSUMS]],
    ["a login page", () => files.set(CHECKSUMS, "<html>"), "has no checksum", []],
    ["a missing release", () => files.clear(), "set K3S_BINARY", []],
  ] as const) {
    it(`stops at ${what}, and does not cache it`, async () => {
      corrupt();
      const { exitCode, stderr } = await download();
      expect(stderr).to.include(message).and.not.include("hunter2");
      expect([exitCode, await readdir(join(workDirectory, "k3s", K3S_VERSION))]).to.deep.equal([2, kept]);
    });
  }
});

describe("k3s: the package", () => {
  it("replaces kubeadm's in builds with KUBERNETES=k3s", async () => {
    const args = [join(REPOSITORY, "tools/deb/packages.ts"), "core"];
    const { stdout } = await execa(process.execPath, args, { env: { KUBERNETES: "k3s" }, lines: true });
    expect(stdout).to.deep.equal(["cluster-os-k3s", "cluster-os", "cluster-os-slurm"]);
  });

  it("links the CNI plugins when it is installed", async () => {
    const sources = join(REPOSITORY, "infra/deb/cluster-os-k3s");
    await cp(join(sources, "tmpfiles.conf"), join(workDirectory, "usr/lib/tmpfiles.d/cluster-os-k3s.conf"));
    // The script finds only this program, which works below the test's directory.
    const wrapper = `#!/bin/sh\nexec /bin/systemd-tmpfiles --root=${workDirectory} "$@"\n`;
    await writeFile(join(workDirectory, "systemd-tmpfiles"), wrapper, { mode: 0o755 });
    await execa("/bin/sh", [join(sources, "postinst"), "configure"], { env: { PATH: workDirectory } });
    expect(await readlink(join(workDirectory, "opt/cni/bin"))).to.equal("/usr/lib/cni");
  });
});

describe("k3s: linked images", () => {
  const linked = (name: string, content: string) =>
    `cluster-os-${name}-${sha256Of(content).slice(0, 16)}.tar`;
  const link = (...sources: readonly string[]): void => {
    const { status, stderr } = spawnSync(
      join(LIBEXEC, "k3s-link-images"),
      [join(workDirectory, "images"), ...sources],
      {
        encoding: "utf8",
      },
    );
    expect(status, stderr).to.equal(0);
  };

  it("are those of the package, under a new name when the content changes at the same size", async () => {
    await mkdir(join(workDirectory, "a"));
    await writeFile(join(workDirectory, "a/pause.tar"), "one");
    await writeFile(join(workDirectory, "a/old.tar"), "old");
    link(join(workDirectory, "a"), join(workDirectory, "none"));
    expect(await readdir(join(workDirectory, "images"))).to.deep.equal([
      linked("old", "old"),
      linked("pause", "one"),
    ]);
    await rm(join(workDirectory, "a/old.tar"));
    await rm(join(workDirectory, "a/pause.tar"));
    await writeFile(join(workDirectory, "a/pause.tar"), "two");
    await writeFile(join(workDirectory, "images/other-owner.tar"), "mine");
    link(join(workDirectory, "a"));
    expect(await readFile(join(workDirectory, "images", linked("pause", "two")), "utf8")).to.equal("two");
    expect(await readdir(join(workDirectory, "images"))).to.deep.equal([
      linked("pause", "two"),
      "other-owner.tar",
    ]);
  });

  it("are hard links, and are not touched when nothing changed", async () => {
    await mkdir(join(workDirectory, "a"));
    await writeFile(join(workDirectory, "a/pause.tar"), "one");
    link(join(workDirectory, "a"));
    const before = await stat(join(workDirectory, "images", linked("pause", "one")));
    link(join(workDirectory, "a"));
    const after = await stat(join(workDirectory, "images", linked("pause", "one")));
    expect([after.ino, after.nlink]).to.deep.equal([before.ino, 2]);
  });
});

describe("k3s: pods that outlived it", () => {
  it("are killed with all their processes, while another runtime's are spared", async () => {
    const run = join(workDirectory, "run");
    const shim = (address: string) =>
      // Imitates a shim: its arguments name containerd's socket, and it has a child process.
      spawn("bash", ["-c", "sleep 300 & wait", "containerd-shim-runc-v2", "-address", address], {
        stdio: "ignore",
      });
    const ours = shim(`${run}/containerd/containerd.sock`);
    const theirs = shim("/run/containerd/containerd.sock");
    try {
      const childOf = (pid: number | undefined): string =>
        spawnSync("cat", [`/proc/${pid}/task/${pid}/children`], { encoding: "utf8" }).stdout.trim();
      while (childOf(ours.pid) === "" || childOf(theirs.pid) === "") await new Promise(setImmediate);
      const child = childOf(ours.pid);
      const exited = once(ours, "exit");
      expect(spawnSync(join(LIBEXEC, "k3s-stop-pods"), [run]).status).to.equal(0);
      await exited;
      const state = spawnSync("ps", ["-o", "state=", "-p", child], { encoding: "utf8" }).stdout.trim();
      expect(["", "Z"]).to.include(state);
      expect(theirs.exitCode).to.equal(null);
      expect(childOf(theirs.pid)).to.not.equal("");
    } finally {
      for (const process of [ours, theirs]) {
        spawnSync("pkill", ["-KILL", "-P", String(process.pid)]);
        process.kill("SIGKILL");
      }
    }
  });
});
