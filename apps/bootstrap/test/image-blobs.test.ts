import { hash } from "node:crypto";
import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ImportedImage } from "@cluster-os/api";
import type { NodeId } from "@cluster-os/identity";
import { testImage } from "@cluster-os/tools/image-archive";
import { expect } from "chai";
import { Blobs } from "../src/images/blobs.ts";

describe("the variants of another architecture", () => {
  let directory: string;
  before(async () => void (directory = await mkdtemp(join(tmpdir(), "image-blobs-"))));
  after(() => rm(directory, { recursive: true }));

  it("are fetched after one that fails, whose blobs survive the clean-up", async () => {
    const [absent, partial, whole] = await Promise.all([
      testImage({ program: "absent" }),
      testImage({ program: "partial" }),
      testImage({ program: "whole" }),
    ]);
    const available = [partial.manifest, partial.config, whole.manifest, whole.config, whole.layer];
    const served = new Map(available.map((blob) => [hash("sha256", blob), blob]));
    const blobs = new Blobs({
      runtime: { root: join(directory, "root"), stateDirectory: directory },
      holders: () => [{ nodeId: "" as NodeId, name: "holder", address: "" }],
      request: async (_, { blob, offset }) =>
        served.get(blob.slice("sha256:".length))?.subarray(offset) ?? expect.fail("blob not found"),
    });
    const images = [absent, partial, whole].map(({ digest }, index): ImportedImage => ({
      name: `example.org/app:${index}`,
      digest: `sha256:${"0".repeat(64)}`,
      sizeBytes: 1,
      variants: [{ architecture: "arm64", digest, sizeBytes: 1 }],
    }));

    const { files, problems } = await blobs.retain(images, "amd64", new AbortController().signal);
    expect(problems.map((problem) => problem.split(": ")[0])).to.deep.equal([absent.digest, partial.digest]);
    await writeFile(join(directory, "staging/abandoned"), "");
    await blobs.sweep(Date.now() + 86_400_000, files);
    expect(await readdir(join(directory, "staging"))).to.have.members([...served.keys()]);
  });
});

describe("a node that has not read the new list of images", () => {
  let directory: string;
  beforeEach(async () => void (directory = await mkdtemp(join(tmpdir(), "image-blobs-"))));
  afterEach(() => rm(directory, { recursive: true }));

  const STAGING = "staging";
  const CONTENT = "io.containerd.content.v1.content/blobs/sha256";

  /** Stores an image's manifest and layer in the given directories, and requests the layer. */
  async function requestLayer(manifestIn: string, layerIn: string) {
    const { digest, manifest, layer } = await testImage({ program: "new" });
    for (const [place, blob] of [
      [manifestIn, manifest],
      [layerIn, layer],
    ] as const) {
      await mkdir(join(directory, place), { recursive: true });
      await writeFile(join(directory, place, hash("sha256", blob)), blob);
    }
    const blobs = new Blobs({
      runtime: { root: directory, stateDirectory: directory },
      holders: () => [],
      request: () => expect.fail("no request is needed"),
    });
    const request = { image: digest, blob: `sha256:${hash("sha256", layer)}`, offset: 0 };
    return blobs.serve(request, []).then(
      (bytes) => (Buffer.from(bytes).equals(layer) ? "the layer" : "other bytes"),
      (error: Error) => error.message,
    );
  }

  it("serves an upload", async () => {
    expect(await requestLayer(STAGING, STAGING)).to.equal("the layer");
  });

  it("serves nothing from containerd", async () => {
    expect(await requestLayer(CONTENT, CONTENT)).to.equal("blob not found");
  });

  it("serves nothing from containerd that a staged manifest names", async () => {
    expect(await requestLayer(STAGING, CONTENT)).to.equal("blob not found");
  });
});
