import { APPLY_ROLES_ANNOTATION, avoidsControlPlane, wantsRole } from "@cluster-os/api";
import { expect } from "chai";

const WORKLOADS = ["slurm-worker", "slurm-controller", "storage"] as const;

describe("spec.roles", () => {
  const cases = [
    { roles: [], isApplied: true, wants: WORKLOADS, avoids: false },
    { roles: ["storage"], isApplied: true, wants: ["storage"], avoids: false },
    { roles: ["worker", "slurm-worker"], isApplied: true, wants: ["slurm-worker"], avoids: true },
    { roles: ["server", "worker"], isApplied: true, wants: [], avoids: false },
    { roles: ["worker"], isApplied: false, wants: ["slurm-worker", "slurm-controller"], avoids: false },
  ];
  for (const { roles, isApplied, wants, avoids } of cases) {
    it(`[${roles.join()}]${isApplied ? "" : " from before the upgrade"} allows [${wants.join()}]`, () => {
      const annotations = isApplied ? { [APPLY_ROLES_ANNOTATION]: "true" } : {};
      const node = { metadata: { annotations }, spec: { roles } };
      expect(WORKLOADS.filter((role) => wantsRole(node, role))).to.deep.equal(wants);
      expect(avoidsControlPlane(node)).to.equal(avoids);
    });
  }
});
