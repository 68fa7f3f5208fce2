import { hash } from "node:crypto";
import { mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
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
