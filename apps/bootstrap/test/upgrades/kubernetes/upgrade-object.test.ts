import { KubeError, type ConfigMap, type KubeClient } from "@cluster-os/kube";
import { expect } from "chai";
import {
  KUBERNETES_STATE,
  requested,
  type StoredUpgrade,
} from "../../../src/upgrades/kubernetes/upgrade-object.ts";
import { StoredState } from "../../../src/upgrades/stored-state.ts";

const DESIRED: StoredUpgrade = { version: "v1.35.4", sha256: "0".repeat(64), from: "n-1", ask: "today" };
const REPEATED: StoredUpgrade = { ...DESIRED, sha256: "1".repeat(64), ask: "tomorrow" };

describe("the stored request for a Kubernetes upgrade", () => {
  let stored: ConfigMap | undefined;
  /** The number of upcoming writes that fail with a conflict. */
  let conflicts: number;
  const kube = {
    find: () => Promise.resolve(stored),
    create: (_: unknown, object: ConfigMap) => Promise.resolve((stored = object)),
    replace: (_: unknown, object: ConfigMap) => {
      conflicts -= 1;
      if (conflicts >= 0)
        return Promise.reject(new KubeError("changed", { status: 409, reason: "Conflict" }));
      return Promise.resolve((stored = object));
    },
  } as unknown as KubeClient;
  const open = (): StoredState<StoredUpgrade> => new StoredState(kube, KUBERNETES_STATE);
  const read = (): Promise<StoredUpgrade | undefined> => open().read();

  beforeEach(() => {
    [stored, conflicts] = [undefined, 0];
  });

  it("is created, and read back unchanged", async () => {
    await open().change(requested(DESIRED));
    expect(await read()).to.deep.equal(DESIRED);
  });

  it("keeps the packages of other architectures, as text", async () => {
    const desired = { ...DESIRED, otherPackages: { arm64: "2".repeat(64) } };
    await open().change(requested(desired));
    expect(await read()).to.deep.equal(desired);
    expect(stored?.data?.["otherPackages"]).to.be.a("string");
  });

  it("keeps the later steps, as text", async () => {
    const later = [{ version: "v1.36.8", sha256: "3".repeat(64), otherPackages: { arm64: "4".repeat(64) } }];
    await open().change(requested({ ...DESIRED, later }));
    expect(await read()).to.deep.equal({ ...DESIRED, later });
    expect(stored?.data?.["later"]).to.be.a("string");
  });

  it("clears the problem when it is repeated, but keeps the node in mid-upgrade", async () => {
    const object = open();
    await object.change(requested(DESIRED));
    await object.read();
    await object.update({ ...DESIRED, machine: "n-2", part: "control-plane", problem: "n-2: no space left" });
    await object.change(requested(REPEATED));
    expect(await read()).to.deep.equal({ ...REPEATED, machine: "n-2", part: "control-plane" });
  });

  it("starts without a current node for another version", async () => {
    const object = open();
    await object.change(requested(DESIRED));
    await object.read();
    await object.update({ ...DESIRED, machine: "n-5", part: "kubelet" });
    await object.change(requested({ ...REPEATED, version: "v1.36.0" }));
    expect(await read()).to.deep.equal({ ...REPEATED, version: "v1.36.0" });
  });

  it("is stored despite conflicts with the leader's progress updates", async () => {
    await open().change(requested(DESIRED));
    conflicts = 2;
    await open().change(requested(REPEATED));
    expect((await read())?.ask).to.equal("tomorrow");
  });
});
