import { planAutopilot, type AutopilotObserved, type AutopilotPlan } from "@cluster-os/election";
import { expect } from "chai";
import { recordAutopilotRun, simulateAutopilot, type Moment, type ModelRules } from "../../src/index.ts";

/** Only a few. Use `nx run simulator:explore-autopilot` for more. */
const SEEDS = 12;
const DURATION_S = 900;
/** The default duration of `explore-autopilot`, with which the known seeds were found. */
const LONG_S = 1_800;
/** Each mutant must be detected within this many seeds. */
const MAX_SEEDS = 60;
/** After a voter reconnects, etcd accepts no new member for this long. */
const HEALTH_INTERVAL_S = 5;

interface Mutant {
  readonly name: string;
  readonly rules: Partial<ModelRules>;
  readonly violation: RegExp;
  /** A seed that detects the mutant, if few do. */
  readonly seed?: number;
}

const mutants: readonly Mutant[] = [
  {
    name: "a live voter is removed while another is unresponsive",
    rules: {
      plan: (observed, now) => removingBesideUnhealthy(observed) ?? planAutopilot(observed, now),
    },
    violation: /cost the majority/,
  },
  {
    name: "a live voter is demoted while another is unresponsive, and stepping down is unchecked",
    rules: {
      plan: (observed, now) => retiringTooSoon(observed) ?? planAutopilot(observed, now),
      stepDownIsChecked: false,
    },
    violation: /cost the majority/,
  },
  {
    name: "a second change starts before the first has finished",
    rules: { plan: (observed, now) => planAutopilot(withoutJoining(observed), now) },
    violation: /while another change is under way/,
  },
  {
    name: "a node wipes its data after a late join failure but stays a voter",
    rules: { voteIsGivenBack: false },
    violation: /wipes its data as a voter cost the majority/,
  },
  {
    name: "a voter removes itself although the quorum depends on it",
    rules: { wipeIsChecked: false },
    violation: /wipes its data as a voter cost the majority/,
    seed: 141,
  },
  {
    name: "a delayed removal does not check that the member is unchanged",
    rules: { lateRemovalIsFenced: false },
    violation: /late removal cost the majority/,
    seed: 152,
  },
  {
    name: "a drained node counts as one that leaves",
    rules: {
      plan: (observed, now) =>
        planAutopilot(
          { ...observed, nodes: observed.nodes.map((node) => ({ ...node, isDrained: false })) },
          now,
        ),
    },
    violation: /a drain shrinks the control plane/,
  },
  {
    name: "an autopilot that does nothing",
    rules: { plan: (observed, now) => planAutopilot({ ...observed, pause: "forever" }, now) },
    violation: /a failed member is still listed at the end/,
  },
];

describe("a control plane under autopilot", () => {
  it(`never loses quorum through a membership change, and recovers after the faults: seeds 1 to ${SEEDS}`, () => {
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const { violations } = simulateAutopilot({ seed, durationS: DURATION_S });
      expect(violations, `seed ${seed}`).to.deep.equal([]);
    }
  }).timeout(60_000);

  it("is reproducible from its seed", () => {
    const run = () => simulateAutopilot({ seed: 3, durationS: DURATION_S });
    expect(run()).to.deep.equal(run());
  }).timeout(60_000);

  it("gives the same result when it is recorded", () => {
    const { moments, ...report } = recordAutopilotRun({ seed: 3, durationS: DURATION_S });
    expect(moments.length).to.be.greaterThan(0);
    expect(report).to.deep.equal(simulateAutopilot({ seed: 3, durationS: DURATION_S }));
  }).timeout(60_000);

  it("adds a member only after all voters have been connected for a while", () => {
    let announced = 0;
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const { moments } = recordAutopilotRun({ seed, durationS: DURATION_S });
      for (const [at, { changes, members }] of moments.entries()) {
        if (!changes.some(({ kind }) => kind === "announce")) continue;
        announced += 1;
        const voters = members.filter(({ isLearner }) => !isLearner).map(({ rank }) => rank);
        const apart = recent(moments, at).filter((moment) => isApart(moment, voters));
        expect(apart, `seed ${seed}, moment ${at}`).to.deep.equal([]);
      }
    }
    expect(announced).to.be.greaterThan(0);
  }).timeout(60_000);
});

describe("detects a broken autopilot:", () => {
  for (const { name, rules, violation, seed: known } of mutants) {
    it(name, () => {
      for (let seed = known ?? 1; seed <= (known ?? MAX_SEEDS); seed += 1) {
        const durationS = known === undefined ? DURATION_S : LONG_S;
        const { violations } = simulateAutopilot({ seed, durationS, rules });
        // The same seed must pass without the mutation, to show that the mutation causes the violation.
        if (known !== undefined) expect(simulateAutopilot({ seed, durationS }).violations).to.deep.equal([]);
        if (violations.some((what) => violation.test(what))) return;
      }
      expect.fail("no run detects it");
    }).timeout(60_000);
  }
});

/** Returns the states within etcd's health interval before a moment. */
function recent(moments: readonly Moment[], at: number): readonly Moment[] {
  const since = (moments[at] as Moment).atS - HEALTH_INTERVAL_S;
  return moments.slice(0, at).filter((_, index) => (moments[index + 1] as Moment).atS > since);
}

/** Whether any of the voters was unresponsive or partitioned from the others. */
function isApart({ machines }: Moment, voters: readonly number[]): boolean {
  const theirs = machines.filter((_, at) => voters.includes(at + 1));
  const areUp = theirs.every(({ power, hasMember }) => power === "on" && hasMember);
  return !areUp || new Set(theirs.map(({ group }) => group)).size > 1;
}

function removingBesideUnhealthy(observed: AutopilotObserved): AutopilotPlan | undefined {
  const live = healthyBesideUnhealthy(observed);
  return live && { action: { kind: "bury", nodeId: live }, reason: "broken on purpose", wanted: 1 };
}

function retiringTooSoon(observed: AutopilotObserved): AutopilotPlan | undefined {
  const live = healthyBesideUnhealthy(observed);
  return live && { action: { kind: "demote", nodeId: live }, reason: "broken on purpose", wanted: 1 };
}

/** Returns a healthy server if another voter is unhealthy. */
function healthyBesideUnhealthy({ voters = [], servers }: AutopilotObserved) {
  const full = voters.filter(({ isLearner }) => !isLearner);
  if (full.every(({ isHealthy }) => isHealthy)) return undefined;
  return full.find(({ nodeId, isHealthy }) => isHealthy && servers.includes(nodeId))?.nodeId;
}

/** Hides the nodes that are being promoted. */
function withoutJoining(observed: AutopilotObserved): AutopilotObserved {
  const isVoter = (nodeId: string): boolean =>
    (observed.voters ?? []).some((voter) => voter.nodeId === nodeId && !voter.isLearner);
  const isJoining = (nodeId: string): boolean =>
    observed.servers.some((server) => server === nodeId) && !isVoter(nodeId);
  return {
    ...observed,
    nodes: observed.nodes.filter(({ nodeId }) => !isJoining(nodeId)),
    servers: observed.servers.filter(isVoter),
  };
}
