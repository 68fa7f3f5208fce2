import { expect } from "chai";
import {
  nominationOf,
  planState,
  replicaRoleIn,
  stateProblems,
  type StateObserved,
} from "../../src/roles/slurm/state.ts";
import { replicaState, lease, ME, OTHER, THIRD } from "./fixtures.ts";

const EMPTY: StateObserved = { kind: "closed", hasData: false };
const WITH_DATA: StateObserved = { kind: "closed", hasData: true };

describe("slurm: the local replica of the state", () => {
  const open = [{ kind: "open" }];
  const cases: readonly {
    name: string;
    state: StateObserved;
    lease: ReturnType<typeof lease> | undefined;
    expected: readonly unknown[];
  }[] = [
    { name: "opens if the Lease names the node", state: EMPTY, lease: lease(), expected: open },
    {
      name: "stays closed if the Lease does not name the node",
      state: EMPTY,
      lease: lease({ holder: OTHER.name, replicas: [OTHER.name] }),
      expected: [],
    },
    {
      name: "opens if it has data, whatever the Lease names",
      state: WITH_DATA,
      lease: lease({ holder: OTHER.name, replicas: [OTHER.name] }),
      expected: open,
    },
    { name: "opens without a Lease if it has data", state: WITH_DATA, lease: undefined, expected: open },
    { name: "is never closed", state: replicaState("follows"), lease: undefined, expected: [] },
    {
      name: "applies the replica set on the holder",
      state: replicaState("leads"),
      lease: lease({ replicas: [ME.name, THIRD.name] }),
      expected: [{ kind: "set-replicas", replicas: [ME.name, THIRD.name] }],
    },
    { name: "applies a replica set only once", state: replicaState("leads"), lease: lease(), expected: [] },
    {
      name: "does not apply it on another node",
      state: replicaState("follows"),
      lease: lease({ holder: OTHER.name, replicas: [OTHER.name] }),
      expected: [],
    },
    {
      name: "does not apply a set without the holder",
      state: replicaState("leads"),
      lease: lease({ replicas: [OTHER.name] }),
      expected: [],
    },
  ];
  for (const { name, state, lease: observedLease, expected } of cases) {
    it(name, () => {
      const action = planState(state, observedLease, ME.name);
      expect(action === undefined ? [] : [action]).to.deep.equal(expected);
    });
  }

  it("has the role in an epoch that its fixture names", () => {
    for (const replicaRole of ["closed", "outvoted", "follows", "led", "takes-over", "leads"] as const)
      expect(replicaRoleIn(3, replicaState(replicaRole))).to.equal(replicaRole);
  });

  it("only follows in this epoch if it leads an older one", () => {
    expect(replicaRoleIn(4, replicaState("leads"))).to.equal("follows");
  });

  it("starts empty only if the Lease allows it", () => {
    expect(nominationOf(lease()).mayFound).to.equal(false);
    expect(nominationOf(lease({ mayFound: true }))).to.deep.equal({
      epoch: 3,
      replicas: [ME.name, OTHER.name, THIRD.name],
      mayFound: true,
    });
  });

  it("reports what a takeover waits for, and errors on any node", () => {
    expect(stateProblems(replicaState("takes-over"), lease())).to.deep.equal([
      "the controller's saved state: waiting for a majority",
    ]);
    expect(stateProblems(replicaState("takes-over"), undefined)).to.deep.equal([]);
    expect(stateProblems(replicaState("outvoted"), lease()).join()).to.include("leads controller epoch 4");
    expect(stateProblems(replicaState("outvoted"), undefined)).to.deep.equal([]);
    expect(stateProblems({ ...WITH_DATA, trouble: "a disk" }, undefined)).to.deep.equal([
      "the controller's saved state: a disk",
    ]);
    expect(stateProblems(replicaState("follows", { trouble: "full" }), undefined).join()).to.include("full");
  });
});
