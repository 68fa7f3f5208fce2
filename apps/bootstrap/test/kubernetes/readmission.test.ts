import type { NodeId } from "@cluster-os/identity";
import type { JoinCredentials, KubeletAccess, NodePlacement } from "@cluster-os/kubernetes";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { Readmission } from "../../src/kubernetes/readmission.ts";

const { signal } = new AbortController();
const MINUTE_MS = 60_000;
const CREDENTIALS = { role: "worker" } as JoinCredentials;

describe("a kubelet whose certificate has expired", () => {
  let now: number;
  let access: KubeletAccess;
  let isClockRight: boolean;
  let helper: NodeId | undefined;
  let granted: JoinCredentials | undefined;
  let calls: string[];
  let readmission: Readmission;

  beforeEach(() => {
    [now, access, isClockRight, calls] = [0, "ended", true, []];
    [helper, granted] = ["ed25519:a" as NodeId, CREDENTIALS];
    readmission = new Readmission({
      distribution: {
        kubeletAccess: () => Promise.resolve(access),
        readmit: async ({ credentials }) => {
          calls.push(credentials ? "readmitted by another" : "readmitted locally");
          access = "asking";
        },
        endReadmission: async () => {
          calls.push("tidied up");
          access = "good";
        },
      },
      placement: () => ({}) as NodePlacement,
      readyServer: () => helper,
      requestCredentials: async (from) => {
        calls.push(`requested from ${from}`);
        return granted;
      },
      isClockRight: () => Promise.resolve(isClockRight),
      clock: { now: () => now, wallTime: () => now },
      timeouts: Timeouts.DEFAULT,
      step: (name) => calls.push(name),
      logger: silentLogger,
    });
  });

  const after = async (ms: number, kind: "server" | "worker" | "none" = "worker") => {
    now += ms;
    calls.length = 0;
    await readmission.round(kind, signal);
    return [...calls];
  };

  it("gets join credentials from a server, and they are removed once it has a new certificate", async () => {
    expect(await after(0)).to.deep.equal(["requested from ed25519:a", "readmitted by another"]);
    expect(await after(5_000)).to.deep.equal([]);
    access = "granted";
    expect(await after(5_000)).to.deep.equal(["tidied up", "kubelet has another certificate"]);
    expect(await after(MINUTE_MS)).to.deep.equal([]);
  });

  it("is readmitted locally on a server, because the expiry may be why no API responds", async () => {
    helper = undefined;
    expect(await after(0, "server")).to.deep.equal(["readmitted locally"]);
  });

  it("waits for a responding server that grants the credentials", async () => {
    helper = undefined;
    expect(await after(0)).to.deep.equal([]);
    [helper, granted] = ["ed25519:b" as NodeId, undefined];
    expect(await after(5_000)).to.deep.equal(["requested from ed25519:b"]);
    granted = CREDENTIALS;
    expect(await after(5_000)).to.include("readmitted by another");
  });

  it("gets new credentials after ten minutes without a certificate", async () => {
    await after(0);
    expect(await after(9 * MINUTE_MS)).to.deep.equal([]);
    expect(await after(2 * MINUTE_MS)).to.include("readmitted by another");
  });

  it("gets the full ten minutes if its request was pending when bootstrap restarted", async () => {
    access = "asking";
    expect(await after(0)).to.deep.equal([]);
    expect(await after(11 * MINUTE_MS)).to.include("readmitted by another");
  });

  it("is not readmitted while the clock is wrong", async () => {
    isClockRight = false;
    expect(await after(0)).to.deep.equal([]);
  });

  it("is detected by one check a minute, which is skipped on a node without a kubelet", async () => {
    access = "good";
    await after(0);
    access = "ended";
    expect(await after(30_000)).to.deep.equal([]);
    expect(await after(30_000)).to.include("readmitted by another");
    access = "ended";
    expect(await after(MINUTE_MS, "none")).to.deep.equal([]);
  });
});
