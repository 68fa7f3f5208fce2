import { ENVIRONMENT_CLAIM_ANNOTATION } from "@cluster-os/api";
import { expect } from "chai";
import { bindingsOf, planClaims, STORAGE_CLASS } from "../../src/environments/claims.ts";
import { ASSIGNED_PROVISIONER, type Claim } from "../../src/volumes/objects.ts";
import { Model, V1, V2 } from "./model.ts";

describe("a claim for a software environment", () => {
  function plan(wanted: string, spec: Claim["spec"] = {}) {
    const model = new Model();
    model.release(V1);
    model.release(V2);
    const annotations = {
      [ASSIGNED_PROVISIONER]: STORAGE_CLASS.provisioner,
      [ENVIRONMENT_CLAIM_ANNOTATION]: wanted,
    };
    const metadata = { name: "python", namespace: "lab", uid: "1", annotations };
    const claim = {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata,
      spec: { accessModes: ["ReadOnlyMany"], ...spec },
    };
    return planClaims([claim], [], model.plans);
  }

  for (const [wanted, id] of [
    ["science", V2],
    [`science/${V1}`, V1],
  ] as const) {
    it(`is bound to one version of ${wanted}`, () => {
      const volumes = plan(wanted).actions.flatMap((one) => (one.kind === "create-volume" ? one.volume : []));
      expect(volumes[0]?.spec.hostPath?.path).to.equal(`/run/cluster-os-environments/volumes/${id}/root`);
      expect(bindingsOf(volumes)).to.deep.equal([{ claim: "lab/python", environment: "science", id }]);
    });
  }

  for (const [wanted, spec, note] of [
    ["sceince", {}, 'no SoftwareEnvironment "sceince"'],
    ["science/..", {}, "does not offer version"],
    ["science", { accessModes: ["ReadWriteOnce"] }, "ReadOnlyMany"],
    ["science", { volumeMode: "Block" }, "without volumeMode Block"],
  ] as const) {
    it(`is rejected with: ${note}`, () => {
      const { actions, notices } = plan(wanted, spec);
      expect(actions).to.deep.equal([]);
      expect(notices[0]?.note).to.contain(note);
    });
  }
});
