import type { CertificateState, EtcdMemberStatus } from "@cluster-os/kubernetes";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import {
  evaluateRenewal,
  Renewal,
  type RenewalSlot,
  type ControlPlaneHealth,
} from "../../src/kubernetes/renewal.ts";

const { signal } = new AbortController();
const member = (name: string, change: Partial<EtcdMemberStatus> = {}): EtcdMemberStatus => ({
  name,
  address: "10.86.0.1",
  id: "1",
  isLearner: false,
  healthy: true,
  ...change,
});
const HEALTHY: ControlPlaneHealth = {
  kind: "server",
  etcdMembers: [member("n-a"), member("n-b"), member("n-c")],
  unready: [],
};
const WORKER: ControlPlaneHealth = { kind: "worker", etcdMembers: [], unready: [] };
const ALONE: ControlPlaneHealth = { ...HEALTHY, etcdMembers: [member("n-a")] };
const NO_ETCD: ControlPlaneHealth = { ...HEALTHY, etcdMembers: [] };

describe("whether certificates are renewed now", () => {
  const oneFailed = {
    ...HEALTHY,
    etcdMembers: [member("n-a"), member("n-b", { healthy: false }), member("n-c")],
  };
  const joining = { ...HEALTHY, etcdMembers: [member("n-a"), member("", { isLearner: true })] };
  const unready = { ...HEALTHY, unready: ["n-c"] };
  const table: readonly (readonly [CertificateState, string, ControlPlaneHealth, string])[] = [
    ["current", "all healthy", HEALTHY, "nothing"],
    ["current", "one failed", oneFailed, "nothing"],
    ["due", "all healthy", HEALTHY, "renew with the slot"],
    ["due", "alone", ALONE, "renew with the slot"],
    ["due", "one failed", oneFailed, "wait"],
    ["due", "one joining", joining, "wait"],
    ["due", "one whose API server does not respond", unready, "wait"],
    ["due", "no etcd", NO_ETCD, "wait"],
    ["due", "a worker", WORKER, "renew"],
    ["urgent", "all healthy", HEALTHY, "renew with the slot"],
    ["urgent", "one failed", oneFailed, "renew with the slot"],
    ["urgent", "a worker", WORKER, "renew"],
    ["expired", "no etcd", NO_ETCD, "renew with the slot, API or not"],
    ["expired", "a worker", WORKER, "renew, API or not"],
    ["begun", "one failed", oneFailed, "renew with the slot, API or not"],
  ];
  for (const [state, name, context, expected] of table) {
    it(`${state}, ${name}: ${expected}`, () => {
      const decision = evaluateRenewal(state, context);
      const how =
        decision.kind === "renew"
          ? [decision.needsLock && " with the slot", decision.isPressing && ", API or not"]
          : [];
      expect(`${decision.kind}${how.filter(Boolean).join("")}`).to.equal(expected);
    });
  }

  it("names the member that it waits for", () => {
    expect(evaluateRenewal("due", oneFailed)).to.deep.include({ reason: "n-b is not a healthy voter" });
    expect(evaluateRenewal("due", joining)).to.deep.include({ reason: "10.86.0.1 is not a healthy voter" });
    expect(evaluateRenewal("due", unready)).to.deep.include({
      reason: "the API server of n-c is not responding",
    });
  });
});

