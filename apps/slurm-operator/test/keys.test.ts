import { slurmKeysObject, type SlurmKeys } from "@cluster-os/api";
import { seededRng, Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { applyKeysAction } from "../src/apply-keys-action.ts";
import {
  nodesWithStaleKey,
  keysRequeueMs,
  planKeys,
  type KeysAction,
  type KeysObserved,
} from "../src/plan/keys.ts";
import { nodeInfo, NOW } from "./fixtures.ts";

const iso = (offsetMs: number): string => new Date(NOW + offsetMs).toISOString();
const key = (generation: number, madeAt = iso(-1000)) => ({
  generation,
  secret: new Uint8Array(128),
  madeAt,
});
const one: SlurmKeys = { current: key(1), jwt: new Uint8Array(32), askedBy: "", revocations: "" };
const staged: SlurmKeys = { ...one, next: key(2) };
const switched = (offsetMs: number): SlurmKeys => ({ ...staged, switchAt: iso(offsetMs) });
const has = (current: number, next?: number) => ({
  keyGenerations: { current, ...(next !== undefined && { next }) },
});

describe("planKeys", () => {
  const cases: readonly (Partial<KeysObserved> & {
    readonly name: string;
    readonly expected: Partial<KeysAction> | undefined;
  })[] = [
    { name: "creates the first key", keys: undefined, expected: { kind: "create" } },
    { name: "changes nothing while the key is current", expected: undefined },
    {
      name: "rotates when the interval has elapsed",
      keys: { ...one, current: key(1, iso(-3_600_000)) },
      expected: { kind: "stage", generation: 2 },
    },
    { name: "rotates on request", rotationRequest: "now", expected: { kind: "stage", generation: 2 } },
    {
      name: "rotates only once per request",
      rotationRequest: "now",
      keys: { ...one, askedBy: "now" },
      expected: undefined,
    },
    {
      name: "rotates when a node is revoked",
      revocations: "abc",
      expected: { kind: "stage", generation: 2, reason: "a node was revoked" },
    },
    {
      name: "waits until every ready node has the staged key",
      keys: staged,
      nodeInfos: [nodeInfo("n-a", has(1, 2)), nodeInfo("n-b", has(1))],
      expected: undefined,
    },
    {
      name: "stops waiting after a minute, because the old key may be compromised",
      keys: { ...staged, next: key(2, iso(-60_000)) },
      nodeInfos: [nodeInfo("n-a", has(1, 2)), nodeInfo("n-b", has(1))],
      expected: { kind: "switch", at: iso(5000) },
    },
    {
      name: "gives a node that just became ready the full minute",
      keys: { ...staged, next: key(2, iso(-60_000)) },
      nodeInfos: [nodeInfo("n-a", has(1, 2)), nodeInfo("n-b", has(1), { since: NOW - 1000 })],
      expected: undefined,
    },
    {
      name: "does not wait for an offline node",
      keys: staged,
      nodeInfos: [nodeInfo("n-a", has(1, 2)), nodeInfo("n-b", has(1), { isReady: false })],
      expected: { kind: "switch", at: iso(5000) },
    },
    {
      name: "does not wait for a node without SLURM",
      keys: staged,
      nodeInfos: [nodeInfo("n-a", has(1, 2)), nodeInfo("n-b", {}, { slurm: undefined })],
      expected: { kind: "switch" },
    },
    {
      name: "stages another key if a node is revoked during a rotation",
      keys: staged,
      revocations: "abc",
      nodeInfos: [nodeInfo("n-a", has(1, 2))],
      expected: { kind: "stage", generation: 3 },
    },
    {
      name: "does nothing before the switch time",
      keys: switched(1),
      nodeInfos: [nodeInfo("n-a", has(1, 2))],
      expected: undefined,
    },
    {
      name: "promotes the key once all nodes have switched",
      keys: switched(-1),
      nodeInfos: [nodeInfo("n-a", has(2))],
      expected: { kind: "promote" },
    },
    {
      name: "waits for a node that has not switched",
      keys: switched(-1),
      nodeInfos: [nodeInfo("n-a", has(1, 2))],
      expected: undefined,
    },
    {
      name: "stops waiting for the switch after a minute",
      keys: switched(-60_000),
      nodeInfos: [nodeInfo("n-a", has(1, 2))],
      expected: { kind: "promote" },
    },
    {
      name: "retains the old key during the overlap of auth/slurm",
      auth: "slurm",
      keys: switched(-60_000),
      nodeInfos: [nodeInfo("n-a", has(2))],
      expected: undefined,
    },
    {
      name: "promotes the key after the overlap",
      auth: "slurm",
      keys: switched(-120_000),
      nodeInfos: [nodeInfo("n-a", has(2))],
      expected: { kind: "promote" },
    },
  ];
  for (const { name, expected, ...inputs } of cases) {
    it(name, () => {
      const observed: KeysObserved = {
        keys: one,
        auth: "munge",
        rotationSeconds: 3600,
        rotationRequest: "",
        revocations: "",
        nodeInfos: [nodeInfo("n-a")],
        nowMs: NOW,
        timeouts: Timeouts.DEFAULT,
        ...inputs,
      };
      const action = planKeys(observed);
      if (expected === undefined) expect(action).to.equal(undefined);
      else expect(action).to.deep.include(expected);
    });
  }

  for (const { name, nodes, expected } of [
    { name: "excludes a node that uses the key", nodes: [nodeInfo("n-a", has(2))], expected: [] },
    { name: "excludes a node that has the key staged", nodes: [nodeInfo("n-a", has(1, 2))], expected: [] },
    {
      name: "includes a node that lacks the key",
      nodes: [nodeInfo("n-a", has(1)), nodeInfo("n-b", has(2))],
      expected: ["n-a"],
    },
    {
      name: "excludes a node without any key, which runs no jobs anyway",
      nodes: [nodeInfo("n-a", {}, { slurm: {} })],
      expected: [],
    },
    { name: "excludes an offline node", nodes: [nodeInfo("n-a", has(1), { isReady: false })], expected: [] },
    {
      name: "excludes a node that just became ready",
      nodes: [nodeInfo("n-a", has(1), { since: NOW - 1000 })],
      expected: [],
    },
  ]) {
    it(`nodesWithStaleKey ${name}`, () => {
      const old = key(2, iso(-60_000));
      for (const keys of [
        { ...one, next: old },
        { ...one, current: old },
      ])
        expect(
          nodesWithStaleKey({ keys, nodeInfos: nodes, nowMs: NOW, timeouts: Timeouts.DEFAULT }),
        ).to.deep.equal(expected);
    });
  }

  it("requeues when the wait for a staged key times out", () => {
    const waiting = {
      keys: staged,
      auth: "munge",
      rotationSeconds: 3600,
      rotationRequest: "",
      revocations: "",
    } as const;
    expect(keysRequeueMs({ ...waiting, nodeInfos: [], nowMs: NOW, timeouts: Timeouts.DEFAULT })).to.equal(
      59_000,
    );
  });

  it("requeues at the switch and when the promotion is due, and does not poll in between", () => {
    const requeueMs = (auth: KeysObserved["auth"], switchInMs: number) =>
      keysRequeueMs({
        keys: { ...staged, switchAt: iso(switchInMs) },
        auth,
        rotationSeconds: 3600,
        rotationRequest: "",
        revocations: "",
        nodeInfos: [],
        nowMs: NOW,
        timeouts: Timeouts.DEFAULT,
      });
    expect([5000, 0, -45_000].map((ms) => requeueMs("munge", ms))).to.deep.equal([5000, 60_000, 15_000]);
    expect([5000, 0, -100_000].map((ms) => requeueMs("slurm", ms))).to.deep.equal([5000, 60_000, 20_000]);
  });

  it("requeues when the rotation is due, and at least hourly", () => {
    const idle = {
      keys: one,
      rotationRequest: "",
      revocations: "",
      nodeInfos: [],
      nowMs: NOW,
      timeouts: Timeouts.DEFAULT,
    } satisfies Partial<KeysObserved>;
    const requeueMs = (rotationSeconds: number) => keysRequeueMs({ ...idle, auth: "munge", rotationSeconds });
    expect([60, 86_400, Infinity].map(requeueMs)).to.deep.equal([59_000, 3_600_000, 3_600_000]);
  });

  it("creates, stages, switches and promotes a key without exposing it in metadata or events", () => {
    const rng = seededRng(5);
    const inputs = { rotationRequest: "", revocations: "abc", nowMs: NOW };
    let after = applyKeysAction({ kind: "create" }, { keys: undefined, ...inputs }, rng);
    const first = after.keys;
    for (const action of [
      { kind: "stage", generation: 2, reason: "test" },
      { kind: "switch", at: iso(5000) },
      { kind: "promote" },
    ] as const) {
      after = applyKeysAction(action, { keys: after.keys, ...inputs }, rng);
      const { metadata, data } = slurmKeysObject("default", after.keys);
      expect(JSON.stringify([metadata, after.reason, after.note])).not.to.contain(data.current);
    }
    expect(after.keys.current.generation).to.equal(2);
    expect(after.keys).not.to.have.any.keys("next", "switchAt");
    expect(after.keys.revocations).to.equal("abc");
    expect(after.keys.jwt).not.to.deep.equal(first.jwt);
  });
});
