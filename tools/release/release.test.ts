import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, utimesSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Ajv } from "ajv";
import addFormats from "ajv-formats";
import { expect } from "chai";
import { execa } from "execa";
import { writeBundle } from "./bundle.ts";
import { ReleaseError } from "./error.ts";
import {
  addArm64,
  createCheckout,
  createDisk,
  createIso,
  createPackage,
  createUsbImage,
  PACKAGES,
  TEMPLATE,
  writeFiles,
} from "./fixture.ts";
import { release, SBOM, type ReleaseOptions } from "./release.ts";
import { fingerprintOf, VERIFY_ARGUMENTS } from "./sign.ts";

interface Sbom {
  components: { "bom-ref": string; hashes?: { content: string }[] }[];
  dependencies: { ref: string; dependsOn: string[] }[];
}

const DEBS = PACKAGES.map((name) => `${name}_1.2.3_amd64.deb`);
const IMAGES = [
  "cluster-os-node.qcow2",
  "cluster-os-node.raw.gz",
  "cluster-os-usb.img.gz",
  "cluster-os-installer.iso",
];
const BUNDLE = "cluster-os-1.2.3.bundle";
const DOCUMENTS = [SBOM, "debian-packages.tsv", "sources.json", "SOURCES.md"];
const JOIN_KEY = Buffer.alloc(32, 7).toString("base64");
const WITH_KEY = `${TEMPLATE}joinKey: ${JOIN_KEY}\n`;

