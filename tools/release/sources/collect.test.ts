import { once } from "node:events";
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
} from "node:fs";
import { randomBytes } from "node:crypto";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { wireguardGo } from "../../deb/parts.ts";
import type { Component } from "../../licenses/components.ts";
import { modulesOf } from "../../licenses/go.ts";
import { IMAGE_SOURCES } from "../apt.ts";
import { writeAssets } from "../assets.ts";
import { ReleaseError } from "../error.ts";
import { writeFiles } from "../fixture.ts";
import { collectSources, type CollectOptions } from "./collect.ts";
import { renderSourceFiles } from "./list.ts";

const debianPackage = (source: string, ...builtUsing: string[]): Component => ({
  name: "binary",
  version: "9",
  purl: `pkg:deb/debian/${source}`,
  debian: { architecture: "all", source, builtUsing },
});

describe("a release's sources", function () {
  this.timeout(300_000);
  let directory = "";
  let repository = "";
  let server: Server;
  let requests: string[] = [];
  let damaged = "";
  let forbidden = "";
  const dist = (...path: string[]) => join(repository, "dist", ...path);
  const sourcesFor = (archive: string) =>
    `Types: deb\nURIs: http://127.0.0.1:${(server.address() as AddressInfo).port}/${archive}\nSuites: ./\nTrusted: yes\n`;

  const createArchive = async (archive: string, packages: readonly string[]): Promise<void> => {
    const cwd = join(directory, archive);
    for (const [name = "", version] of packages.map((one) => one.split("="))) {
      writeFiles(join(cwd, name), {
        data: randomBytes(30_000),
        "debian/source/format": "3.0 (native)\n",
        "debian/control": `Source: ${name}\nMaintainer: m <m@example.org>\n\nPackage: ${name}\nArchitecture: all\n`,
        "debian/changelog": `${name} (${version}) trixie; urgency=low\n\n  * x\n\n -- m <m@example.org>  Thu, 01 Jan 2026 00:00:00 +0000\n`,
      });
      await execa("dpkg-source", ["--build", name], { cwd });
    }
    await execa("sh", ["-c", "dpkg-scansources . >Sources"], { cwd });
  };

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), "cluster-os-sources-test-"));
    await createArchive("current", ["one=1:1.0", "one=2:2.0", "two=2.0+b", "unrelated=1"]);
    await createArchive("snapshot", ["two=1.0", "removed=1"]);
    const listed = readFileSync(join(directory, "snapshot/Sources"), "utf8").split("\n\n");
    appendFileSync(
      join(directory, "current/Sources"),
      listed.filter((one) => one.includes("removed")).join(),
    );
    server = createServer(({ url = "" }, response) => {
      const file = join(directory, decodeURIComponent(url));
      if (!existsSync(file)) return void response.writeHead(404).end();
      if (basename(file) === forbidden) return void response.writeHead(403).end();
      requests.push(basename(file));
      response.end(basename(file) === damaged ? readFileSync(file).reverse() : readFileSync(file));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
  });
  beforeEach(() => {
    repository = mkdtempSync(join(directory, "a checkout-"));
    writeFiles(repository, {
      [IMAGE_SOURCES]: sourcesFor("current"),
      "snapshot.sources": sourcesFor("snapshot"),
    });
    releaseWith(debianPackage("one=1:1.0", "two=2.0+b"));
    [requests, damaged, forbidden] = [[], "", ""];
  });
  after(() => {
    server.close();
    rmSync(directory, { recursive: true });
  });

  const releaseWith = (...components: Component[]) =>
    writeFiles(dist("release"), renderSourceFiles("1.2.3", [{ name: "image", components }]));
  const collect = (options: Partial<CollectOptions> = {}) =>
    collectSources({ repository, log: () => {}, ...options });
  const failure = async (work: Promise<void>) => {
    const error = await work.catch((error: unknown) => error);
    expect(error).to.be.instanceOf(ReleaseError);
    return (error as Error).message;
  };
  const verified = async (cwd = dist("release-sources")) =>
    (await execa("sha256sum", ["--check", "SHA256SUMS"], { cwd })).stdout.replaceAll(": OK", "").split("\n");
  const downloads = () => requests.filter((name) => name !== "Sources");
  const FILES = ["one_1.0.dsc", "one_1.0.tar.xz", "two_2.0+b.dsc", "two_2.0+b.tar.xz"];
  const COLLECTED = ["sources.json", ...FILES.map((name) => `debian/${name}`)];

  it("are the exact versions, with those of Built-Using and the copyleft Go modules", async () => {
    const modules = (await modulesOf(await wireguardGo())).filter(({ name }) =>
      name.startsWith("golang.org/x/"),
    );
    const [copyleft, permissive] = modules as [Component, Component];
    releaseWith(debianPackage("one=1:1.0", "two=2.0+b"), { ...copyleft, copyleft: true }, permissive);
    await collect();
    expect(await verified()).to.have.members([...COLLECTED, `go/${copyleft.name}@${copyleft.version}.zip`]);
  });

  it("are downloaded again only if they are missing or incomplete", async () => {
    await collect();
    rmSync(dist("release-sources/debian/one_1.0.dsc"));
    truncateSync(dist("release-sources/debian/two_2.0+b.tar.xz"), 100);
    requests = [];
    await collect();
    expect(downloads()).to.have.members(["one_1.0.dsc", "two_2.0+b.tar.xz"]);
    await execa("dpkg-source", ["--extract", dist("release-sources/debian/two_2.0+b.dsc")], {
      cwd: repository,
    });
  });

  it("are incomplete until every file matches the archive's checksum", async () => {
    damaged = "one_1.0.tar.xz";
    expect(await failure(collect())).to.include("Hash Sum mismatch");
    expect(await failure(writeAssets(dist()))).to.include("make release-sources");
    damaged = "";
    await collect();
    expect(await verified()).to.have.members(COLLECTED);
  });

  it("are collected as far as possible, and every one that is missing is named", async () => {
    const [first, second] = (await modulesOf(await wireguardGo()))
      .filter(({ name }) => name.startsWith("golang.org/x/"))
      .map((one) => ({ ...one, copyleft: true })) as [Component, Component];
    const packages = debianPackage("one=1:1.0", "two=2.0+b", "two=1.0", "removed=1", "unrelated=1");
    releaseWith(packages, { ...first, checksum: "h1:other" }, second);
    [forbidden, damaged] = ["two_2.0+b.tar.xz", "one_1.0.tar.xz"];
    expect(await failure(collect()))
      .to.match(/^ {2}two=2\.0\+b: .*\(403 /m)
      .and.match(/^ {2}one=1:1\.0: .*\(Hash Sum mismatch/m)
      .and.match(/^ {2}removed=1: .*\(404 /m)
      .and.match(/^ {2}two=1\.0: .*\(not in the archive's index/m)
      .and.include(`${first.name}@${first.version} differs`)
      .and.include("APT_SOURCES=FILE")
      .and.not.include("unrelated");
    expect(readdirSync(dist("release-sources"), { recursive: true }))
      .to.include.members(["debian/unrelated_1.tar.xz", `go/${second.name}@${second.version}.zip`])
      .and.not.include("SHA256SUMS");
  });

  it("can come from another archive, if Debian's no longer has a version or its files", async () => {
    releaseWith(debianPackage("one=1:1.0", "two=1.0", "removed=1"));
    expect(await failure(collect()))
      .to.include("two=1.0: https://snapshot.debian.org/package/two/1.0/")
      .and.include("removed=1: https://")
      .and.not.include("one=");
    expect(downloads()).to.include.members(FILES.slice(0, 2));
    await collect({ aptSources: join(repository, "snapshot.sources") });
    expect(await verified()).to.include.members(["debian/two_1.0.dsc", "debian/removed_1.tar.xz"]);
  });

  it("have a size that is known without downloading them", async () => {
    const lines: string[] = [];
    await collect({ sizeOnly: true, log: (line) => lines.push(line) });
    expect([lines, downloads()]).to.deep.equal([["2 Debian source packages have 1 MB."], []]);
  });

  it("are named in SOURCES.md if they cannot be collected, and must be known", () => {
    const script = (name: string): Component => ({
      name,
      version: "1",
      purl: `pkg:npm/${name}@1`,
      copyleft: true,
    });
    releaseWith(script("elkjs"));
    expect(readFileSync(dist("release/SOURCES.md"), "utf8")).to.include("- elkjs 1: https://");
    expect(() => releaseWith(script("other"))).to.throw(ReleaseError, "pkg:npm/other@1");
  });

  it("are published with the release, in files under the limit that restore both", async () => {
    const [limit, image] = [60_000, randomBytes(120_000)];
    writeFiles(dist(), { "release/image": image, "release/exact": image.subarray(0, limit) });
    await collect();
    writeFiles(dist("release-sources"), { "debian/of-an-earlier-release": "" });
    await writeAssets(dist(), limit);
    const cwd = dist("release-assets");
    const names = readdirSync(cwd);
    expect(names).to.include.members(["SOURCES.md", "exact.part02", "cluster-os-sources-02.tar"]);
    for (const name of names) expect(statSync(join(cwd, name)).size, name).to.be.below(limit);

    await execa("sh", ["-ec", "sed -n 's/^Linux, macOS://p' PARTS.txt | sh"], { cwd });
    expect(readFileSync(join(cwd, "image")).equals(image)).to.equal(true);
    mkdirSync(join(cwd, "out"));
    for (const name of names.filter((one) => one.endsWith(".tar")))
      await execa("tar", ["-xf", name, "-C", "out"], { cwd });
    expect(await verified(join(cwd, "out/cluster-os-sources"))).to.have.members(COLLECTED);
    expect(readdirSync(join(cwd, "out/cluster-os-sources/debian"))).to.have.members(FILES);
  });

  it("are not published with another release", async () => {
    await collect();
    releaseWith(debianPackage("one=2:2.0"));
    expect(await failure(writeAssets(dist()))).to.include("make release-sources");
  });
});
