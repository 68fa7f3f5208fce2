import { KubeError } from "@cluster-os/kube/error";
import { RESOURCES } from "@cluster-os/kube/resource";
import { expect } from "chai";
import { creating } from "../src/cluster/api-objects.ts";

describe("creating an object", () => {
  it("reports the conflict if the other object is deleted right afterwards", async () => {
    const conflict = Object.create(KubeError.prototype, { isConflict: { value: true } }) as KubeError;
    const client = { create: () => Promise.reject(conflict), find: () => Promise.resolve(undefined) };
    const create = creating(RESOURCES.job, { apiVersion: "batch/v1", kind: "Job", metadata: { name: "a" } });
    expect(await create(client as never).catch((error: unknown) => error)).to.equal(conflict);
  });
});
