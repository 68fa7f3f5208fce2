import { createHash } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { parseConfigFile } from "@cluster-os/config";
import { expect } from "chai";
import { installPackages } from "../../src/install/drivers/packages.ts";
import type { ServedPackage } from "../../src/install/drivers/server.ts";
import { InstallError } from "../../src/install/error.ts";
import { Bench, fingerprint, GB, KEY, sh, writeTree } from "./bench.ts";

const CLUSTER_ID = "ab".repeat(16);

describe("the installer after a network boot", function () {
  this.timeout(300_000);
  let bench: Bench;
  let http: Server;
  let server: string;
  let served: Map<string, string | Buffer>;

  beforeEach(async () => {
    bench = new Bench();
    bench.download();
    served = new Map([
      ["/cluster-os.yaml", `clusterId: ${CLUSTER_ID}\njoinKey: ${KEY}\ninstall:\n  erase: always\n`],
    ]);
    http = createServer(({ url = "" }, response) => {
      const body = served.get(decodeURIComponent(url));
      response.writeHead(body === undefined ? 404 : 200).end(body);
    }).listen(0, "127.0.0.1");
    await once(http, "listening");
    server = `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
  });
  afterEach(() => {
    http.close();
    bench.close();
  });

  function serve(file: string, content: Buffer): ServedPackage {
    served.set(`/packages/${file}`, content);
    return { file, sha256: createHash("sha256").update(content).digest("hex"), bytes: content.length };
  }
  const list = (...packages: ServedPackage[]): void =>
    void served.set("/packages.json", JSON.stringify({ version: 1, packages }));

  it("installs on a blank disk without a question, a join key or a copy of itself", async () => {
    const disk = bench.disk(40 * GB);
    const { next, screen, prompts } = await bench.run({ server });
    expect([next, ...prompts]).to.deep.equal(["reboot", "Restarting in 5 seconds."]);
    expect(screen).to.contain("Installation complete").and.not.contain("stick");
    bench.within(`${disk.path}p3`, (root) => {
      const text = fs.readFileSync(join(root, "etc/cluster-os/cluster-os.yaml"), "utf8");
      expect(parseConfigFile(text)).to.deep.equal({ clusterId: CLUSTER_ID });
      expect(fs.existsSync(join(root, "var/lib/cluster-os-installer"))).to.equal(false);
    });
  });

  it("changes nothing and powers off if a disk has data and nobody answers, and installs after ERASE", async () => {
    const disks = [bench.dataDisk(40 * GB), bench.disk(40 * GB)];
    const before = disks.map(fingerprint);
    const unattended = await bench.run({ server, answers: [undefined, undefined] });
    expect(unattended.next).to.equal("poweroff");
    expect(unattended.prompts).to.have.length(2);
    expect(disks.map(fingerprint)).to.deep.equal(before);

    const { screen } = await bench.run({ server, answers: ["erase 1"] });
    expect(screen).to.contain(`Installing on ${disks[1]?.path} `).and.contain("Installation complete");
    expect(disks.map(fingerprint)[0]).to.equal(before[0]);
  });

  const faults: [string, () => unknown, RegExp][] = [
    ["missing settings", () => served.clear(), /cluster-os.yaml could not be loaded: .* status 404/],
    ["invalid settings", () => served.set("/cluster-os.yaml", "expct: 3"), /could not be loaded: .*expct/],
    ["a path in the package list", () => list(serve("../a.deb", Buffer.from("a"))), /not a list of packages/],
    ["a node that has stopped serving", () => http.close(), /ECONNREFUSED[^]*cluster-os netboot status/],
    [
      "a damaged image",
      () => fs.writeFileSync(join(bench.medium, "live/filesystem.squashfs"), "x", { flag: "r+" }),
      /image from http:\S+ is damaged: its checksum is wrong/,
    ],
  ];
  for (const [name, cause, message] of faults) {
    it(`stops before it writes, with ${name}`, async () => {
      const disk = bench.disk(20 * GB);
      const before = fingerprint(disk);
      cause();
      expect((await bench.run({ server })).screen).to.match(message);
      expect(fingerprint(disk)).to.equal(before);
    });
  }

  it("leaves an unfinished installation after a damaged package, and repeats it unasked", async () => {
    bench.disk(20 * GB);
    list({ ...serve("a.deb", Buffer.from("a")), sha256: "0".repeat(64) });
    expect((await bench.run({ server })).screen).to.contain(
      "a.deb could not be loaded: its checksum is wrong",
    );
    list();
    const { screen, prompts } = await bench.run({ server });
    expect(screen).to.contain("has an unfinished").and.contain("Installation complete");
    expect(prompts).to.deep.equal(["Restarting in 5 seconds."]);
  });

  describe("newer packages", () => {
    let root: string;
    const screen = { show: () => undefined, log: () => undefined };
    const versions = (): string => sh("chroot", [root, "dpkg-query", "--show"]).replace(/\s+/g, " ");

    function build(name: string, version: string, fields = ""): string {
      const tree = fs.mkdtempSync(join(bench.directory, "package-"));
      writeTree(tree, {
        "DEBIAN/control": `Package: ${name}\nVersion: ${version}\nArchitecture: all\nMaintainer: x\n${fields}Description: x\n`,
      });
      sh("dpkg-deb", ["--build", "-Znone", tree, `${tree}.deb`]);
      return `${tree}.deb`;
    }
    const offer = (name: string, version: string, fields?: string): ServedPackage =>
      serve(`${name}_${encodeURIComponent(version)}_all.deb`, fs.readFileSync(build(name, version, fields)));

    // A system with this host's apt and dpkg, and a package database of its own.
    beforeEach(() => {
      const layers = join(bench.directory, "layers");
      root = join(bench.directory, "root");
      for (const directory of [layers, root]) fs.mkdirSync(directory);
      sh("mount", ["-t", "tmpfs", "tmpfs", layers]);
      for (const name of ["upper", "work"]) fs.mkdirSync(join(layers, name));
      sh("mount", [
        "-t",
        "overlay",
        "overlay",
        "-o",
        `lowerdir=/,upperdir=${layers}/upper,workdir=${layers}/work`,
        root,
      ]);
      for (const path of ["var/lib/dpkg", "etc/apt"]) sh("mount", ["-t", "tmpfs", "tmpfs", join(root, path)]);
      sh("dpkg", [
        `--root=${root}`,
        "--log=/dev/null",
        "--install",
        build("core", "1"),
        build("library", "5"),
      ]);
    });

    it("upgrades with dependencies, and neither downgrades nor adds anything else", async () => {
      const packages = [
        offer("core", "1:2", "Pre-Depends: needed\n"),
        offer("needed", "1"),
        offer("library", "4"),
        offer("feature", "2", "Depends: absent\n"),
      ];
      await installPackages(root, server, packages, screen);
      expect(versions()).to.equal("core 1:2 library 5 needed 1");
      for (const path of ["usr/sbin/policy-rc.d", "var/cache/cluster-os-installer", "proc/self"])
        expect(fs.existsSync(join(root, path)), path).to.equal(false);
    });

    it("names a dependency that the node does not serve", async () => {
      const packages = [offer("core", "2", "Depends: absent\n")];
      const error = await installPackages(root, server, packages, screen).catch((thrown: unknown) => thrown);
      expect(error).to.be.instanceOf(InstallError);
      expect((error as InstallError).advice.join("\n")).to.contain("absent");
      expect(versions()).to.equal("core 1 library 5");
    });
  });
});
