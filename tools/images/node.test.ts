import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { REPOSITORY } from "../deb/args.ts";
import { PACKAGE_NAMES } from "../deb/packages.ts";
import { readNodeImage, testTools, type ListedFile, type NodeImageConfig } from "./node.ts";

describe("the image of a node", function () {
  // The packages, the tree and the image are cached, so only the first run takes minutes.
  this.timeout(3_600_000);
  let directory: string;
  let config: NodeImageConfig;
  let files: readonly ListedFile[];
  let layer: string;

  before(async function () {
    const { exitCode } = await execa("buildah", ["--version"], { reject: false });
    if (exitCode !== 0 || process.getuid?.() !== 0) {
      console.log("      skipped: it needs root and buildah; tools/deps/install.sh installs it");
      return this.skip();
    }
    directory = await mkdtemp(join(tmpdir(), "node-image-"));
    await execa(process.execPath, [join(REPOSITORY, "tools/deb/build.ts")]);
    const file = join(directory, "node.tar");
    await execa(process.execPath, [join(REPOSITORY, "tools/images/build-node.ts"), "--out", file]);
    ({ config, files, layer } = await readNodeImage(file, directory));
  });
  after(() => directory && rm(directory, { recursive: true }));

  const paths = (): readonly string[] => files.map(({ path }) => path);
  const find = (path: string): ListedFile | undefined => files.find((one) => one.path === path);
  const below = (parent: string): readonly string[] =>
    paths().filter((path) => path.startsWith(`${parent}/`));
  const read = async (path: string): Promise<string> =>
    (await execa("tar", ["-xOf", layer, path], { stripFinalNewline: false })).stdout;
  const installedPackages = async (): Promise<readonly string[]> => {
    const status = await read("var/lib/dpkg/status");
    const matches = status.matchAll(/^Package: (\S+)\n(?:\w+: yes\n)*Status: install ok installed$/gm);
    return [...matches].map(([, name = ""]) => name);
  };

  it("starts systemd, and uses systemd's stop signal", () => {
    expect(config.Entrypoint).to.deep.equal(["/usr/lib/systemd/systemd"]);
    expect(paths()).to.include("usr/lib/systemd/systemd");
    expect(config.StopSignal).to.equal("SIGRTMIN+3");
    expect(config.Env).to.include("container=oci");
  });

  it("starts bootstrap, balancer and images at boot, and no kubelet", () => {
    const wanted = below("etc/systemd/system/multi-user.target.wants").map((path) => path.split("/").at(-1));
    expect(wanted).to.include.members([
      "cluster-os-bootstrap.service",
      "cluster-os-balancer.service",
      "cluster-os-images.service",
    ]);
    expect(wanted).to.not.include("kubelet.service");
  });

  it("contains the packages' programs", () => {
    expect(paths()).to.include.members([
      "usr/bin/cluster-os",
      "usr/bin/kubeadm",
      "usr/lib/cluster-os/bootstrap.js",
      "usr/lib/cluster-os/bin/node",
    ]);
  });

  it("has every core and feature package installed", async () => {
    const own = (await installedPackages()).filter((name) => name.startsWith("cluster-os"));
    expect(own).to.have.members([...PACKAGE_NAMES]);
  });

  it("has none of the lab's test tools, and keeps the programs that nodes share with them", async () => {
    const tools = await testTools();
    expect(tools).to.include("mariadb-server");
    expect((await installedPackages()).filter((name) => tools.includes(name))).to.deep.equal([]);
    expect(below("var/lib/mysql")).to.deep.equal([]);
    expect(paths()).to.include.members(["usr/sbin/mariadbd", "usr/bin/prometheus", "usr/bin/promtool"]);
  });

  it("keeps the owners, the setuid and setgid bits and the times of Debian's files", async () => {
    expect(find("usr/bin/su")).to.include({ mode: "-rwsr-xr-x", owner: "0/0" });
    expect(find("usr/sbin/unix_chkpwd")).to.include({ mode: "-rwxr-sr-x", owner: "0/42" });
    const { stdout } = await execa("tar", ["-tvf", layer, "usr/bin/su"]);
    expect(stdout).to.not.include(" 1970-");
  });

  it("shares its mounts, and starts neither udev nor an SSH server", () => {
    const units = "etc/systemd/system";
    expect(paths()).to.include(`${units}/sysinit.target.wants/container-shared-mounts.service`);
    expect(find(`${units}/systemd-udevd.service`)?.mode).to.match(/^l/);
    expect(paths()).to.not.include(`${units}/multi-user.target.wants/ssh.service`);
  });

  it("contains no identity, so each container generates its own", () => {
    expect(below("var/lib/cluster-os")).to.deep.equal([]);
    expect(below("etc/cluster-os")).to.deep.equal([]);
    expect(below("etc/kubernetes").filter((path) => !path.endsWith("/manifests"))).to.deep.equal([]);
    expect(find("etc/machine-id")?.bytes ?? 0).to.equal(0);
    expect(paths()).to.not.include("var/lib/dbus/machine-id");
    expect(paths().filter((path) => /ssh_host_.*key/.test(path))).to.deep.equal([]);
    const keys = paths().filter((path) => /\.(key|kubeconfig)$|id_(rsa|ed25519)$/.test(path));
    // Python libraries ship the public fixtures of their own tests.
    expect(keys.filter((path) => !/\/site-packages\/.*\/tests?\//.test(path))).to.deep.equal([]);
    expect(paths()).to.not.include("var/lib/systemd/random-seed");
  });

  it("leaves no package behind, and has only Debian's apt sources", async () => {
    expect(paths().filter((path) => path.endsWith(".deb"))).to.deep.equal([]);
    const sources = "etc/apt/sources.list.d/debian.sources";
    expect(paths().filter((path) => /^etc\/apt\/sources\.list($|\.d\/)/.test(path))).to.deep.equal([sources]);
    expect(await read(sources)).to.equal(
      await readFile(join(REPOSITORY, "infra/image/apt/debian.sources"), "utf8"),
    );
  });

  it("may not set the host's clock", async () => {
    expect(await read("etc/systemd/system.conf.d/container.conf")).to.include(
      "CapabilityBoundingSet=~CAP_SYS_TIME",
    );
  });

  it("has its state in volumes", () => {
    const volumes = [
      "cluster-os",
      "cluster-os-environments",
      "cluster-os-storage",
      "containerd",
      "etcd",
      "kubelet",
      "slurm",
    ].map((name) => `/var/lib/${name}`);
    expect(Object.keys(config.Volumes)).to.have.members([...volumes, "/etc/kubernetes"]);
  });
});
