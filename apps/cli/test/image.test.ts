import { randomBytes } from "node:crypto";
import { mkdtemp, readdir, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { gzipSync, zstdCompressSync } from "node:zlib";
import {
  IMAGE_REPORT_ANNOTATION,
  MAX_IMAGE_BYTES,
  MAX_IMPORTED_IMAGES,
  variantFor,
  type Architecture,
  type ImportedImage,
} from "@cluster-os/api";
import {
  blobPath,
  descriptorOf,
  dockerFiles,
  MANIFEST_TYPE,
  ociFiles,
  tarOf,
  testImage,
  type Files,
  type TestImage,
} from "@cluster-os/tools/image-archive";
import { expect } from "chai";
import { execa } from "execa";
import { architecturesOf, entriesOf, stateOn, withImages } from "../src/commands/image/cluster.ts";
import { fullName, readImages } from "../src/commands/image/read.ts";
import { uploadBlobs, type UploadTarget } from "../src/commands/image/upload.ts";

const NAME = "example.org/app:1";

describe("cluster-os image", function () {
  this.timeout(60_000);
  let directory: string;
  let file: string;
  let image: TestImage;

  async function read(archive: Buffer, name?: string) {
    await writeFile(file, archive);
    return readImages(file, name);
  }
  const failure = (attempt: Promise<unknown>) => attempt.then(() => "accepted", String);
  const overwrite = (bytes: Buffer, at: number) => Buffer.from(bytes).fill("damage", at, at + 6);

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), "image-"));
    file = join(directory, "archive");
    image = await testImage({ data: randomBytes(2_500_000) });
  });
  after(() => rm(directory, { recursive: true }));

  it("reads an OCI archive, plain or compressed", async () => {
    const archive = await tarOf({ empty: "", ...ociFiles(image, NAME) });
    for (const bytes of [archive, gzipSync(archive), zstdCompressSync(archive)])
      expect((await read(bytes))[0]).to.include({ name: NAME, digest: image.digest });
  });

  it("reads every tag of a Docker archive", async () => {
    const names = [NAME, "localhost/app:2"];
    expect((await read(await tarOf(dockerFiles(image, ...names)))).map(({ name }) => name)).to.deep.equal(
      names,
    );
  });

  it("takes amd64 from an index whose other platforms were not saved", async () => {
    const entry = (blob: Buffer, architecture: string) => ({
      ...descriptorOf(MANIFEST_TYPE, blob),
      platform: { os: "linux", architecture },
    });
    const manifest = Buffer.from(
      JSON.stringify({ manifests: [entry(Buffer.from("{}"), "arm64"), entry(image.manifest, "amd64")] }),
    );
    const archive = await tarOf({ ...ociFiles(image), ...ociFiles({ ...image, manifest }) });
    expect((await read(archive, NAME))[0]).to.include({ name: NAME, digest: image.digest });
  });

  describe("in a cluster with both architectures", () => {
    const BOTH = ["amd64", "arm64"] as const;
    let arm: TestImage;
    before(async () => (arm = await testImage({ data: "arm" }, "arm64")));

    function multiPlatform() {
      const manifests = Object.entries({ arm64: arm, amd64: image }).map(([architecture, { manifest }]) => ({
        ...descriptorOf(MANIFEST_TYPE, manifest),
        platform: { os: "linux", architecture },
      }));
      const manifest = Buffer.from(JSON.stringify({ manifests }));
      return { ...ociFiles(arm), ...ociFiles(image), ...ociFiles({ ...image, manifest }, NAME) };
    }
    async function entryOf(files: Files, wanted: readonly Architecture[] = BOTH): Promise<ImportedImage> {
      await writeFile(file, await tarOf(files));
      return entriesOf(await readImages(file, undefined, wanted))[0] ?? expect.fail("no image");
    }
    const nodeWith = (architecture: string, digest: string) => ({
      metadata: {
        name: "n",
        annotations: { [IMAGE_REPORT_ANNOTATION]: JSON.stringify([{ name: NAME, digest }]) },
      },
      status: { nodeInfo: { architecture }, conditions: [{ type: "Ready", status: "True" }] },
    });

    it("lists both variants, with the one for older nodes in front", async () => {
      const entry = await entryOf(multiPlatform());
      expect(entry.digest).to.equal(image.digest);
      expect(BOTH.map((one) => variantFor(entry, one)?.digest)).to.deep.equal([image.digest, arm.digest]);
      const nodes = [
        nodeWith("amd64", image.digest),
        nodeWith("arm64", arm.digest),
        nodeWith("arm64", image.digest),
      ];
      expect(nodes.map((node) => stateOn(node, entry).state)).to.deep.equal([
        "present",
        "present",
        "pending",
      ]);
      expect(architecturesOf(nodes)).to.deep.equal(BOTH);
    });

    it("leaves out a variant that no node runs or that was not saved, but rejects a damaged one", async () => {
      const { [blobPath(arm.layer)]: _layer, ...pulled } = multiPlatform();
      for (const entry of [await entryOf(multiPlatform(), ["amd64"]), await entryOf(pulled)])
        expect(entry).to.have.all.keys("name", "digest", "sizeBytes").and.include({ digest: image.digest });
      expect(await failure(entryOf(pulled, ["arm64"]))).to.contain("is missing");
      expect(await failure(entryOf({ ...pulled, [blobPath(arm.layer)]: "other" }))).to.contain(
        "wrong checksum",
      );
    });

    it("reports the nodes for which an image has no variant", async () => {
      for (const files of [ociFiles(arm, NAME), dockerFiles(arm, NAME)]) {
        const { state, problem } = stateOn(nodeWith("amd64", image.digest), await entryOf(files));
        expect(state).to.equal("unsupported");
        expect(problem).to.match(/no variant for amd64.*kubernetes.io\/arch: arm64$/);
      }
    });
  });

  it("reads a layer of several zstd frames", async () => {
    const frames = [image.plainLayer.subarray(0, 512), image.plainLayer.subarray(512)];
    const layer = Buffer.concat(frames.map((frame) => zstdCompressSync(frame)));
    const layers = [descriptorOf("application/vnd.oci.image.layer.v1.tar+zstd", layer)];
    const manifest = Buffer.from(JSON.stringify({ ...JSON.parse(image.manifest.toString()), layers }));
    const archive = await tarOf(ociFiles({ ...image, manifest, layer }, NAME));
    expect(await read(archive)).to.have.length(1);
    expect(await failure(read(overwrite(archive, 1_000_000)))).to.contain("wrong checksum");
  });

  it("completes names as the kubelet does", () => {
    expect(fullName("app")).to.match(/^[a-z.]+\/library\/app:latest$/);
    expect(fullName("lab/app:1")).to.match(/^[a-z.]+\/lab\/app:1$/);
    expect(fullName("example.org:5000/app")).to.equal("example.org:5000/app:latest");
  });

  it("rejects archives that are truncated or overwritten", async () => {
    const [oci, docker] = [await tarOf(ociFiles(image, NAME)), await tarOf(dockerFiles(image, NAME))];
    for (const whole of [oci, docker, gzipSync(oci), zstdCompressSync(docker)])
      for (const at of [0, 100, 1_200_000])
        for (const bytes of [whole.subarray(0, at), overwrite(whole, at)])
          expect(await failure(read(bytes)), `at ${at}`).to.match(/damaged.*nothing was changed/);
  });

  it("explains other problems with an archive", async () => {
    const { [blobPath(image.layer)]: _layer, ...incomplete } = ociFiles(image, NAME);
    for (const [files, message] of [
      [incomplete, "is missing"],
      [{ "etc/hostname": "a container's files" }, "neither index.json"],
      [ociFiles(await testImage({ data: "" }, "arm64"), NAME), "linux/arm64"],
      [ociFiles(image), "has no name"],
      [ociFiles(image, "My App"), "lower-case"],
      [ociFiles(image, "registry.local/pause:3.10"), "reserved"],
    ] as const)
      expect(await failure(read(await tarOf(files)))).to.contain(message);
    expect(await failure(readImages(directory))).to.contain("not a regular file");
    await truncate(file, MAX_IMAGE_BYTES + 1);
    expect(await failure(readImages(file))).to.contain("over the limit");
  });

  it("stages all blobs, or none if the file has changed since the check", async () => {
    const staging = join(directory, "staging");
    const host: UploadTarget["host"] = {
      async capture([program = "", ...args], options) {
        // The result must not depend on this host's free space.
        if (program === "stat") return { exitCode: 0, stdout: "4096 100000 100000", stderr: "" };
        const {
          exitCode = 1,
          stdout,
          stderr,
        } = await execa(program, args, { input: options?.input ?? "", reject: false });
        return { exitCode, stdout, stderr };
      },
    };
    const archive = await tarOf(ociFiles(image, NAME));
    const images = await read(archive);
    const upload = () => uploadBlobs(file, images, { host, program: "cluster-os", staging });
    await writeFile(file, overwrite(archive, 1_000_000));
    expect(await failure(upload())).to.contain("cannot copy");
    expect(await readdir(staging)).to.deep.equal([]);
    await writeFile(file, archive);
    await upload();
    expect(await readdir(staging)).to.have.members(
      [image.manifest, image.config, image.layer].map((blob) => basename(blobPath(blob))),
    );
  });

  it("replaces an image in a full list, but adds none", () => {
    const entry = (tag: number) => ({ name: `${NAME}${tag}`, digest: image.digest, sizeBytes: 1 });
    const full = Array.from({ length: MAX_IMPORTED_IMAGES }, (_, tag) => entry(tag));
    expect(withImages(full, [entry(0)])).to.deep.equal(full);
    expect(() => withImages(full, [entry(100)])).to.throw("at most");
  });

  it("does not count a node that has another version", () => {
    const wanted = { name: NAME, digest: image.digest, sizeBytes: 1 };
    const state = (change: object, status = "True") => {
      const annotations = { [IMAGE_REPORT_ANNOTATION]: JSON.stringify([{ ...wanted, ...change }]) };
      return stateOn(
        { metadata: { name: "n", annotations }, status: { conditions: [{ type: "Ready", status }] } },
        wanted,
      ).state;
    };
    expect([
      state({}),
      state({ digest: "old" }),
      state({ digest: "old" }, "Unknown"),
      state({ problem: "full" }),
    ]).to.deep.equal(["present", "pending", "down", "failed"]);
  });
});
