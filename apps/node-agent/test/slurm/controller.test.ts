import { expect } from "chai";
import { planController, tokenKeyDigest, type ControllerObserved } from "../../src/roles/slurm/controller.ts";
import { databaseDigest } from "../../src/roles/slurm/database.ts";
import { judgeReload, UNKNOWN } from "../../src/roles/slurm/configuration.ts";
import type { DesiredController } from "../../src/roles/slurm/desired.ts";
import { CONFIG, CONFIG_OF_SLURM, copy, fencer, lease } from "./fixtures.ts";

const TOKEN_KEY = new Uint8Array(32).fill(7);
const DESIRED: DesiredController = {
  config: CONFIG,
  lease: lease(),
  leaseSeconds: 8,
  drains: [],
  tokenKey: TOKEN_KEY,
};
const REST: DesiredController = { ...DESIRED, restAddress: "10.86.0.1" };
const RELEASE: DesiredController = { ...DESIRED, lease: lease({ isReleaseWanted: true }) };
const NONE: ControllerObserved = { unit: "inactive", state: copy("follows") };
const HAS_KEY = { tokenKeyDigest: tokenKeyDigest(TOKEN_KEY) };
const { hash, files } = CONFIG;
const REFUSED = { refused: { hash, message: "no such plugin" } };
const OLD = { ran: { hash: "old", files } };
const READY: ControllerObserved = {
  unit: "inactive",
  configHash: hash,
  configRecord: { ran: { hash, files } },
  ...HAS_KEY,
  state: copy("leads"),
};
const RUNS: ControllerObserved = { ...READY, unit: "active", fencer: fencer() };
const IDLE_FENCER = fencer({ state: "waiting", pid: 0, epoch: 0, starts: 0 });
const WAITS: ControllerObserved = { ...RUNS, fencer: IDLE_FENCER };

interface Case {
  readonly name: string;
  readonly observed: ControllerObserved;
  readonly desired: DesiredController | undefined;
  readonly expected: readonly string[];
}

function table(cases: readonly Case[]): void {
  for (const { name, observed, desired, expected } of cases) {
    it(name, () => expect(planController(observed, desired).map(({ kind }) => kind)).to.deep.equal(expected));
  }
}

describe("slurm: the controller's machine", () => {
  table([
    { name: "nothing where it is another", observed: NONE, desired: undefined, expected: [] },
    {
      name: "the state before anything else",
      observed: NONE,
      desired: DESIRED,
      expected: ["take-over", "use-token-key"],
    },
    {
      name: "the key of tokens before the start",
      observed: { ...READY, tokenKeyDigest: undefined },
      desired: DESIRED,
      expected: ["use-token-key", "start-controller"],
    },
    {
      name: "another key of tokens: no restart",
      observed: { ...RUNS, tokenKeyDigest: "old" },
      desired: DESIRED,
      expected: ["use-token-key"],
    },
    {
      name: "a start once the state is in place",
      observed: READY,
      desired: DESIRED,
      expected: ["start-controller"],
    },
    { name: "nothing while it runs as desired", observed: RUNS, desired: DESIRED, expected: [] },
    { name: "nothing while it waits to be vouched for", observed: WAITS, desired: DESIRED, expected: [] },
    {
      name: "another configuration: no restart",
      observed: { ...RUNS, configHash: "old" },
      desired: DESIRED,
      expected: ["apply-config"],
    },
    {
      name: "no start without any configuration",
      observed: { unit: "inactive", ...HAS_KEY, configRecord: REFUSED, state: copy("leads") },
      desired: DESIRED,
      expected: [],
    },
    {
      name: "an end where another signs: that is not taken over while it runs",
      observed: { ...RUNS, signer: "munge" },
      desired: { ...DESIRED, config: CONFIG_OF_SLURM },
      expected: ["stop-controller"],
    },
    {
      name: "and a start with it",
      observed: { ...READY, signer: "munge" },
      desired: { ...DESIRED, config: CONFIG_OF_SLURM },
      expected: ["apply-config", "start-controller"],
    },
    {
      name: "an end where another holds the Lease",
      observed: RUNS,
      desired: undefined,
      expected: ["stop-controller"],
    },
    {
      name: "an end where the epoch is another",
      observed: RUNS,
      desired: { ...DESIRED, lease: lease({ epoch: 4 }) },
      expected: ["stop-controller"],
    },
    {
      name: "a start after the unit failed",
      observed: { ...READY, unit: "failed" },
      desired: DESIRED,
      expected: ["start-controller"],
    },
  ]);
});

