import { signingKeyAt, type SlurmKeys } from "@cluster-os/api";
import { expect } from "chai";
import * as fc from "fast-check";
import { planJwks, type JwksObserved } from "../../src/roles/slurm/jwks.ts";
import {
  loadedMungeKeys,
  generationsOf,
  keyDigest,
  planKeys,
  type KeyFiles,
} from "../../src/roles/slurm/keys.ts";
import { describeAction, planSlurm, type SlurmObserved } from "../../src/roles/slurm/plan.ts";
import { slurmReport } from "../../src/roles/slurm/report.ts";
import { NOT_A_MEMBER, desiredSlurm, type DesiredSlurm } from "../../src/roles/slurm/desired.ts";
import { applyAction, kinds } from "./apply-action.ts";
import { BARE, replicaState, keys, ME, NEXT_KEY, NOW_MS, apiObjects, secret, RUNNING } from "./fixtures.ts";

const STAGED = keys({ next: NEXT_KEY });
const SWITCHED = keys({ next: NEXT_KEY, switchAt: new Date(NOW_MS).toISOString() });
const PROMOTED = keys({ current: NEXT_KEY });

/** The node after all actions for these keys. */
function after(desiredKeys: SlurmKeys, before: JwksObserved = {}): JwksObserved {
  const { write, load } = planJwks(before, desiredKeys, NOW_MS);
  return [...write, ...load].reduce<JwksObserved>(
    (jwks, action) =>
      action.kind === "write-jwks" ? { ...jwks, text: action.text } : { ...jwks, loaded: action.loaded },
    before,
  );
}

describe("slurm: keys of auth/slurm", () => {
  const cases: readonly {
    readonly name: string;
    readonly observed: JwksObserved;
    readonly desiredKeys: SlurmKeys;
    readonly expected: readonly string[];
  }[] = [
    {
      name: "installs the current key on a new node",
      observed: {},
      desiredKeys: keys(),
      expected: ["write-jwks 1", "load-jwks 1"],
    },
    { name: "does nothing if the key is loaded", observed: after(keys()), desiredKeys: keys(), expected: [] },
    {
      name: "accepts the next key before it signs",
      observed: after(keys()),
      desiredKeys: STAGED,
      expected: ["write-jwks 1", "load-jwks 1"],
    },
    {
      name: "signs with the next key from the switch time",
      observed: after(STAGED),
      desiredKeys: SWITCHED,
      expected: ["write-jwks 2", "load-jwks 2"],
    },
    {
      name: "stops accepting the old key after the rotation",
      observed: after(SWITCHED),
      desiredKeys: PROMOTED,
      expected: ["write-jwks 2", "load-jwks 2"],
    },
    {
      name: "loads a file that was written but not loaded",
      observed: { ...after(keys()), text: after(STAGED).text },
      desiredKeys: STAGED,
      expected: ["load-jwks 1"],
    },
    {
      name: "rewrites and loads a file that was changed",
      observed: { ...after(keys()), text: "{}" },
      desiredKeys: keys(),
      expected: ["write-jwks 1", "load-jwks 1"],
    },
  ];
  for (const { name, observed, desiredKeys, expected } of cases) {
    it(name, () => {
      const { write, load } = planJwks(observed, desiredKeys, NOW_MS);
      expect([...write, ...load].map(({ kind, generation }) => `${kind} ${generation}`)).to.deep.equal(
        expected,
      );
    });
  }

  for (const [name, observed, desiredKeys, expected] of [
    ["one", after(keys()), keys(), { current: 1 }],
    ["no next key before it is loaded", after(keys()), STAGED, { current: 1 }],
    ["both keys once they are loaded", after(STAGED), STAGED, { current: 1, next: 2 }],
    ["only the signing key after the switch", after(SWITCHED), SWITCHED, { current: 2 }],
    ["no key of another cluster", after(keys()), keys({ current: NEXT_KEY }), {}],
  ] as const) {
    it(`reports ${name}`, () =>
      expect(generationsOf(observed.loaded ?? { others: [] }, desiredKeys)).to.deep.equal(expected));
  }

  it("never signs with a key that another node rejects, in any order of reloads", async () => {
    const orders = fc.array(fc.nat({ max: 3 }), { minLength: 40, maxLength: 120 });
    await fc.assert(
      fc.property(orders, (order) => {
        expect(rotate(order)).to.equal("accepted");
      }),
    );
  });
});

