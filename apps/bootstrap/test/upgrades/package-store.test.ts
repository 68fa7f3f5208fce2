import { createHash } from "node:crypto";
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { NodeId } from "@cluster-os/identity";
import { describeError, seededRng } from "@cluster-os/std";
import { expect } from "chai";
import { PeerApiError } from "../../src/peer-api/protocol.ts";
import { PackageStore } from "../../src/upgrades/package-store.ts";

const { signal } = new AbortController();
const holder = (name: string) => ({ nodeId: `ed25519:${name}` as NodeId, name, address: "" });

describe("the package of an upgrade", () => {
  const content = Buffer.from(seededRng(7).bytes(130_000));
  const sha256 = createHash("sha256").update(content).digest("hex");
  let directory: string;
  let stores: Map<string, PackageStore>;
  let chunks: number;
  /** The number of chunks after which every request fails. */
  let chunksLeft: number;
  const storeOf = (name: string): PackageStore => {
    const peers = {
      request: async ({ to, topic, body }: { to: NodeId; topic: string; body: Uint8Array }) => {
        if (chunksLeft-- <= 0) throw new Error("connection lost");
        chunks += 1;
        const handler = stores.get(to.slice("ed25519:".length))?.handlers[topic];
        if (!handler) throw new PeerApiError(404, `no handler for ${topic}`);
        return handler("ed25519:b" as NodeId, body, signal);
      },
    };
    const store = new PackageStore({ directory: join(directory, name), peers, signal: () => signal });
    stores.set(name, store);
    return store;
  };
  const packageFile = (): string => join(directory, "source.deb");
  const failure = (work: Promise<unknown>): Promise<string> =>
    work.then(
      () => "it did not fail",
      (error: unknown) => describeError(error),
    );

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "packages-"));
    stores = new Map();
    [chunks, chunksLeft] = [0, Number.POSITIVE_INFINITY];
    await writeFile(packageFile(), content);
  });
  afterEach(() => rm(directory, { recursive: true }));

  it("is stored under its SHA-256, and older packages stay until they are pruned", async () => {
    const store = storeOf("a");
    await writeFile(join(directory, "older.deb"), "older");
    await store.add(join(directory, "older.deb"));
    expect(await store.add(packageFile())).to.equal(sha256);
    expect(await readdir(join(directory, "a"))).to.have.length(2);
    await store.keepOnly(sha256);
    expect(await readdir(join(directory, "a"))).to.deep.equal([`${sha256}.deb`]);
    expect((await stat(join(directory, "a"))).mode & 0o777).to.equal(0o700);
  });

  it("is fetched once, in chunks, from a node that has it", async () => {
    const [first, second] = [storeOf("a"), storeOf("b")];
    await first.add(packageFile());
    const path = await second.get(sha256, [holder("unknown"), holder("a")]);
    expect((await readFile(path)).equals(content)).to.equal(true);
    expect(chunks).to.equal(4);
    await second.get(sha256, []);
    expect(chunks).to.equal(4);
  });

  it("resumes an interrupted download", async () => {
    const [first, second] = [storeOf("a"), storeOf("b")];
    await first.add(packageFile());
    chunksLeft = 2;
    expect(await failure(second.get(sha256, [holder("a")]))).to.include("a: connection lost");
    chunksLeft = 1;
    expect((await readFile(await second.get(sha256, [holder("a")]))).equals(content)).to.equal(true);
  });

  it("is rejected from a node that serves a different file", async () => {
    const [first, second] = [storeOf("a"), storeOf("b")];
    await first.add(packageFile());
    await writeFile(
      first.path(sha256),
      content.map((byte) => byte ^ 1),
    );
    expect(await failure(second.get(sha256, [holder("a")]))).to.include(
      "a: the received file has the wrong checksum",
    );
    expect(await readdir(join(directory, "b"))).to.deep.equal([]);
  });

  it("is fetched again if the local file is damaged", async () => {
    const [first, second] = [storeOf("a"), storeOf("b")];
    await first.add(packageFile());
    await second.get(sha256, [holder("a")]);
    await writeFile(second.path(sha256), "damaged");
    await second.get(sha256, [holder("a")]);
    expect((await readFile(second.path(sha256))).equals(content)).to.equal(true);
  });

  it("is reported as missing if no node has it", async () => {
    expect(await failure(storeOf("b").get(sha256, []))).to.include("no reachable node has it");
    storeOf("a");
    expect(await failure(storeOf("b").get(sha256, [holder("a")]))).to.include(
      `this node has no package ${sha256}`,
    );
  });
});
