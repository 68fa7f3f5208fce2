import { slurmRestEndpointsObject } from "@cluster-os/api";
import type { KubeClient } from "@cluster-os/kube";
import { expect } from "chai";
import { reconcileRestEndpoints } from "../src/rest-endpoints.ts";

describe("the REST API's EndpointSlice, once the API server has stored it without endpoints", () => {
  async function writesFor(address: string | undefined) {
    const writes: unknown[] = [];
    const client = {
      find: async () => ({ ...slurmRestEndpointsObject(undefined), endpoints: null }),
      apply: async (_: unknown, object: unknown) => void writes.push(object),
    };
    await reconcileRestEndpoints(client as unknown as KubeClient, address, { fieldManager: "test" });
    return writes;
  }

  it("gets the next controller's address", async () => {
    expect(await writesFor("10.86.0.2")).to.deep.equal([slurmRestEndpointsObject("10.86.0.2")]);
  });

  it("is not written again while there is no controller", async () => {
    expect(await writesFor(undefined)).to.deep.equal([]);
  });
});
