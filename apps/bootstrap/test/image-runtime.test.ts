import { expect } from "chai";
import { runtimeOf, runtimeUnder } from "../src/images/runtime.ts";
import { settingsUnder, SYSTEM_SETTINGS } from "../src/settings.ts";

describe("the container runtime's settings", () => {
  it("are the system's on a node", () => {
    const runtime = runtimeUnder(SYSTEM_SETTINGS.runtimeRoot, runtimeOf("kubeadm"));
    expect(runtime).to.include({ hostsDirectory: "/etc/containerd/certs.d", unit: "containerd.service" });
  });

  it("stay in the state directory of a daemon with other directories, which restarts no unit", () => {
    const { runtimeRoot } = settingsUnder({ etc: "/t/etc", state: "/t/state", run: "/t/run", lib: "/t/lib" });
    const { hostsDirectory, stateDirectory, unit } = runtimeUnder(runtimeRoot, runtimeOf("kubeadm"));
    for (const path of [hostsDirectory, stateDirectory]) expect(path).to.match(/^\/t\/state\//);
    expect(unit).to.equal(undefined);
  });
});
