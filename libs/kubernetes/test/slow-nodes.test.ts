import { expect } from "chai";
import { Timeouts } from "@cluster-os/std";
import { scalePodTimeouts } from "../src/index.ts";
import { renderContainerdConfig } from "../src/render/containerd.ts";
import { controllerManagerArgs } from "../src/render/controllers.ts";
import { renderClusterDns } from "../src/render/coredns.ts";
import { renderInitConfiguration } from "../src/render/kubeadm.ts";
import { kubeletSettings } from "../src/render/kubelet.ts";
import { renderPatches } from "../src/render/patches.ts";
import { placement, realHostFacts } from "./fixtures.ts";

const SLOW = new Timeouts(10);

function scaled(container: object, scale: number): string {
  const deployment = { kind: "Deployment", spec: { template: { spec: { containers: [container] } } } };
  return JSON.stringify(scalePodTimeouts([deployment], scale));
}

describe("a very slow node", () => {
  it("gives containerd's shims more time", () => {
    expect(renderContainerdConfig(realHostFacts, SLOW))
      .to.include('["nodev"]\n\n[timeouts]\n')
      .and.include('"io.containerd.timeout.task.state" = "20s"\n');
  });

  it("checks logs, volumes, nodes and Service rules less often", () => {
    expect(kubeletSettings(SLOW)).to.include({
      containerLogMonitorInterval: "1m40s",
      volumeStatsAggPeriod: "10m0s",
      nodeStatusReportFrequency: "5m0s",
    });
    expect(controllerManagerArgs(SLOW)).to.include({
      "node-monitor-period": "50s",
      "node-startup-grace-period": "10m0s",
    });
    expect(renderInitConfiguration("v1.34.4", placement(1), "token", SLOW)).to.include(
      "iptables:\n  syncPeriod: 2m0s\n",
    );
  });

  it("runs CoreDNS without the health plugin, and does not probe it", () => {
    const dns = JSON.stringify(renderClusterDns(placement(1).addressPlan, [], SLOW));
    expect(dns).to.include("reload 40s").and.not.include("health");
  });

  it("waits longer for HTTP/2 pings", () => {
    const patch = renderPatches(placement(1), realHostFacts, SLOW)["kube-scheduler1+strategic.json"];
    expect(patch).to.match(/"HTTP2_PING_TIMEOUT_SECONDS",\s+"value": "150"/);
    const env = [{ name: "HTTP2_PING_TIMEOUT_SECONDS", value: "10" }];
    expect(scaled({ env }, 10)).to.include('"value":"100"');
  });

  it("raises the CPU requests of operators only", () => {
    const resources = { requests: { cpu: "20m", memory: "64Mi" } };
    expect(scaled({ name: "operator", resources }, 10)).to.include('{"cpu":"60m","memory":"64Mi"}');
    expect(scaled({ name: "operator", resources }, 3)).to.include('"20m"');
    expect(scaled({ name: "coredns", resources }, 10)).to.include('"20m"');
  });
});