describe("slurm: the controller's configuration", () => {
  const failing = { ...IDLE_FENCER, starts: 3, lastExit: { code: 1, signal: 0 } };
  table([
    {
      name: "the first one is tried before the start",
      observed: { ...NONE, ...HAS_KEY, state: copy("leads") },
      desired: DESIRED,
      expected: ["apply-config", "start-controller"],
    },
    {
      name: "and noted once slurmctld runs with it",
      observed: { ...RUNS, configRecord: {} },
      desired: DESIRED,
      expected: ["note-config"],
    },
    {
      name: "another machine ran with it: it begins without a trial",
      observed: { ...READY, configHash: undefined },
      desired: DESIRED,
      expected: ["restore-config", "start-controller"],
    },
    {
      name: "a start with the last one that ran, whatever is desired and lies there",
      observed: { ...READY, configRecord: OLD },
      desired: DESIRED,
      expected: ["restore-config", "start-controller"],
    },
    {
      name: "and then what is desired",
      observed: { ...RUNS, configHash: "old", configRecord: OLD },
      desired: DESIRED,
      expected: ["apply-config"],
    },
    {
      name: "what was refused is not tried again",
      observed: { ...RUNS, configHash: "old", configRecord: { ...OLD, ...REFUSED } },
      desired: DESIRED,
      expected: [],
    },
    {
      name: "but is once something else was desired meanwhile",
      observed: { ...RUNS, configRecord: { ran: { hash, files }, refused: { hash: "bad", message: "" } } },
      desired: DESIRED,
      expected: ["note-config"],
    },
    {
      name: "nor at a start",
      observed: { ...READY, configHash: "old", configRecord: { ...OLD, ...REFUSED } },
      desired: DESIRED,
      expected: ["start-controller"],
    },
    {
      name: "a change that was cut off is put right before a start",
      observed: { ...READY, isConfigTorn: true },
      desired: DESIRED,
      expected: ["restore-config", "start-controller"],
    },
    {
      name: "and beside a slurmctld that runs",
      observed: { ...RUNS, isConfigTorn: true },
      desired: DESIRED,
      expected: ["restore-config"],
    },
    {
      name: "and where it did not say what it has, and what is desired was refused since",
      observed: {
        ...RUNS,
        configHash: UNKNOWN,
        isConfigTorn: true,
        configRecord: { ...OLD, ...REFUSED },
      },
      desired: DESIRED,
      expected: ["restore-config"],
    },
    {
      name: "where slurmctld no longer runs with the last one, what is desired is tried",
      observed: { ...RUNS, fencer: failing, configHash: "old", configRecord: OLD },
      desired: DESIRED,
      expected: ["apply-config"],
    },
    {
      name: "which one lies there is not asked before the state is in place",
      observed: { ...READY, configHash: "older", state: copy("takes-over") },
      desired: DESIRED,
      expected: [],
    },
  ]);
});

describe("slurm: slurmctld is told to read its configuration anew", () => {
  const ended = (code: number, by = 0) =>
    fencer({ state: "waiting", pid: 0, lastExit: { code, signal: by } });
  for (const { name, hasAnswered, now, expected } of [
    { name: "it has", hasAnswered: true, now: fencer(), expected: "taken" },
    { name: "it did not say so in time: that is no refusal", hasAnswered: false, now: fencer() },
    { name: "it ended over it", hasAnswered: false, now: ended(1), expected: "refused" },
    { name: "it crashed over it", hasAnswered: true, now: ended(0, 11), expected: "refused" },
    { name: "and runs again by now", hasAnswered: false, now: { ...ended(1), pid: 78 }, expected: "refused" },
    { name: "it was killed at its deadline", hasAnswered: false, now: ended(0, 9) },
    { name: "it was asked to end", hasAnswered: false, now: undefined },
  ])
    it(name, () => expect(judgeReload(77, hasAnswered, now)).to.equal(expected));
});

describe("slurm: the saved state before slurmctld", () => {
  const taken = (standing: Parameters<typeof copy>[0], observed = READY) => ({
    ...observed,
    state: copy(standing),
  });
  table([
    { name: "no start before the copy is open", observed: taken("closed"), desired: DESIRED, expected: [] },
    {
      name: "no start before there is a majority",
      observed: taken("takes-over"),
      desired: DESIRED,
      expected: [],
    },
    { name: "no start where another leads", observed: taken("outvoted"), desired: DESIRED, expected: [] },
    { name: "it is taken over once", observed: taken("follows"), desired: DESIRED, expected: ["take-over"] },
    {
      name: "never into the directory of one that ends",
      observed: { ...taken("follows"), unit: "deactivating" },
      desired: DESIRED,
      expected: [],
    },
    {
      name: "nor of one that may run: its fencer does not answer",
      observed: { ...taken("follows"), unit: "active" },
      desired: DESIRED,
      expected: [],
    },
    {
      name: "while the fencer has nothing to run",
      observed: taken("follows", WAITS),
      desired: DESIRED,
      expected: ["take-over"],
    },
    {
      name: "a new node-agent beside a running slurmctld: it goes on",
      observed: taken("closed", RUNS),
      desired: DESIRED,
      expected: [],
    },
    {
      name: "and is kept again from where it was",
      observed: taken("led", RUNS),
      desired: DESIRED,
      expected: ["take-over"],
    },
    {
      name: "also while no majority answers",
      observed: taken("takes-over", RUNS),
      desired: DESIRED,
      expected: [],
    },
    {
      name: "an end where another one has a majority",
      observed: taken("outvoted", RUNS),
      desired: DESIRED,
      expected: ["stop-controller"],
    },
    {
      name: "an end where its own store was lost",
      observed: taken("follows", RUNS),
      desired: DESIRED,
      expected: ["stop-controller"],
    },
  ]);
});