describe("a renewal", () => {
  let now = 0;
  let state: CertificateState;
  let slotResult: Awaited<ReturnType<RenewalSlot["take"]>>;
  let isClockRight: boolean;
  let isRestartPending: boolean;
  let canRelease: boolean;
  let canRecord: boolean;
  let failure: Error | undefined;
  let calls: string[];
  let renewal: Renewal;

  beforeEach(() => {
    [now, state, slotResult, failure, calls] = [0, "due", "taken", undefined, []];
    [isClockRight, canRelease, canRecord, isRestartPending] = [true, true, true, false];
    renewal = new Renewal({
      distribution: {
        certificates: () => Promise.resolve(state),
        isRestartPending: () => Promise.resolve(isRestartPending),
        restart: async () => {
          calls.push("restarted");
          isRestartPending = false;
        },
        renewCertificates: async () => {
          calls.push("renewed");
          if (failure) throw failure;
          state = "current";
        },
      },
      slot: {
        take: async () => {
          if (slotResult === "taken") calls.push("taken");
          return slotResult;
        },
        release: async () => {
          if (!canRelease) throw new Error("no API");
          calls.push("released");
        },
      },
      isClockRight: () => Promise.resolve(isClockRight),
      record: async (at) => {
        if (!canRecord) throw new Error("no API");
        calls.push(`recorded for ${at}`);
      },
      clock: { now: () => now, wallTime: () => 1_000 + now },
      timeouts: Timeouts.DEFAULT,
      step: (name) => calls.push(name),
      logger: silentLogger,
    });
  });

  const after = async (ms: number, context = HEALTHY): Promise<readonly string[]> => {
    now += ms;
    calls.length = 0;
    await renewal.round(context, signal);
    return [...calls];
  };

  it("takes the slot, renews and releases the slot, once", async () => {
    expect(await after(0)).to.deep.equal([
      "taken",
      "renewed",
      "certificates renewed",
      "recorded for 1000",
      "released",
    ]);
    expect(await after(86_400_000)).to.deep.equal([]);
  });

  it("restarts a server for a changed configuration only with the slot, while the others are healthy", async () => {
    [state, isRestartPending] = ["current", true];
    expect(await after(0, { ...HEALTHY, unready: ["n-c"] })).to.deep.equal([]);
    slotResult = "another node is changing the control plane";
    expect(await after(60_000)).to.deep.equal([]);
    slotResult = "taken";
    expect(await after(60_000)).to.deep.equal(["taken", "restarted", "released"]);
    expect(await after(60_000)).to.deep.equal([]);
  });

  it("restarts a worker for a changed configuration without the slot", async () => {
    [state, isRestartPending] = ["current", true];
    expect(await after(0, { kind: "worker", etcdMembers: [], unready: [] })).to.deep.equal(["restarted"]);
  });

  it("waits for the slot, and requests it again in the next pass", async () => {
    slotResult = "another node is changing the control plane";
    expect(await after(0)).to.deep.equal([]);
    slotResult = "taken";
    expect(await after(10_000)).to.include("renewed");
  });

  it("waits for a correct clock, even if the certificates have expired", async () => {
    [state, isClockRight] = ["expired", false];
    expect(await after(0)).to.deep.equal([]);
    isClockRight = true;
    expect(await after(10_000)).to.include("renewed");
  });

  it("checks once a minute while nothing is due", async () => {
    state = "current";
    await after(0);
    state = "due";
    expect(await after(59_000)).to.deep.equal([]);
    expect(await after(1000)).to.include("renewed");
  });

  it("that failed is retried after an hour, or after a minute if it was partly done", async () => {
    failure = new Error("no");
    expect(await after(0).catch((error: unknown) => error)).to.equal(failure);
    expect(await after(3_599_000)).to.deep.equal([]);
    state = "begun";
    expect(await after(1000).catch((error: unknown) => error)).to.equal(failure);
    failure = undefined;
    expect(await after(59_000)).to.deep.equal([]);
    expect(await after(1000)).to.include("certificates renewed");
  });

  it("of expired certificates skips the slot if the API is unreachable, but not if another node has it", async () => {
    [state, slotResult] = ["expired", "another node is changing the control plane"];
    expect(await after(0, NO_ETCD)).to.deep.equal([]);
    slotResult = "unreachable";
    expect(await after(10_000, NO_ETCD)).to.include("renewed");
    [state, slotResult] = ["urgent", "unreachable"];
    expect(await after(86_400_000, NO_ETCD)).to.deep.equal([]);
  });

  it("does not request the slot on a worker", async () => {
    expect(await after(0, WORKER)).to.deep.equal(["renewed", "certificates renewed"]);
  });

  it("is recorded once, with its original time, as soon as the API allows", async () => {
    canRecord = false;
    expect(await after(5)).to.deep.equal(["taken", "renewed", "certificates renewed", "released"]);
    expect(await after(10_000)).to.deep.equal([]);
    canRecord = true;
    expect(await after(10_000)).to.deep.equal(["recorded for 1005"]);
    expect(await after(10_000)).to.deep.equal([]);
  });

  it("retries the release of the slot until it succeeds or the slot expires", async () => {
    canRelease = false;
    expect(await after(0)).to.include("certificates renewed");
    canRelease = true;
    expect(await after(10_000)).to.deep.equal(["released"]);
    [state, canRelease] = ["due", false];
    await after(86_400_000);
    canRelease = true;
    expect(await after(181_000)).to.deep.equal([]);
  });
});
