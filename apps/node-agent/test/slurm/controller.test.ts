import { expect } from "chai";
import { planController, tokenKeyDigest, type ControllerObserved } from "../../src/roles/slurm/controller.ts";
import { databaseDigest } from "../../src/roles/slurm/database.ts";
import { reloadResult, UNKNOWN } from "../../src/roles/slurm/configuration.ts";
import type { DesiredController } from "../../src/roles/slurm/desired.ts";
import { CONFIG, CONFIG_OF_SLURM, replicaState, fencer, lease } from "./fixtures.ts";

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
const NONE: ControllerObserved = { unit: "inactive", state: replicaState("follows") };
const HAS_KEY = { tokenKeyDigest: tokenKeyDigest(TOKEN_KEY) };
const { hash, files } = CONFIG;
const REJECTED = { refused: { hash, message: "no such plugin" } };
const OLD = { ran: { hash: "old", files } };
const READY: ControllerObserved = {
  unit: "inactive",
  configHash: hash,
  configRecord: { ran: { hash, files } },
  ...HAS_KEY,
  state: replicaState("leads"),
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

describe("slurm: the controller node", () => {
  table([
    { name: "does nothing on another node", observed: NONE, desired: undefined, expected: [] },
    {
      name: "restores the state first",
      observed: NONE,
      desired: DESIRED,
      expected: ["take-over", "use-token-key"],
    },
    {
      name: "installs the token key before the start",
      observed: { ...READY, tokenKeyDigest: undefined },
      desired: DESIRED,
      expected: ["use-token-key", "start-controller"],
    },
    {
      name: "changes the token key without a restart",
      observed: { ...RUNS, tokenKeyDigest: "old" },
      desired: DESIRED,
      expected: ["use-token-key"],
    },
    {
      name: "starts once the state is restored",
      observed: READY,
      desired: DESIRED,
      expected: ["start-controller"],
    },
    { name: "does nothing while it runs as desired", observed: RUNS, desired: DESIRED, expected: [] },
    { name: "does nothing while it waits for a deadline", observed: WAITS, desired: DESIRED, expected: [] },
    {
      name: "changes the configuration without a restart",
      observed: { ...RUNS, configHash: "old" },
      desired: DESIRED,
      expected: ["apply-config"],
    },
    {
      name: "does not start without a configuration",
      observed: { unit: "inactive", ...HAS_KEY, configRecord: REJECTED, state: replicaState("leads") },
      desired: DESIRED,
      expected: [],
    },
    {
      name: "stops for another authentication method, which cannot be reloaded",
      observed: { ...RUNS, signer: "munge" },
      desired: { ...DESIRED, config: CONFIG_OF_SLURM },
      expected: ["stop-controller"],
    },
    {
      name: "starts with the new authentication method",
      observed: { ...READY, signer: "munge" },
      desired: { ...DESIRED, config: CONFIG_OF_SLURM },
      expected: ["apply-config", "start-controller"],
    },
    {
      name: "stops if another node holds the Lease",
      observed: RUNS,
      desired: undefined,
      expected: ["stop-controller"],
    },
    {
      name: "stops if the epoch has changed",
      observed: RUNS,
      desired: { ...DESIRED, lease: lease({ epoch: 4 }) },
      expected: ["stop-controller"],
    },
    {
      name: "starts after the unit has failed",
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
      name: "validates the first one before the start",
      observed: { ...NONE, ...HAS_KEY, state: replicaState("leads") },
      desired: DESIRED,
      expected: ["apply-config", "start-controller"],
    },
    {
      name: "records it once slurmctld runs with it",
      observed: { ...RUNS, configRecord: {} },
      desired: DESIRED,
      expected: ["note-config"],
    },
    {
      name: "skips the validation of one that worked on another node",
      observed: { ...READY, configHash: undefined },
      desired: DESIRED,
      expected: ["restore-config", "start-controller"],
    },
    {
      name: "starts with the last working one, whatever is desired or installed",
      observed: { ...READY, configRecord: OLD },
      desired: DESIRED,
      expected: ["restore-config", "start-controller"],
    },
    {
      name: "applies the desired one after the start",
      observed: { ...RUNS, configHash: "old", configRecord: OLD },
      desired: DESIRED,
      expected: ["apply-config"],
    },
    {
      name: "does not retry a rejected one",
      observed: { ...RUNS, configHash: "old", configRecord: { ...OLD, ...REJECTED } },
      desired: DESIRED,
      expected: [],
    },
    {
      name: "forgets a rejection once another one is desired",
      observed: { ...RUNS, configRecord: { ran: { hash, files }, refused: { hash: "bad", message: "" } } },
      desired: DESIRED,
      expected: ["note-config"],
    },
    {
      name: "does not retry a rejected one at a start",
      observed: { ...READY, configHash: "old", configRecord: { ...OLD, ...REJECTED } },
      desired: DESIRED,
      expected: ["start-controller"],
    },
    {
      name: "repairs an interrupted change before a start",
      observed: { ...READY, isConfigTorn: true },
      desired: DESIRED,
      expected: ["restore-config", "start-controller"],
    },
    {
      name: "repairs an interrupted change while slurmctld runs",
      observed: { ...RUNS, isConfigTorn: true },
      desired: DESIRED,
      expected: ["restore-config"],
    },
    {
      name: "restores the working one after an unconfirmed reload and a rejection",
      observed: {
        ...RUNS,
        configHash: UNKNOWN,
        isConfigTorn: true,
        configRecord: { ...OLD, ...REJECTED },
      },
      desired: DESIRED,
      expected: ["restore-config"],
    },
    {
      name: "tries the desired one if slurmctld fails with the last working one",
      observed: { ...RUNS, fencer: failing, configHash: "old", configRecord: OLD },
      desired: DESIRED,
      expected: ["apply-config"],
    },
    {
      name: "changes nothing before the state is restored",
      observed: { ...READY, configHash: "older", state: replicaState("takes-over") },
      desired: DESIRED,
      expected: [],
    },
  ]);
});

describe("slurm: the result of a reload of slurmctld", () => {
  const exited = (code: number, by = 0) =>
    fencer({ state: "waiting", pid: 0, lastExit: { code, signal: by } });
  for (const { name, hasResponded, now, expected } of [
    { name: "succeeds if confirmed", hasResponded: true, now: fencer(), expected: "taken" },
    { name: "is unknown after a timeout", hasResponded: false, now: fencer() },
    { name: "is a rejection after an exit", hasResponded: false, now: exited(1), expected: "rejected" },
    { name: "is a rejection after a crash", hasResponded: true, now: exited(0, 11), expected: "rejected" },
    {
      name: "is a rejection after a restart",
      hasResponded: false,
      now: { ...exited(1), pid: 78 },
      expected: "rejected",
    },
    { name: "is unknown after fencing", hasResponded: false, now: exited(0, 9) },
    { name: "is unknown after a stop", hasResponded: false, now: undefined },
  ])
    it(name, () => expect(reloadResult(77, hasResponded, now)).to.equal(expected));
});

describe("slurm: the saved state before slurmctld starts", () => {
  const withReplica = (replicaRole: Parameters<typeof replicaState>[0], observed = READY) => ({
    ...observed,
    state: replicaState(replicaRole),
  });
  table([
    {
      name: "does not start before the replica is open",
      observed: withReplica("closed"),
      desired: DESIRED,
      expected: [],
    },
    {
      name: "does not start without a majority",
      observed: withReplica("takes-over"),
      desired: DESIRED,
      expected: [],
    },
    {
      name: "does not start if another node leads",
      observed: withReplica("outvoted"),
      desired: DESIRED,
      expected: [],
    },
    {
      name: "starts the takeover",
      observed: withReplica("follows"),
      desired: DESIRED,
      expected: ["take-over"],
    },
    {
      name: "does not restore while slurmctld is stopping",
      observed: { ...withReplica("follows"), unit: "deactivating" },
      desired: DESIRED,
      expected: [],
    },
    {
      name: "does not restore while the fencer is unresponsive",
      observed: { ...withReplica("follows"), unit: "active" },
      desired: DESIRED,
      expected: [],
    },
    {
      name: "restores while the fencer is waiting",
      observed: withReplica("follows", WAITS),
      desired: DESIRED,
      expected: ["take-over"],
    },
    {
      name: "leaves slurmctld running after a restart of node-agent",
      observed: withReplica("closed", RUNS),
      desired: DESIRED,
      expected: [],
    },
    {
      name: "resumes replication from the existing directory",
      observed: withReplica("led", RUNS),
      desired: DESIRED,
      expected: ["take-over"],
    },
    {
      name: "leaves slurmctld running while no majority responds",
      observed: withReplica("takes-over", RUNS),
      desired: DESIRED,
      expected: [],
    },
    {
      name: "stops if another node has a majority",
      observed: withReplica("outvoted", RUNS),
      desired: DESIRED,
      expected: ["stop-controller"],
    },
    {
      name: "stops if the local replica was lost",
      observed: withReplica("follows", RUNS),
      desired: DESIRED,
      expected: ["stop-controller"],
    },
  ]);
});

describe("slurm: a planned move of the controller", () => {
  table([
    { name: "stops slurmctld first", observed: RUNS, desired: RELEASE, expected: ["stop-controller"] },
    {
      name: "waits for its exit",
      observed: { ...READY, unit: "deactivating" },
      desired: RELEASE,
      expected: [],
    },
    {
      name: "saves the state, and then releases the Lease",
      observed: READY,
      desired: RELEASE,
      expected: ["save-state", "release-state", "give-lease-back"],
    },
    {
      name: "continues after a restart of node-agent",
      observed: { ...READY, state: replicaState("led") },
      desired: RELEASE,
      expected: ["take-over"],
    },
    {
      name: "waits for the local replica to open",
      observed: { ...READY, state: replicaState("closed") },
      desired: RELEASE,
      expected: [],
    },
    {
      name: "waits for a majority",
      observed: { ...READY, state: replicaState("takes-over") },
      desired: RELEASE,
      expected: [],
    },
    {
      name: "releases the Lease at once if nothing has run in this epoch",
      observed: { ...READY, state: replicaState("follows") },
      desired: RELEASE,
      expected: ["give-lease-back"],
    },
  ]);
});

describe("slurm: the REST API on the controller's node", () => {
  const address = "10.86.0.1";
  table([
    {
      name: "starts where slurmctld runs",
      observed: { ...RUNS, rest: { unit: "inactive" } },
      desired: REST,
      expected: ["start-rest"],
    },
    {
      name: "restarts on another address",
      observed: { ...RUNS, rest: { unit: "active", address: "10.86.0.9" } },
      desired: REST,
      expected: ["start-rest"],
    },
    {
      name: "is unchanged while it runs as desired",
      observed: { ...RUNS, rest: { unit: "active", address } },
      desired: REST,
      expected: [],
    },
    {
      name: "does not start before slurmctld has a deadline",
      observed: { ...WAITS, rest: { unit: "inactive" } },
      desired: REST,
      expected: [],
    },
    {
      name: "does not start before slurmctld runs",
      observed: { ...READY, rest: { unit: "inactive" } },
      desired: REST,
      expected: ["start-controller"],
    },
    {
      name: "stops when it is no longer desired",
      observed: { ...RUNS, rest: { unit: "active", address } },
      desired: DESIRED,
      expected: ["stop-rest"],
    },
    {
      name: "needs no separate stop when slurmctld stops",
      observed: { ...RUNS, rest: { unit: "active", address } },
      desired: undefined,
      expected: ["stop-controller"],
    },
  ]);
});

describe("slurm: accounting on the controller's node", () => {
  const setting = { conf: "StoragePass=1\n", signer: "munge" } as const;
  const desired: DesiredController = { ...DESIRED, database: setting };
  const database = { unit: "active", digest: databaseDigest(setting.conf) } as const;
  table([
    {
      name: "starts before slurmctld, which would wait for it",
      observed: { ...READY, database: { unit: "inactive" } },
      desired,
      expected: ["start-database", "start-controller"],
    },
    {
      name: "is unchanged while it runs as desired",
      observed: { ...RUNS, database },
      desired,
      expected: [],
    },
    {
      name: "restarts with another password",
      observed: { ...RUNS, database: { ...database, digest: "old" } },
      desired,
      expected: ["start-database"],
    },
    {
      name: "keeps the last login if the Secret is missing",
      observed: { ...RUNS, database },
      desired: { ...DESIRED, database: { trouble: "no login" } },
      expected: [],
    },
    {
      name: "stops when it is no longer desired",
      observed: { ...RUNS, database },
      desired: DESIRED,
      expected: ["stop-database"],
    },
    {
      name: "stops if slurmctld never started",
      observed: { ...NONE, database },
      desired: undefined,
      expected: ["stop-database"],
    },
    {
      name: "needs no separate stop when slurmctld stops",
      observed: { ...RUNS, database },
      desired: undefined,
      expected: ["stop-controller"],
    },
  ]);
});

const HELD = { ...READY, state: replicaState("leads", { heldUntil: 1 }) };

describe("slurm: after the election of another node", () => {
  table([
    {
      name: "stops slurmctld",
      observed: { ...HELD, unit: "active" },
      desired: undefined,
      expected: ["stop-controller"],
    },
    {
      name: "waits for its exit",
      observed: { ...HELD, unit: "deactivating" },
      desired: undefined,
      expected: [],
    },
    {
      name: "saves the final state, and releases the replicas",
      observed: HELD,
      desired: undefined,
      expected: ["save-state", "release-state"],
    },
    {
      name: "does nothing if no replica follows this node",
      observed: READY,
      desired: undefined,
      expected: [],
    },
    {
      name: "starts again in the same epoch once the replicas follow it again",
      observed: { ...READY, state: replicaState("leads", { isReleased: true }) },
      desired: DESIRED,
      expected: ["take-over", "start-controller"],
    },
  ]);
});
