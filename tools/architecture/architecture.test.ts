import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { REPOSITORY } from "../deb/args.ts";
import { architectureNamed, ARCHITECTURES } from "./index.ts";

const UNKNOWN =
  'Cannot build for the architecture "aarch64". Set ARCH (or CLUSTER_OS_ARCH) to one of: amd64 arm64.';

describe("the table of architectures", function () {
  this.timeout(60_000);
  const inShell = (CLUSTER_OS_ARCH: string) => {
    const script = '. "$0"; echo "$arch,$arch_triplet,$arch_uname,$arch_node,$arch_go,$arch_cc,$arch_suffix"';
    return execa("bash", ["--norc", "-euc", script, join(import.meta.dirname, "lib.sh")], {
      env: { CLUSTER_OS_ARCH },
      reject: false,
    });
  };

  for (const [name, expected] of [
    ["", "amd64,x86_64-linux-gnu,x86_64,x64,amd64,gcc,"],
    ["arm64", "arm64,aarch64-linux-gnu,aarch64,arm64,arm64,aarch64-linux-gnu-gcc,-arm64"],
  ] as const) {
    it(`gives shell scripts and TypeScript the same names for "${name}"`, async () => {
      const { debian, triplet, uname, node, go, cc, suffix } = architectureNamed(name);
      expect([debian, triplet, uname, node, go, cc, suffix].join()).to.equal(expected);
      expect((await inShell(name)).stdout).to.equal(expected);
    });
  }

  it("rejects an unknown name, and lists the known ones", async () => {
    expect(() => architectureNamed("aarch64")).to.throw(UNKNOWN);
    expect(await inShell("aarch64")).to.include({ exitCode: 2, stderr: UNKNOWN });
  });

  it("adds the cross tools only to a cross build's dependencies", async () => {
    const list = async (CLUSTER_OS_ARCH: string): Promise<string> =>
      (await execa(join(REPOSITORY, "tools/deps/install.sh"), ["--list"], { env: { CLUSTER_OS_ARCH } }))
        .stdout;
    expect(await list("")).not.to.match(/crossbuild|qemu-user/);
    expect(await list("arm64")).to.include("crossbuild-essential-arm64\nqemu-user-static");
  });

  for (const command of ["root-tree/build.sh --base-path", "kube/build.sh --path"]) {
    it(`gives each architecture its own cache in tools/${command}`, async () => {
      const [script = "", ...args] = command.split(" ");
      const caches = new Set<string>();
      for (const { debian } of ARCHITECTURES) {
        const env = { CLUSTER_OS_ARCH: debian };
        caches.add(dirname((await execa(join(REPOSITORY, "tools", script), args, { env })).stdout));
      }
      expect(caches.size).to.equal(ARCHITECTURES.length);
    });
  }
});

describe("make's ARCH", () => {
  const make = (args: readonly string[], env = {}) =>
    execa("make", ["--silent", ...args], { cwd: REPOSITORY, env: { MAKEFLAGS: "", ...env }, reject: false });

  it("is ignored in the environment, where other tools set it", async () => {
    const args = ["--eval", 'show: ; @echo "<$$CLUSTER_OS_ARCH>"', "show"];
    expect((await make(args, { ARCH: "arm64" })).stdout).to.equal("<>");
  });

  it("is rejected by the targets that run a lab", async () => {
    const { stderr } = await make(["--dry-run", "cluster", "ARCH=arm64"]);
    expect(stderr).to.include('"make cluster" runs only for amd64');
  });
});

describe("one manifest for the nodes of every architecture", function () {
  this.timeout(120_000);
  let directory = "";
  before(async () => {
    directory = await mkdtemp(join(tmpdir(), "cluster-os-references-"));
    for (const name of ["old", "new"]) {
      await mkdir(join(directory, name));
      await writeFile(join(directory, name, "operator.js"), name);
    }
  });
  after(() => rm(directory, { recursive: true }));

  const SCRIPT = `
    import { addonsReference } from "./deb/addons.ts";
    import { operatorsReference } from "./deb/parts.ts";
    import { referencesOf } from "./jupyter/images.ts";
    for (const bundle of process.argv.slice(1)) {
      const jupyter = await referencesOf("1.0.0", bundle, "");
      console.log(await operatorsReference(bundle, "1.0.0"), jupyter.operatorImage);
      console.log(await addonsReference(), jupyter.notebookImage);
    }`;

  it("has image tags that follow the content, and depend on neither the architecture nor the cache", async () => {
    const bundles = ["old", "new"].map((name) => join(directory, name));
    const [first = [], ...others] = await Promise.all(
      ARCHITECTURES.map(async ({ debian }) => {
        const args = ["--conditions=@cluster-os/source", "--input-type=module", "--eval", SCRIPT, ...bundles];
        const env = { CLUSTER_OS_ARCH: debian, CLUSTER_OS_CACHE: join(directory, debian) };
        return (await execa(process.execPath, args, { cwd: join(REPOSITORY, "tools"), env })).stdout.split(
          /\s/,
        );
      }),
    );
    expect(others).to.deep.equal([first]);
    // Two images contain the bundle, and two do not.
    expect(new Set(first).size).to.equal(6);
    expect(await readdir(directory), "nothing was built").to.have.members(["old", "new"]);
  });

  it("selects neither an architecture nor an image's digest", async () => {
    const sources = ["infra/charts", "libs/kubernetes/src"];
    const args = ["--recursive", "--extended-regexp", "kubernetes\\.io/arch|@sha256:", ...sources];
    expect(await execa("grep", args, { cwd: REPOSITORY, reject: false })).to.include({
      stdout: "",
      exitCode: 1,
    });
  });
});
