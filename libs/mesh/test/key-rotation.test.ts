import { expect } from "chai";
import {
  chooseAddressPlan,
  InMemoryWireGuard,
  desiredMesh,
  planDevice,
  planRotation,
  ROTATION_POLICY,
  type MeshMember,
  type DesiredMesh,
} from "../src/index.ts";
import { publicKeyOf, testKey } from "./keys.ts";

const DAY_MS = 86_400_000;
const { announceMs } = ROTATION_POLICY;

describe("planRotation", () => {
  for (const [name, observed, expected] of [
    ["keeps a recent key", { currentAgeMs: DAY_MS, nextAgeMs: undefined, isAsked: false }, undefined],
    ["replaces an old key", { currentAgeMs: 30 * DAY_MS, nextAgeMs: undefined, isAsked: false }, "announce"],
    ["replaces any key on request", { currentAgeMs: 0, nextAgeMs: undefined, isAsked: true }, "announce"],
    [
      "waits while the next key is being announced",
      { currentAgeMs: 31 * DAY_MS, nextAgeMs: announceMs - 1, isAsked: true },
      undefined,
    ],
    [
      "switches after the announcement period",
      { currentAgeMs: DAY_MS, nextAgeMs: announceMs, isAsked: false },
      "switch",
    ],
    [
      "switches after a crash between the two steps",
      { currentAgeMs: DAY_MS, nextAgeMs: 9 * DAY_MS, isAsked: false },
      "switch",
    ],
    [
      "is not blocked by a clock that was set back",
      { currentAgeMs: -1, nextAgeMs: -1, isAsked: false },
      "switch",
    ],
  ] as const) {
    it(name, () => expect(planRotation(observed)).to.equal(expected));
  }
});

describe("a peer whose key rotates", () => {
  const addressPlan = chooseAddressPlan([]);
  const [oldKey, nextKey] = [publicKeyOf(testKey(2)), publicKeyOf(testKey(20))];
  const allowedIps = ["10.86.0.2/32", "10.112.2.0/24"];
  const desiredOf = (member: Partial<MeshMember>): DesiredMesh =>
    desiredMesh({
      addressPlan,
      selfIndex: 1,
      peers: [{ index: 2, wireguardKey: oldKey, endpoint: "192.0.2.2:51820", ...member }],
      unheard: [],
      privateKey: testKey(1),
      publicKey: publicKeyOf(testKey(1)),
      listenPort: 51_820,
    });
  const device = new InMemoryWireGuard(["cos0"], publicKeyOf);
  const converge = async (desired: DesiredMesh) => {
    const change = planDevice(await device.get("cos0"), desired, 0);
    if (change) await device.configure("cos0", change);
    return change?.peers.map(({ kind, publicKey }) => [kind, publicKey]);
  };
  const allowedIpsByKey = async () =>
    (await device.get("cos0")).peers.map(({ publicKey, allowedIps: addresses }) => [publicKey, addresses]);

  it("keeps its allowed IPs on the current key while the next one is announced", async () => {
    await converge(desiredOf({}));
    expect(await converge(desiredOf({ nextKey }))).to.deep.equal([["set-peer", nextKey]]);
    expect(await allowedIpsByKey()).to.have.deep.members([
      [oldKey, allowedIps],
      [nextKey, []],
    ]);
    expect(await converge(desiredOf({ nextKey })), "no further change").to.equal(undefined);
  });

  it("moves them to the next key in one change, without resetting its session", async () => {
    expect(await converge(desiredOf({ wireguardKey: nextKey }))).to.deep.equal([
      ["remove-peer", oldKey],
      ["set-peer", nextKey],
    ]);
    expect(await allowedIpsByKey()).to.deep.equal([[nextKey, allowedIps]]);
  });

  it("ignores an announced key that is another member's current key", () => {
    const impostor: MeshMember = { index: 3, wireguardKey: publicKeyOf(testKey(3)), nextKey: oldKey };
    const { peers } = desiredMesh({
      addressPlan,
      selfIndex: 1,
      peers: [{ index: 2, wireguardKey: oldKey }, impostor],
      unheard: [],
      privateKey: testKey(1),
      publicKey: publicKeyOf(testKey(1)),
      listenPort: 51_820,
    });
    expect(peers).to.have.length(2);
    expect(peers.find(({ publicKey }) => publicKey === oldKey)?.allowedIps).to.deep.equal(allowedIps);
  });
});