describe("a release", function () {
  this.timeout(600_000);
  let directory = "";
  let checkout = "";
  const dist = (...path: string[]) => join(checkout, "dist", ...path);

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), "cluster-os-release-"));
    checkout = join(directory, "a checkout");
    await createCheckout(join(directory, "built"));
  });
  beforeEach(() => {
    rmSync(checkout, { recursive: true, force: true });
    cpSync(join(directory, "built"), checkout, { recursive: true, preserveTimestamps: true });
    writeFiles(dist("release"), { previous: "" });
  });
  after(() => rmSync(directory, { recursive: true }));

  const run = (options: Partial<ReleaseOptions> = {}) =>
    release({
      repository: checkout,
      signingKey: undefined,
      buildPackages: async (_, out) => cpSync(join(checkout, "current"), out, { recursive: true }),
      log: () => {},
      ...options,
    });

  /** Returns the message of a run that must fail and leave dist/ as it was. */
  const rejection = async (options: Partial<ReleaseOptions> = {}) => {
    const before = readdirSync(dist(), { recursive: true });
    const error = await run(options).catch((error: unknown) => error);
    expect(error).to.be.instanceOf(ReleaseError);
    expect(readdirSync(dist(), { recursive: true })).to.deep.equal(before);
    return (error as Error).message;
  };

  it("has the packages of other Kubernetes versions beside the bundle, if asked", async () => {
    const nameOf = (minor: string) => `cluster-os-kubernetes_1.2.3~k${minor.slice(1)}.0_amd64.deb`;
    const build = async (minor: string, out: string) => {
      cpSync(dist("cluster-os-kubernetes_1.2.3_amd64.deb"), join(out, nameOf(minor)));
      return join(out, nameOf(minor));
    };
    const minors = ["v1.35", "v1.36"];
    await run({ kubernetes: { minors, build } });
    const checked = await execa("sha256sum", ["--check", "--strict", "SHA256SUMS"], { cwd: dist("release") });
    const sbom = JSON.parse(readFileSync(dist("release", SBOM), "utf8")) as Sbom;
    for (const name of minors.map(nameOf)) {
      expect(checked.stdout).to.include(`${name}: OK`);
      expect(sbom.dependencies.find(({ ref }) => ref === name)?.dependsOn.join()).to.include("pkg:golang/");
      expect((await execa("tar", ["--list", "--file", dist("release", BUNDLE)])).stdout).to.not.include(name);
    }
  });

  it("has every output, checksums, and an SBOM that the official schema accepts", async () => {
    await run();
    expect(readdirSync(dist("release"))).to.have.members([
      ...DEBS,
      ...IMAGES,
      BUNDLE,
      ...DOCUMENTS,
      "SHA256SUMS",
    ]);
    const checked = await execa("sha256sum", ["--check", "--strict", "SHA256SUMS"], { cwd: dist("release") });
    expect(checked.stdout.split("\n")).to.have.members(
      [...DEBS, ...IMAGES, BUNDLE, ...DOCUMENTS].map((name) => `${name}: OK`),
    );

    const sbom = JSON.parse(readFileSync(dist("release", SBOM), "utf8")) as Sbom;
    const errorsOf = await cycloneDxValidator();
    expect(errorsOf(sbom)).to.equal(null);
    expect(errorsOf({ ...sbom, components: [{ name: "no type" }] })).not.to.equal(null);

    const inside = (name: string) => sbom.dependencies.find(({ ref }) => ref === name)?.dependsOn ?? [];
    for (const image of IMAGES) {
      const library = "pkg:deb/debian/libstdc%2B%2B6@14.2.0-19?arch=amd64&distro=debian-13&upstream=gcc-14";
      expect(inside(image)).to.have.members([...DEBS, library]);
    }
    expect(inside("cluster-os_1.2.3_amd64.deb").join())
      .to.match(/pkg:npm\/execa@\d/)
      .and.match(/pkg:generic\/node@\d/);
    expect(inside("cluster-os_1.2.3_amd64.deb").join()).not.to.include("mocha");
    expect(inside("cluster-os-kubernetes_1.2.3_amd64.deb").join())
      .to.include("pkg:golang/golang.zx2c4.com/wireguard@")
      .and.include("pkg:golang/stdlib@1.");
    const references = sbom.components.map((component) => component["bom-ref"]);
    expect(references).to.have.members([...new Set(sbom.dependencies.flatMap(({ dependsOn }) => dependsOn))]);
  });

  it("lists the exact Debian packages of each image, and their sources", async () => {
    await run();
    const [, row = ""] = readFileSync(dist("release/debian-packages.tsv"), "utf8").split("\n");
    const fields = row.split("\t");
    expect(fields.pop()?.split(" ")).to.have.members(IMAGES);
    expect(fields).to.deep.equal(["libstdc++6", "14.2.0-19", "amd64", "gcc-14=14.2.0-19", "glibc=2.41-1"]);
    expect(JSON.parse(readFileSync(dist("release/sources.json"), "utf8"))).to.deep.include({
      debian: ["gcc-14=14.2.0-19", "glibc=2.41-1"],
    });
  });

  it("has the ARM64 outputs too if they are in dist, with both architectures in one bundle", async () => {
    await addArm64(checkout);
    const compared: string[] = [];
    await run({
      buildPackages: async (_, out, architecture) => {
        compared.push(architecture);
        cpSync(join(checkout, "current"), out, { recursive: true });
      },
    });
    expect(compared).to.deep.equal(["amd64", "arm64"]);
    const debs = DEBS.map((name) => name.replace("amd64", "arm64"));
    const images = ["cluster-os-node-arm64.qcow2", "cluster-os-node-arm64.raw.gz"];
    const checked = await execa("sha256sum", ["--check", "--strict", "SHA256SUMS"], { cwd: dist("release") });
    expect(checked.stdout.split("\n")).to.have.members(
      [...DEBS, ...debs, ...IMAGES, ...images, BUNDLE, ...DOCUMENTS].map((name) => `${name}: OK`),
    );
    expect(
      (await execa("tar", ["--list", "--file", dist("release", BUNDLE)])).stdout.split("\n"),
    ).to.have.members(["manifest.json", ...PACKAGES.flatMap((name) => [`${name}.deb`, `arm64/${name}.deb`])]);
    const { dependencies } = JSON.parse(readFileSync(dist("release", SBOM), "utf8")) as Sbom;
    expect(dependencies.find(({ ref }) => ref === images[0])?.dependsOn).to.have.members([
      ...debs,
      "pkg:deb/debian/libstdc%2B%2B6@14.2.0-19?arch=arm64&distro=debian-13&upstream=gcc-14",
    ]);
  });

  it("has no bundle with a package whose architecture lacks cluster-os", async () => {
    await addArm64(checkout);
    const debs = ["cluster-os_1.2.3_amd64.deb", "cluster-os-slurm_1.2.3_arm64.deb"].map((name) => dist(name));
    expect(await writeBundle(dist("a.bundle"), debs).catch(String)).to.include(
      "is for arm64. Add the package",
    );
  });

  it("has no bundle that is too large for the nodes", async () => {
    truncateSync(dist(DEBS[0] ?? ""), 2 ** 31);
    const error = await writeBundle(dist("a.bundle"), [dist(DEBS[0] ?? "")]).catch((error: unknown) => error);
    expect(String(error)).to.include("2048 MiB").and.include("DEBIAN=1");
  });

  it("is signed so that ssh-keygen accepts it, and rejects changed checksums", async () => {
    const signingKey = join(checkout, "key");
    await execa("ssh-keygen", ["-t", "ed25519", "-N", "", "-f", signingKey]);
    await run({ signingKey });
    const verify = (input: string) =>
      execa("ssh-keygen", VERIFY_ARGUMENTS, { cwd: dist("release"), input, reject: false });
    const checksums = readFileSync(dist("release/SHA256SUMS"), "utf8");
    const good = await verify(checksums);
    expect(good.exitCode).to.equal(0);
    expect(good.stdout).to.include(await fingerprintOf(signingKey));
    expect((await verify(`0${checksums}`)).exitCode).not.to.equal(0);
  });

  it("leaves dist/release alone if it has another name", async () => {
    await run({ name: "test-release" });
    expect(readdirSync(dist("test-release"))).to.include.members([...IMAGES, "SHA256SUMS"]);
    expect(readdirSync(dist("release"))).to.deep.equal(["previous"]);
  });

  it("is not created if signing fails", async () => {
    writeFiles(checkout, { key: "not a key" });
    expect(await rejection({ signingKey: join(checkout, "key") })).to.include("Could not sign");
  });

  it("does not repeat a key that was given in place of its path", async () => {
    const env = { SIGNING_KEY: "b3BlbnNzaC1rZXktdjE" };
    const { exitCode, all } = await execa(process.execPath, [join(import.meta.dirname, "main.ts")], {
      env,
      all: true,
      reject: false,
    });
    expect(exitCode).to.equal(1);
    expect(all).to.include("SIGNING_KEY is not the path").and.not.include(env.SIGNING_KEY);
  });

  it("leaves nothing when it is interrupted", async () => {
    const stop = new AbortController();
    const log = (line: string) =>
      void (line.startsWith("Reading") && stop.abort(new ReleaseError("stopped")));
    expect(await rejection({ signal: stop.signal, log })).to.equal("stopped");
  });

  const rejected: [string, () => unknown, RegExp][] = [
    [
      "missing outputs",
      () => ["cluster-os-node.qcow2", "cluster-os-installer.iso"].forEach((name) => rmSync(dist(name))),
      /qcow2 is missing.*make image\n.*iso is missing.*make usb/,
    ],
    [
      "ARM64 packages without their image",
      () => writeFiles(dist(), { "cluster-os_1.2.3_arm64.deb": "" }),
      /cluster-os-node-arm64.qcow2 is missing.*make image ARCH=arm64/,
    ],
    [
      "a package that differs from the source",
      () => writeFiles(checkout, { "current/cluster-os_1.2.3_amd64.deb": "newer" }),
      /cluster-os_1.2.3_amd64.deb is stale.*make node/,
    ],
    [
      "an image with an older build of a package",
      () => createPackage(checkout, "cluster-os-slurm", "second"),
      /is stale: its \/usr\/share\/cluster-os-slurm\/file/,
    ],
    [
      "an image that is older than its recipe",
      () => utimesSync(dist("cluster-os-installer.iso"), 0, 0),
      /iso is stale: infra\/image\/cluster-os.yaml is newer/,
    ],
    [
      "a USB image with a join key in UTF-16",
      () => createUsbImage(checkout, { "cluster-os.yaml": Buffer.from(`\uFEFF${WITH_KEY}`, "utf16le") }),
      /usb.img.gz contains a join key.*make usb/,
    ],
    [
      "a USB image with a join key in its system",
      () => createUsbImage(checkout, {}, { "etc/cluster-os/cluster-os.yaml": WITH_KEY }),
      /usb.img.gz contains a join key/,
    ],
    [
      "a USB image with logs",
      () => createUsbImage(checkout, { "logs/install.log": "x" }),
      /contains logs\/install.log/,
    ],
    [
      "a truncated USB image",
      () => truncateSync(dist("cluster-os-usb.img.gz"), 2000),
      /usb.img.gz cannot be read/,
    ],
    [
      "an ISO built with CONFIG",
      () => createIso(checkout, { "cluster-os.yaml": "wifi: { ssid: home, password: private }\n" }),
      /iso has a cluster-os.yaml .* built with CONFIG/,
    ],
    [
      "a disk image with a join key",
      () => createDisk(checkout, { "etc/cluster-os/cluster-os.yaml": WITH_KEY }),
      /raw.gz contains a join key.*make image/,
    ],
    [
      "a disk image with a node's identity",
      () => createDisk(checkout, { "var/lib/cluster-os/identity": "secret" }),
      /contains \/var\/lib\/cluster-os\/identity/,
    ],
    [
      "a qcow2 image that was written to",
      () => execa("qemu-io", ["-c", "write 2M 4k", dist("cluster-os-node.qcow2")]),
      /differs from the qcow2 image/,
    ],
  ];
  for (const [what, arrange, message] of rejected) {
    it(`rejects ${what}`, async () => {
      await arrange();
      expect(await rejection())
        .to.match(message)
        .and.not.include(JOIN_KEY);
    });
  }
});

async function cycloneDxValidator() {
  const { stdout } = await execa("go", ["mod", "download", "-json", "github.com/CycloneDX/cyclonedx-go"], {
    cwd: join(import.meta.dirname, "schema"),
  });
  const { Dir } = JSON.parse(stdout) as { Dir: string };
  const schema = (name: string) => JSON.parse(readFileSync(join(Dir, "schema", name), "utf8")) as object;
  const ajv = new Ajv({ strict: false, formats: { "iri-reference": true, "idn-email": true } });
  addFormats.default(ajv);
  ajv.addSchema([schema("spdx.schema.json"), schema("jsf-0.82.schemax.json")]);
  const validate = ajv.compile(schema("bom-1.6.schema.json"));
  return (document: object) => (validate(document) === true ? null : validate.errors);
}
