import { expect } from "chai";
import * as fc from "fast-check";
import { mib, Model, pod, type ModelNode } from "./model.ts";

const pick = <T>(items: readonly T[], index: number) => items[index % items.length];
const usersPods = (model: Model) => [...model.waiting, ...model.nodes.flatMap(({ pods }) => pods.slice(1))];

type Event = (model: Model, node: ModelNode, number: number) => unknown;

const EVENTS: Readonly<Record<string, Event>> = {
  "new pod": (model, _, number) =>
    model.waiting.push(pod(number, { milliCpus: number % 3 === 0 ? 1500 : 50 })),
  "pod ends": (model, _, number) => model.remove(pick(usersPods(model), number)),
  "new job": (_, node, number) => node.submit(number, 1 + (number % 2)),
  "job ends or is cancelled": (_, node, number) => node.end(pick(node.jobs, number)),
  "failover loses the loans": (_, node) => (node.jobs = node.jobs.filter(({ isLoan }) => !isLoan)),
  "SLURM stops or returns": (_, node, number) => (node.isSlurmUp = number % 3 > 0),
  "drain or resume": (_, node, number) => (node.isDrained = number % 3 === 0),
  "operator restarts": (model) => (model.plan = undefined),
  "agent crashes": (_, node) => node.runAgent(true),
  "reboot without the API": (_, node) => {
    node.jobs = node.jobs.filter(({ state }) => state === "pending");
    node.watched = undefined;
  },
  "time passes": (model) => (model.now += 20_000),
};

/** After each event the components run for some seconds. Those that are stalled, as in an API outage, skip their steps. */
async function holds(events: Readonly<Record<string, Event>>, invariant: (node: ModelNode) => void) {
  const phase = fc.record({
    event: fc.constantFrom(...Object.keys(events), "new pod", "new job"),
    node: fc.nat(1),
    number: fc.noBias(fc.integer({ min: 1, max: 5000 })),
    seconds: fc.nat(8),
    stalled: fc.array(fc.nat(18), { maxLength: 3 }),
  });
  await fc.assert(
    fc.property(fc.array(phase, { maxLength: 60, size: "max" }), (phases) => {
      const model = new Model(2);
      for (const { event, node, number, seconds, stalled } of phases) {
        events[event]!(model, model.nodes[node]!, number);
        const steps = model.steps.filter((_, index) => !stalled.includes(index));
        for (let second = 0; second < seconds; second++)
          for (const step of steps) {
            step();
            model.nodes.forEach(invariant);
          }
      }
      expectEverythingReturns(model);
    }),
    { numRuns: Number(process.env["POOL_RUNS"] ?? 300) },
  );
}

function expectEverythingReturns(model: Model) {
  for (const one of usersPods(model)) model.remove(one);
  for (const node of model.nodes) Object.assign(node, { isSlurmUp: true, isDrained: false });
  model.run(30);
  for (const node of model.nodes) {
    expect(node.state).to.deep.equal({ claimedMib: 0, lentMib: 0, loans: [] });
    expect(node.jobs.filter(({ isLoan }) => isLoan)).to.deep.equal([]);
  }
}

const jobsMib = ({ jobs }: ModelNode) => mib(jobs.filter(({ executes }) => executes));

function expectLimitsFit(node: ModelNode) {
  if (jobsMib(node) + node.state!.lentMib > node.size.memoryMib) expect.fail("jobs use lent memory");
}

describe("the pool under faults and delays", function () {
  this.timeout(600_000);

  it("never gives memory twice, and returns all of it", async () => {
    await holds(EVENTS, (node) => {
      expectLimitsFit(node);
      if (mib(node.pods) > node.size.allowanceMib + node.state!.lentMib)
        expect.fail("pods have more than was lent");
    });
  });

  it("keeps pods out of the jobs' memory even if the placeholder is deleted", async () => {
    await holds(
      { ...EVENTS, "placeholder is deleted": (_, node) => (node.object = undefined) },
      expectLimitsFit,
    );
  });
});
