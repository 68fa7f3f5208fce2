import { createHash } from "node:crypto";
import { chmod, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { architectureNamed, ARCHITECTURES, HOST, type Architecture } from "../architecture/index.ts";
import { keyOfFiles } from "../deb/cache.ts";
import { deliver } from "../deb/dpkg.ts";
import { requireArchitecture } from "../deb/foreign-files.ts";
import { FOREIGN_NODES, nodeVersion, unpackVerified } from "../deb/node-runtime.ts";
import { runtimeEntries } from "../images/debian-tree.ts";
import { writeImage } from "../images/oci.ts";

const ARM64 = architectureNamed("arm64");
const errorOf = (attempt: Promise<unknown>): Promise<string> => attempt.then(() => "none", String);

describe("a cross build", function () {
  this.timeout(60_000);
  let root = "";
  beforeEach(async () => void (root = await mkdtemp(join(tmpdir(), "cluster-os-cross-"))));
  afterEach(() => rm(root, { recursive: true }));

  /** Writes the header of one of this host's programs, with the architecture's machine number. */
  async function writeElf(name: string, { elfMachine }: Architecture): Promise<void> {
    const header = (await readFile("/bin/true")).subarray(0, 64);
    header.writeUInt16LE(elfMachine, 18);
    await writeFile(join(root, name), header);
  }

  it("accepts the target's programs and other files, and names each foreign program", async () => {
    await writeElf("own", ARM64);
    await writeFile(join(root, "empty"), "");
    expect(await errorOf(requireArchitecture(root, ARM64))).to.equal("none");
    await writeFile(join(root, "host.so"), await readFile("/bin/true"));
    expect(await errorOf(requireArchitecture(root, ARM64))).to.include("not for arm64:\n  /host.so\nBuild");
  });

  it("does not follow links into a loop or out of the package", async () => {
    await writeFile(join(root, "host.so"), await readFile("/bin/true"));
    await symlink(".", join(root, "X11"));
    await mkdir(join(root, "package"));
    await symlink(root, join(root, "package/run"));
    expect(await errorOf(requireArchitecture(join(root, "package"), ARM64))).to.equal("none");
    expect(await errorOf(requireArchitecture(root, ARM64))).to.include("not for arm64:\n  /host.so\nBuild");
  });

  it("checks the configuration and the layers of container images", async () => {
    await writeElf("program", ARM64);
    const entry = { kind: "file", source: join(root, "program"), destination: "bin/a", mode: 0o755 } as const;
    await writeImage({ name: "a", references: ["example/a:1"], entries: [entry] }, join(root, "pod-images"));
    expect(await errorOf(requireArchitecture(root, ARM64))).to.include(
      ":\n  /pod-images/a.tar: its configuration declares amd64\nBuild",
    );
    expect(await errorOf(requireArchitecture(root, HOST))).to.include("/pod-images/a.tar: /bin/a\n");
  });

  it("names a library that an image's Debian tree lacks", async () => {
    expect(await errorOf(runtimeEntries(root, "/bin/true"))).to.include("/bin/true needs libc.so.6");
  });

  it("leaves the other architecture's packages in place", async () => {
    for (const name of ["p_1_amd64.deb", "p_1_arm64.deb"]) await writeFile(join(root, name), "old");
    await deliver(Buffer.from("new"), join(root, "p_2_arm64.deb"));
    expect(await readdir(root)).to.have.members(["p_1_amd64.deb", "p_2_arm64.deb"]);
  });

  it("gets the same keys in a checkout with another umask", async () => {
    const file = join(root, "file");
    await writeFile(file, "content", { mode: 0o644 });
    const key = await keyOfFiles(file);
    await chmod(file, 0o664);
    expect(await keyOfFiles(file)).to.equal(key);
  });

  it("has a pinned Node of the workspace's version", async () => {
    const version = await nodeVersion();
    const foreign = ARCHITECTURES.filter((architecture) => architecture !== HOST);
    expect(FOREIGN_NODES).to.have.keys(foreign.map(({ node }) => `node-linux-${node}@${version}`));
  });

  it("unpacks Node only if it has the pinned integrity", async () => {
    const tarball = join(root, "node.tgz");
    await mkdir(join(root, "package"));
    await execa("tar", ["-czf", tarball, "--remove-files", "-C", root, "package"]);
    const content = await readFile(tarball);
    expect(await errorOf(unpackVerified(tarball, "sha512-other"))).to.include("instead of sha512-other");
    expect(await readdir(root)).to.deep.equal(["node.tgz"]);
    await unpackVerified(tarball, `sha512-${createHash("sha512").update(content).digest("base64")}`);
    expect(await readdir(root)).to.deep.equal(["package"]);
  });
});
