import { copyFile, mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { encodeCbor, type NodeId } from "@cluster-os/identity";
import { describeError, seededRng, silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { PeerApiError, type PeerHandler } from "../../src/peer-api/protocol.ts";
import { fetchSnapshot, listSnapshots, snapshotSource } from "../../src/snapshots/fetching.ts";
import { decryptFile, encryptFile, snapshotKey, verifyFile } from "../../src/snapshots/encrypted-file.ts";
import { SnapshotStore } from "../../src/snapshots/store.ts";

const NOW = Date.UTC(2026, 10, 21, 12, 30);
const NAME = "20261121T123000Z";
const { signal } = new AbortController();
const nodeId = (index: number) => `ed25519:${String(index).repeat(64)}` as NodeId;
const SERVER = nodeId(1);
const WORKER = nodeId(4);
const holderAt = (index: number) => ({ nodeId: nodeId(index), name: `n-${index}`, address: "" });

type Handlers = Readonly<Record<string, PeerHandler>>;

describe("fetching a snapshot from other nodes", () => {
  const key = snapshotKey(new Uint8Array(32).fill(1), "c0ffee");
  /** 200,000 incompressible bytes, which are five chunks. */
  const content = Buffer.from(seededRng(3).bytes(200_000));
  let directory: string;
  /** Each node's request handlers, by node ID. */
  let nodes: Map<NodeId, Handlers>;
  let requests: string[];
  const at = (name: string): string => join(directory, name);
  const target = (): string => at("here/fetched.snapshot");
  const partial = (): string => `${target()}.fetched`;
  const replicaPath = (index: number): string => at(`n-${index}/${NAME}.snapshot`);

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "snapshots-"));
    nodes = new Map();
    requests = [];
    const stores = [2, 3].map((index) => new SnapshotStore(at(`n-${index}`), seededRng(index), silentLogger));
    for (const store of stores) await store.take(NOW, key, (path) => writeFile(path, content));
    // Replicas of a snapshot are byte-identical.
    await writeFile(replicaPath(3), await readFile(replicaPath(2)));
    stores.forEach((store, position) =>
      nodes.set(nodeId(position + 2), snapshotSource({ store, isServer: (id) => id === SERVER })),
    );
  });
  afterEach(() => rm(directory, { recursive: true }));

  const peersOf = (from: NodeId = SERVER) => ({
    request: async ({ to, topic, body }: { to: NodeId; topic: string; body: Uint8Array }) => {
      requests.push(`${to.at(-1)} ${topic}`);
      const handler = nodes.get(to)?.[topic];
      if (!handler) throw new PeerApiError(404, `no handler for ${topic}`);
      return handler(from, body, signal);
    },
  });
  const fetch = (from?: NodeId, name = NAME): Promise<void> =>
    fetchSnapshot({
      peers: peersOf(from),
      name,
      path: target(),
      holders: [holderAt(2), holderAt(3)],
      verify: (path) => verifyFile(path, key),
      signal: () => signal,
    });
  const message = (work: Promise<unknown>): Promise<string> =>
    work.then(
      () => "it did not fail",
      (error: unknown) => describeError(error),
    );
  const localFiles = (): Promise<string[]> => readdir(at("here"));
  const damage = async (path: string): Promise<void> => {
    const bytes = await readFile(path);
    await writeFile(
      path,
      bytes.map((byte, position) => (position === 5_000 ? byte ^ 1 : byte)),
    );
  };
  const expectComplete = async (): Promise<void> => {
    await decryptFile(target(), at("opened"), key);
    expect((await readFile(at("opened"))).equals(content)).to.equal(true);
    expect((await stat(target())).mode & 0o777).to.equal(0o600);
    expect(await localFiles()).to.deep.equal(["fetched.snapshot"]);
  };
  /** Makes a node fail after it has served `chunks` chunks. */
  const cutAfter = (index: number, chunks: number): void => {
    const original = nodes.get(nodeId(index))?.["snapshot-read"] as PeerHandler;
    let served = 0;
    nodes.set(nodeId(index), {
      "snapshot-read": (...args) => {
        if ((served += 1) > chunks) throw new Error("connection lost");
        return original(...args);
      },
    });
  };

  it("lists the snapshots that a node stores", async () => {
    expect(await listSnapshots(peersOf(), holderAt(2), signal)).to.deep.equal([NAME]);
  });

  it("fetches the whole file from the first node that has it, readable by root only", async () => {
    await fetch();
    await expectComplete();
    expect(requests).to.deep.equal(Array.from({ length: 5 }, () => "2 snapshot-read"));
  });

  for (const chunks of [0, 1, 2, 3, 4]) {
    it(`resumes from the next node if the first fails after ${chunks} chunks`, async () => {
      cutAfter(2, chunks);
      await fetch();
      await expectComplete();
      // Five chunks and one failed request.
      expect(requests).to.have.length(6);
    });

    it(`resumes at the next attempt if the last reachable node fails after ${chunks} chunks`, async () => {
      const all = new Map(nodes);
      cutAfter(2, chunks);
      nodes.delete(nodeId(3));
      expect(await message(fetch())).to.match(/\(n-2: connection lost; n-3: no handler for snapshot-read\)$/);
      expect(await localFiles()).to.deep.equal(chunks === 0 ? [] : ["fetched.snapshot.fetched"]);
      if (chunks > 0) expect((await stat(partial())).mode & 0o777).to.equal(0o600);
      nodes = all;
      requests = [];
      await fetch();
      await expectComplete();
      expect(requests).to.have.length(5 - chunks);
    });
  }

  it("finishes at once if the download was complete but not yet renamed", async () => {
    await mkdir(at("here"));
    await copyFile(replicaPath(2), partial());
    await fetch();
    expect(requests).to.deep.equal(["2 snapshot-read"]);
    await decryptFile(target(), at("opened"), key);
  });

  const leftovers: readonly [string, (original: Buffer) => Buffer][] = [
    ["the start of another snapshot", () => Buffer.alloc(70_000)],
    ["another, longer snapshot", (original) => Buffer.concat([original, original])],
  ];
  for (const [name, of] of leftovers)
    it(`starts over if the partial file is ${name}`, async () => {
      await mkdir(at("here"));
      await writeFile(partial(), of(await readFile(replicaPath(2))), { mode: 0o600 });
      await fetch();
      await expectComplete();
      expect(new Set(requests)).to.deep.equal(new Set(["2 snapshot-read"]));
    });

  it("deletes partial downloads of other snapshots, but no complete snapshot", async () => {
    await mkdir(at("here"));
    await writeFile(at("here/20200101T000000Z.snapshot.fetched"), "pieces");
    await writeFile(at("here/20200101T000000Z.snapshot"), "whole");
    await fetch();
    expect(await localFiles()).to.have.members(["20200101T000000Z.snapshot", "fetched.snapshot"]);
  });

  it("uses the next node if the first node's replica is damaged", async () => {
    await damage(replicaPath(2));
    await fetch();
    await expectComplete();
    expect(requests).to.have.length(10);
  });

  it("uses the next node if the first node's replica belongs to another cluster", async () => {
    await writeFile(at("clear"), content);
    await encryptFile(at("clear"), replicaPath(2), snapshotKey(new Uint8Array(32), "decaf"), seededRng(9));
    await fetch();
    await expectComplete();
  });

  it("uses the next node if the first sends fewer bytes than it announced", async () => {
    const nothing = encodeCbor({ size: 9, bytes: new Uint8Array() });
    nodes.set(nodeId(2), { "snapshot-read": () => Promise.resolve(nothing) });
    await fetch();
    await expectComplete();
    nodes.delete(nodeId(3));
    await rm(target());
    expect(await message(fetch())).to.contain("n-2: the node sent 0 bytes at offset 0 of 9");
  });

  it("fails and leaves no file if every replica is damaged", async () => {
    await damage(replicaPath(2));
    await damage(replicaPath(3));
    expect(await message(fetch())).to.match(/\(n-2: .*cannot decrypt.*; n-3: .*cannot decrypt/);
    expect(await localFiles()).to.deep.equal([]);
  });

  it("fails and names every node if none has the snapshot any more", async () => {
    nodes.delete(nodeId(2));
    await rm(replicaPath(3));
    expect(await message(fetch())).to.match(
      /could not be fetched \(n-2: no handler for.*; n-3: this node has no snapshot 20261121T123000Z/,
    );
    expect(await localFiles()).to.deep.equal([]);
  });

  describe("is rejected", () => {
    const rejection = async (from: NodeId, topic: string, body: Uint8Array): Promise<string> => {
      const handler = nodes.get(nodeId(2))?.[topic] as PeerHandler;
      try {
        await handler(from, body, signal);
        return "it was accepted";
      } catch (error) {
        return error instanceof PeerApiError
          ? `${error.status} ${error.message}`
          : `not a rejection: ${describeError(error)}`;
      }
    };
    const read = (request: unknown, from = SERVER) => rejection(from, "snapshot-read", encodeCbor(request));

    it("for a node that is not a server, including the listing", async () => {
      const text = "403 only a server can fetch snapshots; run the command on a server";
      expect(await read({ name: NAME, offset: 0 }, WORKER)).to.equal(text);
      expect(await rejection(WORKER, "snapshot-list", encodeCbor({}))).to.equal(text);
      expect(await message(fetch(WORKER))).to.contain("only a server");
      expect(await localFiles()).to.deep.equal([]);
    });

    for (const name of ["../../etc/passwd", `../n-3/${NAME}`, `${NAME}/../a`, `${NAME}\0`, "..", ""])
      it(`under the name ${JSON.stringify(name)}`, async () => {
        expect(await read({ name, offset: 0 })).to.equal(
          `400 ${JSON.stringify(name)} is not a snapshot name; use a timestamp such as 20261121T123000Z`,
        );
      });

    const malformed: readonly [string, unknown, RegExp][] = [
      ["a negative offset", { name: NAME, offset: -1 }, /offset/],
      ["no offset", { name: NAME }, /offset/],
      ["a name that is too long", { name: "2".repeat(33), offset: 0 }, /name/],
      ["a body that is not an object", 7, /expected object/],
    ];
    for (const [what, request, reason] of malformed)
      it(`for ${what}`, async () => {
        const text = await read(request);
        expect(text).to.match(/^400 the body of snapshot-read is malformed: .*same version/s);
        expect(text).to.match(reason);
      });

    it("for a body that is not CBOR", async () => {
      const text = await rejection(SERVER, "snapshot-read", new Uint8Array([0xff, 0xff]));
      expect(text).to.match(/^400 the body of snapshot-read is malformed/);
    });

    it("for an unknown snapshot", async () => {
      expect(await read({ name: "20200101T000000Z", offset: 0 })).to.equal(
        "404 this node has no snapshot 20200101T000000Z; snapshot-list lists the available ones",
      );
    });
  });
});
