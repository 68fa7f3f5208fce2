import {
  chmodSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { REPOSITORY } from "../deb/args.ts";

describe("prerequisites", () => {
  let checkout = "";
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(checkout, path)), { recursive: true });
    writeFileSync(join(checkout, path), text, { mode: 0o755 });
  };
  const run = (script: string, args: string[] = [], options = {}) =>
    execa(join(checkout, "tools/prereqs", script), args, {
      env: { PATH: `${checkout}/host/bin:/usr/bin:/bin`, HOME: checkout, DPKG_ADMINDIR: `${checkout}/dpkg` },
      extendEnv: false,
      reject: false,
      ...options,
    });
  const entry = (name: string) =>
    `Package: ${name}\nStatus: install ok installed\nVersion: 1\nArchitecture: all\nMaintainer: m\nDescription: d\n\n`;
  const installAllBut = async (...absent: string[]) => {
    const { stdout } = await execa(join(checkout, "tools/deps/install.sh"), ["--list"]);
    const names = stdout.split("\n").filter((name) => !absent.includes(name));
    write("dpkg/status", names.map(entry).join(""));
  };

  // A checkout on a host whose package database and Go are the test's.
  beforeEach(async () => {
    checkout = mkdtempSync(join(tmpdir(), "cluster-os-prereqs-"));
    chmodSync(checkout, 0o755);
    for (const path of [".python-version", "tools/prereqs", "tools/deps", "tools/architecture"]) {
      cpSync(join(REPOSITORY, path), join(checkout, path), { recursive: true });
    }
    write("tools/kube/go.mod", "module kube\n\ngo 1.25.0\n");
    for (const path of ["package-lock.json", "node_modules/.package-lock.json", "node_modules/.bin/node"])
      write(path, "");
    write("host/bin/go", "");
    write("host/bin/gcc", "#!/bin/sh\necho 16\n");
    write("host/bin/python3", "#!/bin/sh\necho Python 3.15.0\n");
    write("host/VERSION", "go1.26.8\n");
    await installAllBut();
  });
  afterEach(() => rmSync(checkout, { recursive: true }));

  it("are verified without root, and nothing is written", async () => {
    const before = readdirSync(checkout, { recursive: true });
    const asUser = await run(
      "verify.sh",
      ["build"],
      process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {},
    );
    expect(asUser.exitCode, asUser.stdout).to.equal(0);
    expect(asUser.stdout).to.include("make node must be run as root").and.not.include("MISSING");

    const { stdout } = await run("verify.sh");
    for (const target of ["node", "cluster", "image", "release", "packer-validate"]) {
      expect(stdout).to.include(`(make ${target}`);
    }
    expect(readdirSync(checkout, { recursive: true })).to.deep.equal(before);
  });

  it("that are missing are all listed with a remedy", async () => {
    await installAllBut("buildah", "zstd");
    write("host/VERSION", "go1.19.8\n");
    rmSync(join(checkout, "node_modules"), { recursive: true });
    const { exitCode, stdout } = await run("verify.sh", ["build"]);
    expect(exitCode).to.equal(1);
    const missing = [...stdout.matchAll(/MISSING +(.*): run as root: make install-prereqs/g)].map(
      ([, what]) => what,
    );
    expect(missing).to.have.members([
      "package zstd",
      "package buildah",
      "the workspace's npm packages and Node",
      "Go 1.25.0 or later",
    ]);
  });

  it("of an unknown purpose are rejected", async () => {
    const { exitCode, stdout, stderr } = await run("verify.sh", ["build", "bild"]);
    expect({ exitCode, stdout }).to.deep.equal({ exitCode: 2, stdout: "" });
    expect(stderr).to.include("unknown purpose bild");
  });

  it("are installed only where they are missing, and then verified", async () => {
    await installAllBut("zstd");
    write("zstd.status", entry("zstd"));
    write("host/bin/id", "#!/bin/sh\necho 0\n");
    write("host/bin/packer", "");
    write("host/bin/make", '#!/bin/sh\necho "make $*" >>calls\n');
    write(
      "host/bin/apt-get",
      '#!/bin/sh\necho "apt-get $*" >>calls\n[ "$1" = update ] || cat zstd.status >>dpkg/status\n',
    );
    const { stdout } = await run("install.sh");
    expect(readFileSync(join(checkout, "calls"), "utf8")).to.match(
      /^apt-get update\napt-get install .*=300 zstd\nmake --no-print-directory deps\n$/,
    );
    expect(stdout).to.match(/ok +packages .* zstd /);
  });
});
