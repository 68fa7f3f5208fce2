import {
  STORAGE_REPORT_MAX_AGE_MS,
  type StorageClusterReport,
  type StorageNodeStatus,
} from "@cluster-os/api";
import { expect } from "chai";
import { mountedCondition, nextPublished, type Published } from "../../src/status/index.ts";

describe("the condition StorageMounted", () => {
  const cases = [
    ["Mounted", "Shared", false, "True Mounted"],
    ["Mounted", "Shared", true, "Unknown NotReporting"],
    ["Mounted", "Copying", false, "False Starting"],
    ["Mounted", "Unmounted", false, "False MountFailed"],
    ["Starting", "Local", false, "False Starting"],
    ["Starting", "Unmounted", false, "False Unavailable"],
    ["Unavailable", "Local", false, "False Starting"],
    ["Unavailable", "Shared", false, "False Unavailable"],
    ["Unavailable", "Unmounted", true, "False MountFailed"],
    ["MountFailed", "Local", false, "False MountFailed"],
  ] as const;
  for (const [mount, home, isStale, expected] of cases)
    it(`is ${expected} for the mount ${mount} and /home ${home}${isStale ? " in a stale report" : ""}`, () => {
      const report = { mount: { state: mount }, home: { state: home } };
      const { status, reason } = mountedCondition({
        report,
        isStale,
        hasSwitched: ["Shared", "Unmounted"].includes(home),
      });
      expect(`${status} ${reason}`).to.equal(expected);
    });

  it("is a failure without any report only if the node has no local homes", () => {
    const reasons = [false, true].map(
      (hasSwitched) => mountedCondition({ report: undefined, isStale: false, hasSwitched }).reason,
    );
    expect(reasons).to.deep.equal(["Starting", "MountFailed"]);
  });
});

describe("publishing a node's storage status", () => {
  const status: StorageNodeStatus = { mount: { state: "Mounted" }, availableBytes: 100 };

  it("shows a change of state at once, and drifting numbers after a while", () => {
    const first = nextPublished(undefined, status, 0);
    const drifted = { ...status, availableBytes: 99 };
    expect(nextPublished(first, drifted, 500_000)).to.equal(first);
    expect(nextPublished(first, drifted, 600_000).status).to.equal(drifted);
    expect(nextPublished(first, { ...status, mount: { state: "MountFailed" } }, 1).at).to.equal(1);
  });

  it("refreshes the leader's report before it gets old", () => {
    const at = (observedAt: string) => ({ ...status, directories: { observedAt, hasUserFiles: false } });
    const first = nextPublished(undefined, at("2026-01-01T00:00:00Z"), 0);
    expect(
      [30_000, 35_000].map((now) => nextPublished(first, at("2026-01-01T00:00:05Z"), now).at),
    ).to.deep.equal([0, 35_000]);
  });

  for (const periodMs of [3000, 10_200, 15_000, 24_000])
    it(`rewrites Ceph's report rarely, and keeps it recent, with a query every ${periodMs} ms`, () => {
      const writes = new Set<Published>();
      let published: Published | undefined;
      for (let now = 0; now < 600_000; now += 100) {
        const observedAt = new Date(now - (now % periodMs)).toISOString();
        const cluster = { observedAt, usedBytes: now } as StorageClusterReport;
        published = nextPublished(published, { ...status, cluster }, now);
        writes.add(published);
        const ageMs = now - Date.parse(published.status.cluster?.observedAt ?? "");
        expect(ageMs).to.be.at.most(Math.min(25_000 + periodMs, STORAGE_REPORT_MAX_AGE_MS - 10_000));
      }
      expect(writes.size).to.be.at.most(24);
    });
});
