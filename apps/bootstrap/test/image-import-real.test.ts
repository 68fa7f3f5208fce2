import { hash, randomBytes } from "node:crypto";
import { existsSync, globSync } from "node:fs";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { digestHex, type ImportedImage } from "@cluster-os/api";
import type { NodeId } from "@cluster-os/identity";
import { Timeouts } from "@cluster-os/std";
import { waitFor, writeFileAtomic } from "@cluster-os/std/drivers";
import { testImage, type Files } from "@cluster-os/tools/image-archive";
import { expect } from "chai";
import { execa } from "execa";
import { Blobs } from "../src/images/blobs.ts";
import { Containerd } from "../src/images/containerd.ts";
import { importImages } from "../src/images/importer.ts";
import { runtimeOf, type Runtime } from "../src/images/runtime.ts";

describe("imported images with a real containerd", function () {
  this.timeout(120_000);
  const stopping = new AbortController();
  const { signal } = stopping;
  const listed: ImportedImage[] = [];
  let directory: string;
  let daemon: Promise<unknown> | undefined;
  let runtime: Runtime;
  let blobs: Blobs;

  const ctr = async (...args: string[]) =>
    (await execa(runtime.ctr[0], [...runtime.ctr.slice(1), "--namespace=k8s.io", ...args])).stdout;
  const apply = (...images: ImportedImage[]) =>
    importImages(images, { containerd: new Containerd(runtime, Timeouts.DEFAULT), blobs }, signal);
  const unpacked = (name: string) => globSync(`${runtime.root}/*overlayfs/snapshots/*/fs/${name}`);

  function blobsOf(node: string, holder?: Blobs): Blobs {
    return new Blobs({
      runtime: { root: join(directory, node, "root"), stateDirectory: join(directory, node) },
      holders: () => [{ nodeId: "" as NodeId, name: "holder", address: "" }],
      request: (_, request) => holder?.serve(request, listed) ?? expect.fail("no holder"),
    });
  }
  async function upload(name: string, files: Files, isDamaged = false): Promise<ImportedImage> {
    const { digest, manifest, config, layer } = await testImage(files);
    for (const blob of [manifest, config, layer]) {
      const content = isDamaged && blob === layer ? randomBytes(blob.length) : blob;
      await writeFileAtomic(join(directory, "server/staging", hash("sha256", blob)), content, {
        mode: 0o600,
      });
    }
    const image = { name: `example.org/${name}:1`, digest, sizeBytes: layer.length };
    listed.push(image);
    return image;
  }

  before(async function () {
    const { stdout: tree } = await execa(join(import.meta.dirname, "../../../tools/root-tree/build.sh"), [
      "--path",
    ]);
    if (process.getuid?.() !== 0 || !existsSync(tree)) {
      console.log("      skipped: needs root, and a tree of tools/root-tree/build.sh");
      return this.skip();
    }
    // In memory, because each import flushes the file system.
    directory = await mkdtemp("/dev/shm/image-import-");
    daemon = execa(join(import.meta.dirname, "containerd.sh"), [tree, directory], {
      cancelSignal: signal,
      killSignal: "SIGKILL",
      reject: false,
    });
    const libraries = `${tree}/usr/lib/x86_64-linux-gnu`;
    runtime = {
      ...runtimeOf("kubeadm"),
      ctr: [
        `${libraries}/ld-linux-x86-64.so.2`,
        "--library-path",
        libraries,
        `${tree}/usr/bin/ctr`,
        `--address=${directory}/socket`,
      ],
      root: join(directory, "root"),
      stateDirectory: directory,
    };
    blobs = blobsOf(".", blobsOf("server"));
    await waitFor(async () => existsSync(join(directory, "socket")), {
      what: "containerd",
      timeoutMs: 60_000,
      everyMs: 50,
    });
  });
  after(async () => {
    stopping.abort();
    if (await daemon) await rm(directory, { recursive: true });
  });

  it("fetches and pins an image, and serves it to a later node without a second copy", async () => {
    const image = await upload("app", { large: randomBytes(5_000_000) });
    expect(await apply(image)).to.deep.equal([{ name: image.name, digest: image.digest }]);
    expect(await ctr("images", "list")).to.match(/app:1 .*pinned=pinned/);
    expect(await readdir(join(directory, "staging"))).to.deep.equal([]);
    expect((await blobsOf("late", blobs).gather(image, signal)).files).to.have.length(3);
    const unlisted = blobs.serve({ image: image.digest, blob: image.digest, offset: 0 }, []);
    expect(await unlisted.then(() => "served", String)).to.contain("blob not found");
  });

  it("stores another architecture's variant without importing it, until its image is removed", async () => {
    const { digest, sizeBytes, name } = await upload("foreign", { program: "arm" });
    const image = { name, digest: `sha256:${"0".repeat(64)}`, sizeBytes };
    listed.splice(-1, 1, { ...image, variants: [{ architecture: "arm64", digest, sizeBytes }] });
    const [later, staged] = [Date.now() + 86_400_000, () => readdir(join(directory, "staging"))];
    await blobs.sweep(later, (await blobs.retain(listed, "amd64", signal)).files);
    expect(await staged()).to.have.length(3);
    expect((await blobsOf("arm", blobs).gather({ digest, sizeBytes }, signal)).files).to.have.length(3);
    await blobs.sweep(later, (await blobs.retain([], "amd64", signal)).files);
    expect(await staged()).to.deep.equal([]);
  });

  it("replaces and removes images, and continues after a damaged one", async () => {
    await apply(await upload("app", { version: "1" }));
    const second = await upload("app", { version: "2" });
    const [damaged] = await apply(await upload("damaged", { data: "" }, true), second);
    expect(damaged?.problem).to.contain("holder: its copy is damaged");
    expect(await ctr("images", "list", "--quiet")).to.equal(
      `${second.name}\nexample.org/app@${second.digest}`,
    );
    // The name that the CRI plugin adds on a node.
    const id = `sha256:${"1".repeat(64)}`;
    await ctr("images", "tag", second.name, id);
    await ctr("images", "label", "--replace-all", id, "other=label");
    await apply();
    expect(await ctr("images", "list", "--quiet")).to.equal("");
  });

  it("unpacks an image again after a power cut, and keeps the leases of pods", async () => {
    const image = await upload("cut", { program: "intact" });
    await apply(image);
    for (const name of (await ctr("images", "list", "--quiet")).split("\n"))
      await ctr("images", "label", "--replace-all", name, "other=label");
    await writeFile(join(directory, "started", digestHex(image.digest)), "another boot");
    for (const file of unpacked("program")) await writeFile(file, "");
    await ctr("leases", "create", "--id=killed");
    await ctr("leases", "create", "--id=pod", "--expires=0");
    await apply(image);
    expect(await Promise.all(unpacked("program").map((file) => readFile(file, "utf8")))).to.deep.equal([
      "intact",
    ]);
    expect(await ctr("leases", "list", "--quiet")).to.equal("pod");
  });
});
