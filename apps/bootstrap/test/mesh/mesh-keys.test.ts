import { mkdtemp, rm, utimes } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { identityFromSeed } from "@cluster-os/identity";
import { loadOrCreateKeys, WireGuardKeyFiles } from "@cluster-os/identity/drivers";
import { ROTATION_POLICY } from "@cluster-os/mesh";
import { seededRng, silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { isMeshKeyProven, MeshKeys } from "../../src/mesh/keys.ts";

const DAY_MS = 86_400_000;

describe("a node's WireGuard keys", () => {
  let directory: string;
  /** How far the wall clock is ahead of the files' times. */
  let aheadMs = 0;
  const events: string[] = [];

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "bootstrap-keys-"));
    aheadMs = 0;
    events.length = 0;
  });
  afterEach(() => rm(directory, { recursive: true }));

  async function start(): Promise<MeshKeys> {
    const rng = seededRng(Number(events.length));
    const { wireguard, identity } = await loadOrCreateKeys(directory, rng);
    return new MeshKeys({
      nodeId: identity.nodeId,
      current: wireguard,
      files: new WireGuardKeyFiles(directory, rng, () => Date.now() + aheadMs),
      onAnnounced: () => void events.push("announced"),
      onSwitched: () => void events.push("switched"),
      logger: silentLogger,
    });
  }

  it("are not rotated before they are due", async () => {
    const keys = await start();
    await keys.round();
    expect(events).to.deep.equal([]);
    expect(keys.described()).to.have.all.keys("wireguardKey", "wireguardProof");
  });

  it("are published with a proof that they belong to this node", async () => {
    const keys = await start();
    aheadMs = 31 * DAY_MS;
    await keys.round();
    const { wireguardKey, wireguardProof, nextWireguardKey, nextWireguardProof } = keys.described();
    const { identity } = await loadOrCreateKeys(directory, seededRng(1));
    const otherNode = identityFromSeed(new Uint8Array(32).fill(9));
    for (const [key, proof] of [
      [wireguardKey, wireguardProof],
      [nextWireguardKey!, nextWireguardProof],
    ] as const) {
      expect(isMeshKeyProven(key, proof, identity.nodeId)).to.equal(true);
      expect(isMeshKeyProven(key, proof, otherNode.nodeId)).to.equal(false);
    }
    expect(isMeshKeyProven(wireguardKey, undefined, identity.nodeId)).to.equal(false);
  });

  it("are rotated when they are old: announced first, then used, once", async () => {
    const keys = await start();
    const old = keys.current.publicKey;
    aheadMs = 31 * DAY_MS;
    await keys.round();
    const next = keys.described().nextWireguardKey;
    expect(keys.described().wireguardKey).to.deep.equal(old);
    expect(next).to.have.length(32).and.not.deep.equal(old);
    // Date the key to now on the shifted clock, so that its announcement period has not passed.
    const createdAt = (Date.now() + aheadMs) / 1000;
    await utimes(join(directory, "wireguard-next.key"), createdAt, createdAt);
    await keys.round();
    expect(events).to.deep.equal(["announced"]);
    aheadMs += ROTATION_POLICY.announceMs + 1000;
    await keys.round();
    expect(events).to.deep.equal(["announced", "switched", "announced"]);
    expect(keys.described().nextWireguardKey).to.equal(undefined);
    expect(keys.described().wireguardKey).to.deep.equal(next);
    await keys.round();
    expect(events).to.have.length(3);
    expect((await start()).current.publicKey, "after a restart").to.deep.equal(next);
  });

  it("are announced again before use if a restart came in between", async () => {
    const before = await start();
    aheadMs = 31 * DAY_MS;
    await before.round();
    const next = before.described().nextWireguardKey;
    const after = await start();
    events.length = 0;
    await after.round();
    expect(events).to.deep.equal(["announced"]);
    expect(after.described().nextWireguardKey).to.deep.equal(next);
    await after.round();
    expect(after.described().wireguardKey).to.deep.equal(next);
  });
});