describe("slurm: the controller is to move", () => {
  table([
    { name: "slurmctld ends first", observed: RUNS, desired: RELEASE, expected: ["stop-controller"] },
    { name: "and has ended", observed: { ...READY, unit: "deactivating" }, desired: RELEASE, expected: [] },
    {
      name: "all is saved, and then the Lease given back",
      observed: READY,
      desired: RELEASE,
      expected: ["save-state", "release-state", "give-lease-back"],
    },
    {
      name: "also by a node-agent that was not there before",
      observed: { ...READY, state: copy("led") },
      desired: RELEASE,
      expected: ["take-over"],
    },
    {
      name: "which waits for its copy",
      observed: { ...READY, state: copy("closed") },
      desired: RELEASE,
      expected: [],
    },
    {
      name: "and for a majority",
      observed: { ...READY, state: copy("takes-over") },
      desired: RELEASE,
      expected: [],
    },
    {
      name: "at once where nothing has run in this epoch",
      observed: { ...READY, state: copy("follows") },
      desired: RELEASE,
      expected: ["give-lease-back"],
    },
  ]);
});

describe("slurm: the REST API beside the controller", () => {
  const address = "10.86.0.1";
  table([
    {
      name: "begins where slurmctld runs",
      observed: { ...RUNS, rest: { unit: "inactive" } },
      desired: REST,
      expected: ["start-rest"],
    },
    {
      name: "begins anew on another address",
      observed: { ...RUNS, rest: { unit: "active", address: "10.86.0.9" } },
      desired: REST,
      expected: ["start-rest"],
    },
    {
      name: "nothing while it runs as desired",
      observed: { ...RUNS, rest: { unit: "active", address } },
      desired: REST,
      expected: [],
    },
    {
      name: "not before slurmctld is vouched for",
      observed: { ...WAITS, rest: { unit: "inactive" } },
      desired: REST,
      expected: [],
    },
    {
      name: "not before slurmctld runs",
      observed: { ...READY, rest: { unit: "inactive" } },
      desired: REST,
      expected: ["start-controller"],
    },
    {
      name: "ends where it is desired no longer",
      observed: { ...RUNS, rest: { unit: "active", address } },
      desired: DESIRED,
      expected: ["stop-rest"],
    },
    {
      name: "an end by itself is not needed where slurmctld ends",
      observed: { ...RUNS, rest: { unit: "active", address } },
      desired: undefined,
      expected: ["stop-controller"],
    },
  ]);
});

describe("slurm: accounting beside the controller", () => {
  const setting = { conf: "StoragePass=1\n", signer: "munge" } as const;
  const desired: DesiredController = { ...DESIRED, database: setting };
  const database = { unit: "active", digest: databaseDigest(setting.conf) } as const;
  table([
    {
      name: "begins before slurmctld, which would wait for it",
      observed: { ...READY, database: { unit: "inactive" } },
      desired,
      expected: ["start-database", "start-controller"],
    },
    {
      name: "nothing while it runs as desired",
      observed: { ...RUNS, database },
      desired,
      expected: [],
    },
    {
      name: "begins anew with another password",
      observed: { ...RUNS, database: { ...database, digest: "old" } },
      desired,
      expected: ["start-database"],
    },
    {
      name: "goes on with the last login where there is none",
      observed: { ...RUNS, database },
      desired: { ...DESIRED, database: { trouble: "no login" } },
      expected: [],
    },
    {
      name: "ends where it is desired no longer",
      observed: { ...RUNS, database },
      desired: DESIRED,
      expected: ["stop-database"],
    },
    {
      name: "ends where slurmctld never began",
      observed: { ...NONE, database },
      desired: undefined,
      expected: ["stop-database"],
    },
    {
      name: "an end by itself is not needed where slurmctld ends",
      observed: { ...RUNS, database },
      desired: undefined,
      expected: ["stop-controller"],
    },
  ]);
});

const HELD = { ...READY, state: copy("leads", { heldUntil: 1 }) };

describe("slurm: another machine was named", () => {
  table([
    {
      name: "slurmctld ends",
      observed: { ...HELD, unit: "active" },
      desired: undefined,
      expected: ["stop-controller"],
    },
    { name: "and has ended", observed: { ...HELD, unit: "deactivating" }, desired: undefined, expected: [] },
    {
      name: "what it saved last is kept, and the other one let in",
      observed: HELD,
      desired: undefined,
      expected: ["save-state", "release-state"],
    },
    { name: "nothing where nobody waits for that", observed: READY, desired: undefined, expected: [] },
    {
      name: "it begins again in the same epoch once the others hold to it again",
      observed: { ...READY, state: copy("leads", { isReleased: true }) },
      desired: DESIRED,
      expected: ["take-over", "start-controller"],
    },
  ]);
});
