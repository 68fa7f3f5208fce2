import { readFileSync } from "node:fs";
import { join } from "node:path";
import { LEASE_SECONDS_MAX } from "@cluster-os/api";
import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import type { ControllerObserved } from "../../src/roles/slurm/controller.ts";
import {
  deadlineMs,
  GRACE_MS,
  majorityDeadlineMs,
  renewalMs,
  renewalScope,
  scaledLeaseSeconds,
  type RenewalScope,
} from "../../src/roles/slurm/fencing.ts";
import type { DesiredController } from "../../src/roles/slurm/desired.ts";
import { CONFIG, replicaState, fencer, lease } from "./fixtures.ts";

const FENCER_SOURCE = join(import.meta.dirname, "../../../../libs/fencer/native/fencer.c");
const DESIRED: DesiredController = {
  config: CONFIG,
  lease: lease(),
  leaseSeconds: 8,
  drains: [],
  tokenKey: new Uint8Array(32),
};
const RUNS: ControllerObserved = {
  unit: "active",
  fencer: fencer(),
  configHash: CONFIG.hash,
  state: replicaState("leads"),
};
const WAITS: ControllerObserved = {
  ...RUNS,
  fencer: fencer({ state: "waiting", pid: 0, epoch: 0, starts: 0 }),
};
const FOUNDING: DesiredController = { ...DESIRED, lease: lease({ mayFound: true }) };
const RELEASE: DesiredController = { ...DESIRED, lease: lease({ isReleaseWanted: true }) };

describe("slurm: the scope of a renewal", () => {
  const cases: readonly {
    name: string;
    observed: ControllerObserved;
    desired: DesiredController | undefined;
    /** The scope at first, and after the progress timeout. */
    expected: readonly [RenewalScope, RenewalScope];
  }[] = [
    {
      name: "covers a slurmctld that runs in the Lease's epoch",
      observed: RUNS,
      desired: DESIRED,
      expected: ["controller", "controller"],
    },
    {
      name: "covers a slurmctld that waits on the newest state",
      observed: WAITS,
      desired: DESIRED,
      expected: ["controller", "controller"],
    },
    {
      name: "excludes a slurmctld that waits without a majority",
      observed: { ...WAITS, state: replicaState("takes-over") },
      desired: DESIRED,
      expected: ["lease", "nothing"],
    },
    {
      name: "excludes a slurmctld that waits while the replica is closed",
      observed: { ...WAITS, state: replicaState("closed") },
      desired: DESIRED,
      expected: ["lease", "nothing"],
    },
    {
      name: "covers a running slurmctld after a restart of node-agent",
      observed: { ...RUNS, state: replicaState("closed") },
      desired: DESIRED,
      expected: ["controller", "controller"],
    },
    {
      name: "covers a running slurmctld while the other replicas are down",
      observed: { ...RUNS, state: replicaState("takes-over") },
      desired: DESIRED,
      expected: ["controller", "controller"],
    },
    {
      name: "covers nothing if another node leads",
      observed: { ...RUNS, state: replicaState("outvoted") },
      desired: DESIRED,
      expected: ["nothing", "nothing"],
    },
    {
      name: "excludes a slurmctld of another epoch",
      observed: { ...RUNS, fencer: fencer({ epoch: 2 }) },
      desired: DESIRED,
      expected: ["lease", "nothing"],
    },
    {
      name: "excludes a slurmctld that is stopping",
      observed: { ...RUNS, fencer: fencer({ state: "stopping" }) },
      desired: DESIRED,
      expected: ["lease", "nothing"],
    },
    {
      name: "covers only the time to save the state during a release",
      observed: RUNS,
      desired: RELEASE,
      expected: ["lease", "nothing"],
    },
    {
      name: "covers nothing without the Lease",
      observed: RUNS,
      desired: undefined,
      expected: ["nothing", "nothing"],
    },
    {
      name: "excludes a slurmctld without a configuration",
      observed: { ...RUNS, configHash: undefined },
      desired: DESIRED,
      expected: ["lease", "nothing"],
    },
    {
      name: "excludes a slurmctld whose fencer does not respond",
      observed: { ...RUNS, fencer: undefined },
      desired: DESIRED,
      expected: ["lease", "nothing"],
    },
  ];
  for (const { name, observed, desired, expected } of cases) {
    it(name, () =>
      expect([renewalScope(observed, desired, 0), renewalScope(observed, desired, 60_000)]).to.deep.equal(
        expected,
      ),
    );
  }

  it("gives a stalled takeover longer on a slow node, and changes no other result", () => {
    const slow = new Timeouts(10);
    for (const { name, observed, desired, expected } of cases) {
      const scopes = [199_000, 200_000].map((stalledMs) => renewalScope(observed, desired, stalledMs, slow));
      expect(scopes, name).to.deep.equal(expected);
    }
  });

  it("lengthens the Lease on a slow node, up to the longest that the API accepts", () => {
    const seconds = (configured: number) =>
      [1, 3, 10, 50].map((scale) => scaledLeaseSeconds(configured, new Timeouts(scale)));
    expect(seconds(5)).to.deep.equal([5, 18, 60, 60]);
    expect(seconds(30)).to.deep.equal([30, 30, 60, 60]);
  });

  it("gives a deadline that the fencer accepts, for every valid lease duration", () => {
    const fencerSource = readFileSync(FENCER_SOURCE, "utf8");
    const longestMs = Number(/LEASE_MAX_MS = (\d+)/.exec(fencerSource)?.[1]);
    expect(deadlineMs(0, LEASE_SECONDS_MAX)).to.be.at.most(longestMs);
  });

  const held = { heldUntil: 20_000 };
  for (const [name, state, desired, ranIn, expected] of [
    ["keeps running with a majority", replicaState("leads", held), DESIRED, 3, 19_500],
    ["gets no extension without a majority", replicaState("leads"), DESIRED, 3, undefined],
    ["gets no extension unless its replica leads", replicaState("led", held), DESIRED, 3, undefined],
    ["gets no extension while its replica is closed", replicaState("closed"), DESIRED, 3, undefined],
    [
      "gets no extension before the epoch's first renewal",
      replicaState("leads", held),
      DESIRED,
      2,
      undefined,
    ],
    ["gets no extension during a release", replicaState("leads", held), RELEASE, 3, undefined],
    [
      "gets no extension while another node may start without consulting the replicas",
      replicaState("leads", held),
      FOUNDING,
      3,
      undefined,
    ],
    ["gets no extension without the Lease", replicaState("leads", held), undefined, 3, undefined],
  ] as const) {
    it(`slurmctld ${name}`, () => expect(majorityDeadlineMs(state, desired, ranIn)).to.equal(expected));
  }

  it("gives a deadline before the operator sees the Lease expire", () => {
    for (const leaseSeconds of [5, 8, LEASE_SECONDS_MAX]) {
      expect(deadlineMs(1000, leaseSeconds)).to.be.below(1000 + leaseSeconds * 1000);
      // Two renewals may fail before slurmctld gets SIGTERM.
      expect(3 * renewalMs(leaseSeconds) + GRACE_MS).to.be.below(leaseSeconds * 1000);
    }
  });
});
