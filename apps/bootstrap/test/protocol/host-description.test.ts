import { parseConfigFile } from "@cluster-os/config";
import { expect } from "chai";
import { Timeouts } from "@cluster-os/std";
import { describeHost } from "../../src/protocol/description.ts";
import { FlushWatch } from "../../src/protocol/flush-watch.ts";

const host = (file = "") => ({
  capabilities: { cpu: 2, memoryBytes: 8 * 2 ** 30, gpus: 0 },
  version: "0",
  config: parseConfigFile(file, "cluster-os.yaml"),
  distribution: { name: "kubeadm" },
});
const wifi = { name: "wlan0", isWireless: true, cidrs: ["192.0.2.2/24", "fe80::2/64"] };
const wired = { name: "eth0", isWireless: false, cidrs: ["fe80::1/64"] };

describe("a node's description of its hardware", () => {
  it("has the opt-out, and WiFi only without Ethernet", () => {
    const limits = (file: string, ...links: (typeof wifi)[]) =>
      describeHost(host(file), { flushes: undefined, links }).serverLimits;
    expect(limits("controlPlane: never", wifi)).to.deep.equal(["opted-out", "wifi"]);
    expect(limits("", wifi, wired)).to.deep.equal([]);
    expect(limits("")).to.deep.equal([]);
  });

  it("has a slow disk until one flush is fast, and then stops measuring", async () => {
    let now = 0;
    let times = [200, 400];
    const watch = new FlushWatch({
      measure: () => Promise.resolve(times),
      timeouts: Timeouts.DEFAULT,
      clock: { now: () => now },
    });
    const after = async (passes: number) => {
      for (let pass = 0; pass < passes; pass += 1) now += await watch.round();
      return describeHost(host(), { flushes: watch.history, links: [wired] }).serverLimits;
    };
    expect(await after(3)).to.deep.equal(["slow-disk"]);
    expect(await after(10)).to.deep.equal(["very-slow-disk"]);
    times = [2];
    expect(await after(1)).to.deep.equal([]);
    times = [900];
    expect(await after(20)).to.deep.equal([]);
    expect(watch.history?.count).to.equal(27);
  });
});
