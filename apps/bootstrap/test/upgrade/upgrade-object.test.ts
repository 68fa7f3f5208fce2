import { KubeError, type ConfigMap, type KubeClient } from "@cluster-os/kube";
import { expect } from "chai";
import { UpgradeObject, type StoredUpgrade } from "../../src/upgrade/upgrade-object.ts";

const { signal } = new AbortController();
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
  const read = (): Promise<StoredUpgrade | undefined> => new UpgradeObject(kube).read();

  beforeEach(() => {
    [stored, conflicts] = [undefined, 0];
  });

  it("is created, and read back unchanged", async () => {
    await new UpgradeObject(kube).request(DESIRED, signal);
    expect(await read()).to.deep.equal(DESIRED);
  });

  it("clears the problem when it is repeated, but keeps the node in mid-upgrade", async () => {
    const object = new UpgradeObject(kube);
    await object.request(DESIRED, signal);
    await object.read();
    await object.update({ ...DESIRED, machine: "n-2", part: "control-plane", problem: "n-2: no space left" });
    await object.request(REPEATED, signal);
    expect(await read()).to.deep.equal({ ...REPEATED, machine: "n-2", part: "control-plane" });
  });

  it("starts without a current node for another version", async () => {
    const object = new UpgradeObject(kube);
    await object.request(DESIRED, signal);
    await object.read();
    await object.update({ ...DESIRED, machine: "n-5", part: "kubelet" });
    await object.request({ ...REPEATED, version: "v1.36.0" }, signal);
    expect(await read()).to.deep.equal({ ...REPEATED, version: "v1.36.0" });
  });

  it("is stored despite conflicts with the leader's progress updates", async () => {
    await new UpgradeObject(kube).request(DESIRED, signal);
    conflicts = 2;
    await new UpgradeObject(kube).request(REPEATED, signal);
    expect((await read())?.ask).to.equal("tomorrow");
  });
});
