import { expect } from "chai";
import {
  PROVISIONER,
  type Claim,
  type Pod,
  type StorageClass,
  type Volume,
} from "../../src/volumes/objects.ts";
import { planVolumes, type VolumesObserved } from "../../src/volumes/plan.ts";
import { bytesOf } from "../../src/volumes/quantity.ts";
import { isStale } from "../../src/volumes/stale-pods.ts";
import { missingStorageClass } from "../../src/volumes/storage-class.ts";

const GIB = 2 ** 30;
const CLASS = missingStorageClass([]) as StorageClass;
const REPORT = { observedAt: "2026-01-01T00:00:00Z", hasUserFiles: false };

const claimOf = (spec: Claim["spec"] = {}): Claim => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: {
    name: "data",
    namespace: "default",
    uid: "1",
    annotations: { "volume.kubernetes.io/storage-provisioner": PROVISIONER },
  },
  spec: { storageClassName: "cluster-os", resources: { requests: { storage: "1Gi" } }, ...spec },
});

const plan = (observed: Partial<VolumesObserved>) =>
  planVolumes({
    classes: [CLASS],
    claims: [],
    volumes: [],
    report: undefined,
    outage: undefined,
    ...observed,
  });

function volumeOf(phase: string, spec: Volume["spec"] = {}, deletionTimestamp?: string): Volume {
  const report = { ...REPORT, volumes: [{ name: "pvc-1", usedBytes: 0, quotaBytes: GIB }] };
  const { volume } = plan({ claims: [claimOf()], report }).actions[0] as { volume: Volume };
  const metadata = { ...volume.metadata, ...(deletionTimestamp && { deletionTimestamp }) };
  return { ...volume, metadata, spec: { ...volume.spec, ...spec }, status: { phase } };
}

describe("volumes", () => {
  it("reads every form of a quantity", () => {
    expect(["1Gi", "1.5Ki", "500M", "1e3", "1E3", "2k", "1500m", "7"].map(bytesOf)).to.eql([
      GIB,
      1536,
      5e8,
      1000,
      1000,
      2000,
      2,
      7,
    ]);
    for (const text of ["", "0", "-1", "1GB", "1E", "5Pi"]) expect(bytesOf(text), text).to.equal(undefined);
  });

  it("does not displace a default StorageClass, and does not change its own", () => {
    const other = { ...CLASS, metadata: { ...CLASS.metadata, name: "local-path" } };
    expect(Object.values(CLASS.metadata.annotations ?? {})).to.eql(["true"]);
    expect(Object.values(missingStorageClass([other])?.metadata.annotations ?? {})).to.eql(["false"]);
    expect(missingStorageClass([CLASS])).to.equal(undefined);
  });

  it("creates no volume before the quota is set, and reports why", () => {
    const report = { ...REPORT, volumes: [{ name: "pvc-1", usedBytes: 0, message: "No space left" }] };
    const { actions, notices, volumes } = plan({ claims: [claimOf()], report });
    expect({ actions, volumes }).to.eql({ actions: [], volumes: [{ name: "pvc-1", quotaBytes: GIB }] });
    expect(notices[0]?.note).to.include("No space left");
  });

  for (const [note, spec] of Object.entries({
    "volumeMode Block": { volumeMode: "Block" },
    "snapshots are not supported": { dataSource: {} },
    selector: { selector: {} },
    "at most 4Pi": { resources: { requests: { storage: "1Ei" } } },
    "does not exist": { storageClassName: "deleted" },
  })) {
    it(`rejects a claim: ${note}`, () => {
      const { volumes, notices } = plan({ claims: [claimOf(spec)] });
      expect(volumes).to.eql([]);
      expect(notices[0]?.note).to.include(note);
    });
  }

  it("deletes files only for a released volume of its own with the policy Delete", () => {
    const released = volumeOf("Released");
    expect(plan({ volumes: [released] })).to.deep.include({ removeVolumes: ["pvc-1"], actions: [] });
    for (const observed of [
      { volumes: [volumeOf("Bound")] },
      { volumes: [volumeOf("Available", {}, REPORT.observedAt)] },
      { volumes: [released], claims: [claimOf()] },
      { volumes: [volumeOf("Released", { persistentVolumeReclaimPolicy: "Retain" }, REPORT.observedAt)] },
      { volumes: [volumeOf("Released", { hostPath: { path: "/srv/cluster-os/volumes/pvc-2" } })] },
      { volumes: [{ ...released, metadata: { name: "pvc-1" } }] },
    ])
      expect(plan(observed).removeVolumes).to.eql([]);
  });

  it("lets a retained volume be deleted, but not a bound one", () => {
    const kindsFor = (phase: string) =>
      plan({
        volumes: [volumeOf(phase, { persistentVolumeReclaimPolicy: "Retain" }, REPORT.observedAt)],
      }).actions.map(({ kind }) => kind);
    expect(["Released", "Bound"].map(kindsFor)).to.eql([["remove-finalizer"], []]);
  });

  it("finds the pods that hold a replaced mount, and no others", () => {
    const remount = {
      at: "2026-01-01T00:00:10.500Z",
      homes: ["ann"],
      pathOfClaim: (key: string) =>
        key === "default/web-data" ? "/srv/cluster-os/volumes/pvc-1" : "/mnt/disk",
    };
    const check = (volume: object, startedAt = "2026-01-01T00:00:09Z") => {
      const pod: Pod = {
        apiVersion: "v1",
        kind: "Pod",
        metadata: { name: "web", namespace: "default" },
        spec: { volumes: [{ name: "data", ...volume }] },
        status: { containerStatuses: [{ state: { running: { startedAt } } }] },
      };
      return isStale(pod, remount);
    };
    const paths = ["/home", "/home/ann/", "/shared/x", "/", "/home/admin", "/home/anna", "/shared-not"];
    expect(paths.filter((path) => check({ hostPath: { path } }))).to.eql(paths.slice(0, 3));
    expect(check({ ephemeral: {} })).to.equal(true);
    expect(check({ persistentVolumeClaim: { claimName: "other" } })).to.equal(false);
    expect(check({ persistentVolumeClaim: { claimName: "web-data" } }, "2026-01-01T00:00:10Z")).to.equal(
      false,
    );
  });
});
