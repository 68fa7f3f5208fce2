import { mkdtemp, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { NodeId } from "@cluster-os/identity";
import { seededRng, silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { PeerApiError } from "../../src/peer-api/protocol.ts";
import { sendSnapshot, snapshotReceiver } from "../../src/snapshots/replication.ts";
import { SnapshotAssembler } from "../../src/snapshots/assembler.ts";
import {
  chooseHolders,
  isSnapshotDue,
  snapshotName,
  snapshotsToPrune,
  timeOfName,
} from "../../src/snapshots/plan.ts";
import { decryptFile, encryptFile, snapshotKey } from "../../src/snapshots/encrypted-file.ts";
import { Snapshots } from "../../src/snapshots/snapshots.ts";
import { SnapshotStore } from "../../src/snapshots/store.ts";

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const NOW = Date.UTC(2026, 10, 21, 12, 30);
const { signal } = new AbortController();
const SERVER = `ed25519:${"1".repeat(64)}` as NodeId;
const snapshotsAged = (...ages: readonly number[]) =>
  ages.map((age) => ({ name: snapshotName(NOW - age), takenAt: NOW - age }));

describe("the snapshot plan", () => {
  const due: readonly [string, readonly number[], boolean][] = [
    ["the first one", [], true],
    ["an hour after the last one", [HOUR], true],
    ["not within the hour", [HOUR - 1, 5 * HOUR], false],
    ["regardless of a snapshot that is dated in the future", [-DAY, 2 * HOUR], true],
  ];
  for (const [name, ages, expected] of due)
    it(`is due: ${name}`, () =>
      expect(isSnapshotDue(snapshotsAged(...ages), { now: NOW, intervalMs: HOUR })).to.equal(expected));

  it("keeps the eight newest, and the last of each of seven days", () => {
    const hours = Array.from({ length: 24 * 10 }, (_, hour) => hour * HOUR);
    const all = snapshotsAged(...hours);
    const gone = new Set(snapshotsToPrune(all, NOW));
    const left = all.filter((one) => !gone.has(one)).map(({ takenAt }) => (NOW - takenAt) / HOUR);
    expect(left).to.deep.equal([0, 1, 2, 3, 4, 5, 6, 7, 13, 37, 61, 85, 109, 133, 157]);
  });

  it("never deletes the newest, however old", () => {
    expect(snapshotsToPrune(snapshotsAged(400 * DAY, 500 * DAY), NOW)).to.deep.equal([]);
  });

  it("places replicas on servers first, then on the lowest index", () => {
    const holder = (index: number, isServer: boolean) => ({ nodeId: `n${index}`, index, isServer });
    const chosen = chooseHolders([holder(4, false), holder(5, true), holder(2, false)]);
    expect(chosen.map(({ index }) => index)).to.deep.equal([5, 2]);
  });

  it("names snapshots by their time, and rejects any other name", () => {
    expect(snapshotName(NOW)).to.equal("20261121T123000Z");
    expect(timeOfName("20261121T123000Z")).to.equal(NOW);
    for (const name of ["", "../../etc/passwd", "20261399T000000Z", "opened"])
      expect(timeOfName(name)).to.equal(undefined);
  });
});

describe("snapshots on disk", () => {
  let directory: string;
  const key = snapshotKey(new Uint8Array(32).fill(1), "c0ffee");
  beforeEach(async () => void (directory = await mkdtemp(join(tmpdir(), "snapshots-"))));
  afterEach(() => rm(directory, { recursive: true }));
  const at = (name: string): string => join(directory, name);
  const content = Buffer.from(seededRng(3).bytes(200_000));
  const failure = (work: Promise<unknown>): Promise<unknown> =>
    work.then(
      () => undefined,
      (error: unknown) => error,
    );

  it("are encrypted, readable by root only, and decrypt to the original", async () => {
    await writeFile(at("clear"), content);
    await encryptFile(at("clear"), at("sealed"), key, seededRng(1));
    expect((await stat(at("sealed"))).mode & 0o777).to.equal(0o600);
    expect((await readFile(at("sealed"))).includes(content.subarray(0, 64))).to.equal(false);
    await decryptFile(at("sealed"), at("opened"), key);
    expect((await readFile(at("opened"))).equals(content)).to.equal(true);
    expect((await stat(at("opened"))).mode & 0o777).to.equal(0o600);
  });

  it("do not decrypt if a bit is flipped, the file is truncated, or the key is another cluster's", async () => {
    await writeFile(at("clear"), content);
    await encryptFile(at("clear"), at("sealed"), key, seededRng(1));
    const sealed = await readFile(at("sealed"));
    const broken: Record<string, Buffer> = {
      flipped: Buffer.from(sealed.map((byte, position) => (position === 5_000 ? byte ^ 1 : byte))),
      short: sealed.subarray(0, -1),
      nothing: Buffer.alloc(0),
      other: Buffer.from("something else that is long enough to be looked at, at least as a head and a tag"),
    };
    for (const [name, bytes] of Object.entries(broken)) {
      await writeFile(at(name), bytes);
      expect(await failure(decryptFile(at(name), at("opened"), key)), name).to.have.property(
        "name",
        "SnapshotError",
      );
    }
    const foreign = snapshotKey(new Uint8Array(32).fill(1), "decaf");
    expect(await failure(decryptFile(at("sealed"), at("opened"), foreign))).to.be.instanceOf(Error);
    expect(await readdir(directory)).to.not.include("opened");
  });

  it("are never left in plaintext, even after a failure", async () => {
    const store = new SnapshotStore(directory, seededRng(1), silentLogger);
    await store.take(NOW, key, (path) => writeFile(path, content));
    const half = async (path: string): Promise<void> => {
      await writeFile(path, content);
      throw new Error("etcd broke off");
    };
    await failure(store.take(NOW + HOUR, key, half));
    expect(await readdir(directory)).to.deep.equal(["20261121T123000Z.snapshot"]);
    expect((await readFile(await store.open("20261121T123000Z", key))).equals(content)).to.equal(true);
  });

  describe("are copied to other nodes", () => {
    const path = (name: string): string => at(`${name}.snapshot`);
    const NAME = "20261121T123000Z";
    let received: string[];
    let receive: ReturnType<typeof snapshotReceiver>;
    beforeEach(async () => {
      received = [];
      receive = snapshotReceiver({
        pieces: new SnapshotAssembler(path),
        isServer: (nodeId) => nodeId === SERVER,
        onReceived: (name) => Promise.resolve(void received.push(name)),
      });
      await writeFile(at("own"), content);
    });
    const send = (handler: typeof receive, from: NodeId = SERVER, name = NAME) =>
      sendSnapshot({
        peers: { request: ({ body }) => Promise.resolve().then(() => handler(from, body, signal)) },
        to: SERVER,
        address: "",
        name,
        path: at("own"),
        signal,
      });

    it("completely, and only once", async () => {
      await send(receive);
      expect((await readFile(path(NAME))).equals(content)).to.equal(true);
      expect((await stat(path(NAME))).mode & 0o777).to.equal(0o600);
      await send(receive);
      expect(received).to.deep.equal([NAME]);
    });

    it("from where the transfer was interrupted", async () => {
      let pieces = 0;
      const cut: typeof receive = (...args) => {
        if ((pieces += 1) > 3) throw new Error("connection lost");
        return receive(...args);
      };
      await failure(send(cut));
      let rest = 0;
      await send((...args) => {
        rest += 1;
        return receive(...args);
      });
      expect(rest).to.equal(4);
      expect((await readFile(path(NAME))).equals(content)).to.equal(true);
    });

    it("if a power cut came between the last chunk and the rename", async () => {
      await writeFile(`${path(NAME)}.part`, content);
      await send(receive);
      expect((await readFile(path(NAME))).equals(content)).to.equal(true);
      expect(received).to.deep.equal([NAME]);
    });

    it("from the start, if the partial file has the right size but other content", async () => {
      await writeFile(`${path(NAME)}.part`, Buffer.alloc(content.length));
      await send(receive);
      expect((await readFile(path(NAME))).equals(content)).to.equal(true);
      expect(await readdir(directory)).to.not.include(`${NAME}.snapshot.part`);
    });

    it("but not by workers, and not under a name that is not a snapshot's", async () => {
      const worker = `ed25519:${"2".repeat(64)}` as NodeId;
      expect(await failure(send(receive, worker)))
        .to.be.instanceOf(PeerApiError)
        .and.have.property("status", 403);
      for (const name of ["../own", "own", "", "20261121T123000Z/../../own"])
        expect(await failure(send(receive, SERVER, name)), name)
          .to.be.instanceOf(PeerApiError)
          .and.have.property("status", 400);
      expect(received).to.deep.equal([]);
      expect(await readdir(directory)).to.deep.equal(["own"]);
    });
  });

  it("are taken on schedule by the leader, and each is copied once to two other nodes", async () => {
    const store = new SnapshotStore(directory, seededRng(1), silentLogger);
    const sent: string[] = [];
    let now = NOW;
    let leads = false;
    let isBroken = true;
    const snapshots = new Snapshots({
      store,
      leads: () => leads,
      key: () => key,
      intervalMs: () => HOUR,
      save: (path) => writeFile(path, content),
      others: () =>
        [2, 3, 4].map((index) => ({ nodeId: `n${index}` as NodeId, index, isServer: false, address: "" })),
      send: ({ nodeId }, { name }) => {
        if (isBroken && nodeId === "n2") return Promise.reject(new Error("it is rebooting"));
        return Promise.resolve(void sent.push(`${name} ${nodeId}`));
      },
      clock: { now: () => 0, wallTime: () => now },
      logger: silentLogger,
    });
    await snapshots.round(signal);
    expect(await store.list()).to.deep.equal([]);
    leads = true;
    await snapshots.round(signal);
    isBroken = false;
    await snapshots.round(signal);
    expect(sent).to.deep.equal(["20261121T123000Z n3", "20261121T123000Z n2"]);
    now += HOUR;
    await snapshots.round(signal);
    expect((await store.list()).map(({ name }) => name)).to.deep.equal([
      "20261121T133000Z",
      "20261121T123000Z",
    ]);
    expect(sent).to.have.length(4);
    // One on request comes before it is due, and does not disturb a pass at the same time.
    now += 1000;
    await Promise.all([snapshots.take(signal), snapshots.round(signal)]);
    expect(sent.slice(4)).to.deep.equal(["20261121T133001Z n2", "20261121T133001Z n3"]);
  });
});
