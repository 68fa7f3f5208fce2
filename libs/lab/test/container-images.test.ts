import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { cloneImages, isSameFileSystem } from "../src/drivers/container-images.ts";

const DATABASES = [
  "io.containerd.metadata.v1.bolt/meta.db",
  "io.containerd.snapshotter.v1.overlayfs/metadata.db",
];
const CONTENT = [
  "io.containerd.content.v1.content/blobs/sha256/0a",
  "io.containerd.snapshotter.v1.overlayfs/snapshots/1/fs/pause",
];

describe("cloneImages", () => {
  let directory = "";
  let source = "";
  let memory = "";
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "lab-images-"));
    memory = await mkdtemp("/dev/shm/lab-images-");
    source = join(directory, "source");
    for (const path of [...DATABASES, ...CONTENT]) {
      await mkdir(dirname(join(source, path)), { recursive: true });
      await writeFile(join(source, path), path);
    }
  });
  afterEach(() => Promise.all([directory, memory].map((path) => rm(path, { recursive: true }))));

  it("shares blobs and layers, and gives each node its own databases", async () => {
    const target = join(directory, "node");
    expect(await isSameFileSystem(source, target)).to.equal(true);
    await cloneImages(source, target);
    for (const path of CONTENT) expect((await stat(join(target, path))).nlink, path).to.equal(2);
    for (const path of DATABASES) {
      expect(await readFile(join(target, path), "utf8")).to.equal(path);
      await writeFile(join(target, path), "changed");
      expect(await readFile(join(source, path), "utf8")).to.equal(path);
    }
  });

  it("copies everything to another file system", async () => {
    const target = join(memory, "node");
    expect(await isSameFileSystem(source, target)).to.equal(false);
    await cloneImages(source, target);
    for (const path of [...DATABASES, ...CONTENT])
      expect(await readFile(join(target, path), "utf8")).to.equal(path);
  });

  it("discards what an interrupted clone left", async () => {
    await mkdir(join(directory, "node.draft/partial"), { recursive: true });
    await cloneImages(source, join(directory, "node"));
    expect(await readdir(join(directory, "node"))).to.deep.equal(await readdir(source));
  });
});
