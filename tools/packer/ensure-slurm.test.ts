import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { REPOSITORY } from "../deb/args.ts";

describe("ensure-slurm.sh", () => {
  let directory = "";
  beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), "cluster-os-ensure-slurm-"))));
  afterEach(() => rmSync(directory, { recursive: true }));

  /** Runs the script on a system that offers that SLURM, with a local mirror whose Release file is not signed. */
  const runWith = (candidate: string) => {
    const program = (name: string, body: string) =>
      writeFileSync(join(directory, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
    program("apt-cache", `echo '  Candidate: ${candidate}'`);
    program("dpkg-query", "echo installed debian-archive-keyring; echo installed dpkg-dev");
    program("id", "echo 0");
    mkdirSync(join(directory, "dists/trixie"), { recursive: true });
    writeFileSync(join(directory, "dists/trixie/Release"), "Suite: trixie\nComponents: main\n");
    return execa(join(REPOSITORY, "infra/image/ensure-slurm.sh"), ["--simulate"], {
      env: { PATH: `${directory}:/usr/bin`, CLUSTER_OS_DEBIAN_MIRROR: `file:${directory}` },
      reject: false,
      all: true,
    });
  };

  for (const version of ["24.11.5-4", "25.05.1-1"]) {
    it(`does nothing where SLURM ${version} is offered`, async () => {
      expect(await runWith(version)).to.include({ exitCode: 0, all: "" });
    });
  }

  for (const version of ["23.11.4-1.2ubuntu5", "(none)"]) {
    it(`needs the source where the candidate is ${version}, and rejects it without a signature`, async () => {
      const { exitCode, all } = await runWith(version);
      expect(exitCode).to.equal(1);
      expect(all).to.include("is not signed").and.include("with a valid Debian signature");
    });
  }
});
