import { readFileSync } from "node:fs";
import { join } from "node:path";
import { LEASE_SECONDS_MAX } from "@cluster-os/api";
import { expect } from "chai";
import type { ControllerObserved } from "../../src/roles/slurm/controller.ts";
import {
  deadlineMs,
  GRACE_MS,
  heldDeadlineMs,
  renewalMs,
  renewalScope,
  type RenewalScope,
} from "../../src/roles/slurm/fencing.ts";
import type { DesiredController } from "../../src/roles/slurm/desired.ts";
import { CONFIG, copy, fencer, lease } from "./fixtures.ts";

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
  state: copy("leads"),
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
    /** At first, and when it had its time. */
    expected: readonly [RenewalScope, RenewalScope];
  }[] = [
    {
      name: "one that runs in the Lease's epoch",
      observed: RUNS,
      desired: DESIRED,
      expected: ["controller", "controller"],
    },
    {
      name: "one that waits for it, on the newest state",
      observed: WAITS,
      desired: DESIRED,
      expected: ["controller", "controller"],
    },
    {
      name: "none that waits without a majority",
      observed: { ...WAITS, state: copy("takes-over") },
      desired: DESIRED,
      expected: ["lease", "nothing"],
    },
    {
      name: "none that waits beside a copy that is not open",
      observed: { ...WAITS, state: copy("closed") },
      desired: DESIRED,
      expected: ["lease", "nothing"],
    },
    {
      name: "one that runs, beside a node-agent that begins anew",
      observed: { ...RUNS, state: copy("closed") },
      desired: DESIRED,
      expected: ["controller", "controller"],
    },
    {
      name: "one that runs, and the other copies are away",
      observed: { ...RUNS, state: copy("takes-over") },
      desired: DESIRED,
      expected: ["controller", "controller"],
    },
    {
      name: "nobody where another one leads",
      observed: { ...RUNS, state: copy("outvoted") },
      desired: DESIRED,
      expected: ["nothing", "nothing"],
    },
    {
      name: "none of another epoch",
      observed: { ...RUNS, fencer: fencer({ epoch: 2 }) },
      desired: DESIRED,
      expected: ["lease", "nothing"],
    },
    {
      name: "none that is being stopped",
      observed: { ...RUNS, fencer: fencer({ state: "stopping" }) },
      desired: DESIRED,
      expected: ["lease", "nothing"],
    },
    {
      name: "none that is to be released: only the time to save all",
      observed: RUNS,
      desired: RELEASE,
      expected: ["lease", "nothing"],
    },
    { name: "none without the Lease", observed: RUNS, desired: undefined, expected: ["nothing", "nothing"] },
    {
      name: "none without a configuration",
      observed: { ...RUNS, configHash: undefined },
      desired: DESIRED,
      expected: ["lease", "nothing"],
    },
    {
      name: "none whose fencer does not answer",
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

  it("by a deadline that the fencer takes, however long a lease the spec may have", () => {
    const fencerSource = readFileSync(FENCER_SOURCE, "utf8");
    const longestMs = Number(/LEASE_MAX_MS = (\d+)/.exec(fencerSource)?.[1]);
    expect(deadlineMs(0, LEASE_SECONDS_MAX)).to.be.at.most(longestMs);
  });

  const held = { heldUntil: 20_000 };
  for (const [name, state, desired, ranIn, expected] of [
    ["goes on by a majority", copy("leads", held), DESIRED, 3, 19_500],
    ["does not where none holds to this machine", copy("leads"), DESIRED, 3, undefined],
    ["nor where its copy does not lead", copy("led", held), DESIRED, 3, undefined],
    ["nor beside one that is not open", copy("closed"), DESIRED, 3, undefined],
    ["nor where nobody has vouched for it in this epoch", copy("leads", held), DESIRED, 2, undefined],
    ["nor where it is to be released", copy("leads", held), RELEASE, 3, undefined],
    [
      "nor where another one may begin without asking the copies",
      copy("leads", held),
      FOUNDING,
      3,
      undefined,
    ],
    ["nor where the Lease is another's", copy("leads", held), undefined, 3, undefined],
  ] as const) {
    it(`slurmctld ${name}`, () => expect(heldDeadlineMs(state, desired, ranIn)).to.equal(expected));
  }

  it("never until after the Lease ends for those who wait for it", () => {
    for (const leaseSeconds of [5, 8, LEASE_SECONDS_MAX]) {
      expect(deadlineMs(1000, leaseSeconds)).to.be.below(1000 + leaseSeconds * 1000);
      // Two renewals may fail, and slurmctld is not even asked to end.
      expect(3 * renewalMs(leaseSeconds) + GRACE_MS).to.be.below(leaseSeconds * 1000);
    }
  });
});
