import { createHash } from "node:crypto";
import { chmod, mkdir, mkdtemp, readFile, rm, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { keyOf } from "../deb/cache.ts";
import { cachedLayer, writeLayeredImage } from "./layered-image.ts";
import { npmClosure } from "./npm-closure.ts";

describe("the build of cluster-os-jupyter", () => {
  let directory = "";
  beforeEach(async () => (directory = await mkdtemp(join(tmpdir(), "cluster-os-jupyter-"))));
  afterEach(() => rm(directory, { recursive: true }));

  async function write(path: string, content: string): Promise<string> {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, content);
    return path;
  }

  const layerWith = (name: string) =>
    cachedLayer(join(directory, "cache"), keyOf(name), async (root) =>
      dirname(await write(join(root, name), name)),
    );

  it("packs a layer once", async () => {
    const first = await layerWith("a");
    expect(
      await cachedLayer(join(directory, "cache"), keyOf("a"), () => expect.fail("packed again")),
    ).to.deep.equal(first);
    expect(first.digest).to.equal(
      `sha256:${createHash("sha256")
        .update(await readFile(first.file))
        .digest("hex")}`,
    );
  });

  it("keeps the file times of a Debian root, and drops its setuid bits and devices", async () => {
    const root = join(directory, "debian");
    await chmod(await write(join(root, "su"), ""), 0o4755);
    await utimes(join(root, "su"), 1e9, 1e9);
    await write(join(root, "dev/null"), "");
    const { file } = await cachedLayer(join(directory, "cache"), keyOf("debian"), () =>
      Promise.resolve(root),
    );
    const { stdout } = await execa("tar", ["--utc", "-tvf", file]);
    expect(stdout)
      .to.match(/^-rwxr-xr-x .* 2001-09-09 .*\/su$/m)
      .and.not.include("null");
  });

  it("writes an image with its layers in order, its user and its reference", async () => {
    const layers = [await layerWith("lower"), await layerWith("upper")];
    const file = join(directory, "out/image.tar");
    await writeLayeredImage(
      { reference: "registry.local/one:1", layers, config: { User: "65532", Env: [] } },
      file,
    );
    const read = async (member: string): Promise<unknown> =>
      JSON.parse((await execa("tar", ["-xOf", file, member])).stdout);
    const blob = ({ digest }: { digest: string }) => read(`blobs/${digest.replace(":", "/")}`);
    const { manifests } = (await read("index.json")) as {
      manifests: [{ digest: string; annotations: object }];
    };
    expect(manifests[0].annotations).to.include({ "io.containerd.image.name": "registry.local/one:1" });
    const manifest = (await blob(manifests[0])) as { config: { digest: string } };
    expect(await blob(manifest.config)).to.deep.include({
      config: { User: "65532", Env: [] },
      rootfs: { type: "layers", diff_ids: layers.map(({ digest }) => digest) },
    });
  });

  it("finds an npm package's dependencies where Node would", async () => {
    const packages = { a: ["b", "@s/c"], "a/node_modules/b": ["a"], b: [], "@s/c": [], broken: ["absent"] };
    for (const [path, names] of Object.entries(packages)) {
      const dependencies = Object.fromEntries(names.map((name) => [name, "*"]));
      await write(join(directory, "node_modules", path, "package.json"), JSON.stringify({ dependencies }));
    }
    expect(await npmClosure(directory, "a")).to.deep.equal(
      ["@s/c", "a", "a/node_modules/b"].map((path) => `node_modules/${path}`),
    );
    expect(await npmClosure(directory, "broken").catch(String)).to.include("absent is not installed");
  });
});
