import { expect } from "chai";
import { Timeouts } from "@cluster-os/std";
import { kubeletSettings } from "../src/render/kubelet.ts";

describe("the kubelet's settings", () => {
  it("give containers more time to start on a slow node", () => {
    expect(kubeletSettings(new Timeouts(10))).to.include({ runtimeRequestTimeout: "20m0s" });
  });

  it("keep the kubelet's default for that on other nodes", () => {
    expect(kubeletSettings(Timeouts.DEFAULT)).not.to.have.property("runtimeRequestTimeout");
  });

  it("writes an unchanged status every five minutes, and renews the Lease as the heartbeat", () => {
    expect(kubeletSettings(Timeouts.DEFAULT)).to.include({
      nodeStatusUpdateFrequency: "4s",
      nodeStatusReportFrequency: "5m0s",
      nodeLeaseDurationSeconds: 20,
    });
  });
});