/** Four nodes that act in `order`. The rotation advances as in slurm-operator, once all have reported the current step. */
function rotate(order: readonly number[]): string {
  const nodes: JwksObserved[] = Array.from({ length: 4 }, () => after(keys()));
  const steps = [
    { desiredKeys: STAGED, isDone: ({ next }: Generations) => next === 2 },
    { desiredKeys: SWITCHED, isDone: ({ current }: Generations) => current === 2 },
    { desiredKeys: PROMOTED, isDone: () => false },
  ];
  let step = 0;
  for (const at of order) {
    const { desiredKeys, isDone } = steps[step] ?? expect.fail("no step");
    nodes[at] = after(desiredKeys, nodes[at]);
    const generations = nodes.map(({ loaded: atWork }) =>
      generationsOf(atWork ?? { others: [] }, desiredKeys),
    );
    if (generations.every(isDone)) step += 1;
    const all = nodes.map(({ loaded: atWork }) => atWork ?? expect.fail("no keys"));
    for (const { signing = "" } of all)
      if (!all.every((other) => [other.signing, ...other.others].includes(signing)))
        return `rejected in step ${step}`;
  }
  return "accepted";
}
type Generations = ReturnType<typeof generationsOf>;

describe("slurm: a node with auth/slurm", () => {
  const desired = desiredFor(keys());

  it("installs the keys before slurmd starts and confirms them afterwards, without munge", () => {
    expect(kinds(planSlurm(BARE, desired, NOW_MS).actions)).to.deep.equal([
      "write-jwks",
      "start-unit sackd.service",
      "write-hosts",
      "write-redirect",
      "write-environment",
      "limit-jobs",
      "start-unit slurmd.service",
      "load-jwks",
      "reserve",
    ]);
  });

  it("does nothing in the desired state", () => {
    expect(planSlurm(settled(BARE), desired, NOW_MS)).to.deep.equal({ actions: [], problems: [] });
  });

  it("restarts nothing for a next key", () => {
    const { actions } = planSlurm(settled(BARE), desiredFor(STAGED), NOW_MS);
    expect(kinds(actions)).to.deep.equal(["write-jwks", "load-jwks"]);
  });

  it("restarts slurmd with the keys' path and stops munged after a change from munge", () => {
    const before = {
      ...settled(BARE),
      units: RUNNING,
    } as const;
    const { actions } = planSlurm({ ...before, environment: "of munge" }, desired, NOW_MS);
    expect(kinds(actions)).to.deep.equal([
      "start-unit sackd.service",
      "write-environment",
      "restart-unit slurmd.service",
      "stop-unit munge.service",
    ]);
    const text = actions.find((action) => action.kind === "write-environment")?.text;
    expect(text).to.match(/^SLURM_SACK_JWKS=\/etc\/slurm\/slurm\.jwks$/m);
  });

  it("stops sackd after a change to munge, and when SLURM is removed", () => {
    for (const next of [{ ...desired, auth: "munge" } as const, undefined])
      expect(kinds(planSlurm(settled(BARE), next, NOW_MS).actions)).to.include("stop-unit sackd.service");
  });

  it("reports key generations as with munge", () => {
    const reported = (node: SlurmObserved, desiredKeys: DesiredSlurm) =>
      slurmReport({
        node,
        desired: desiredKeys,
        controller: { unit: "inactive", state: replicaState("follows") },
        problems: [],
      }).keyGenerations;
    const files: KeyFiles = { current: secret(1), next: secret(2) };
    const withMunge = desiredSlurm(apiObjects({ keys: STAGED }), ME) as DesiredSlurm;
    expect(planKeys(files, STAGED, NOW_MS)).to.deep.equal([]);
    expect(reported({ ...BARE, keyFiles: files }, withMunge)).to.deep.equal({ current: 1, next: 2 });
    expect(reported({ ...BARE, jwks: after(STAGED) }, desiredFor(STAGED))).to.deep.equal({
      current: 1,
      next: 2,
    });
    expect(reported({ ...BARE, keyFiles: files }, desiredFor(STAGED))).to.equal(undefined);
  });

  it("logs and records no key", () => {
    const { actions } = planSlurm(BARE, desiredFor(STAGED), NOW_MS);
    const logged = JSON.stringify([
      actions.map(describeAction),
      after(STAGED).loaded,
      loadedMungeKeys({ current: secret(1) }),
    ]);
    for (const { secret: bytes } of [signingKeyAt(STAGED, NOW_MS), NEXT_KEY]) {
      expect(logged).not.to.include(Buffer.from(bytes.subarray(0, 32)).toString("base64").slice(0, 20));
      expect(logged).not.to.include(Buffer.from(bytes.subarray(0, 32)).toString("hex").slice(0, 20));
    }
    expect(logged).to.include(keyDigest(NEXT_KEY.secret));
  });

  /** The node after the plan was applied. */
  function settled(before: SlurmObserved): SlurmObserved {
    return planSlurm(before, desired, NOW_MS).actions.reduce(applyAction, before);
  }
});

function desiredFor(desiredKeys: SlurmKeys): DesiredSlurm {
  const desired = desiredSlurm(apiObjects({ auth: "slurm", keys: desiredKeys }), ME);
  return desired === undefined || desired === NOT_A_MEMBER
    ? expect.fail("the node does not participate in SLURM")
    : desired;
}
