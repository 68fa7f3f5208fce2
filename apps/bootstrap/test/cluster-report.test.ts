import type { ClusterNodeObject, Condition } from "@cluster-os/api";
import { nodeName, type NodeId } from "@cluster-os/identity";
import { expect } from "chai";
import { LastingError } from "../src/kubernetes/lasting-error.ts";
import { bootAgeMs } from "../src/monitoring/boot-age.ts";
import { completeStatus } from "../src/monitoring/cluster-report.ts";
import { hubMetrics } from "../src/monitoring/metrics.ts";
import { nodeProblems, type LiveNode } from "../src/monitoring/nodes/problems.ts";
import { planRecord } from "../src/monitoring/nodes/records.ts";
import { Startup } from "../src/monitoring/nodes/startup.ts";
import { ServiceProbes } from "../src/monitoring/service-probes.ts";
import { judgeServices, type ServiceObservation } from "../src/monitoring/service-problems.ts";

const MINUTE = 60_000;
const condition = (type: string, status: Condition["status"], reason = "Why", message = ""): Condition => ({
  ...{ type, status, reason, message },
  lastTransitionTime: "2026-01-01T10:00:00Z",
});
const READY = condition("Ready", "True");

describe("a node's lasting error", () => {
  it("survives the cleanup between attempts, has no token, and ends with the join", () => {
    const error = new LastingError();
    error.failed(new Error("first"), 0);
    expect(error.problems(false)).to.deep.equal([]);
    error.succeeded(false);
    error.failed(new Error("token abcdef.0123456789abcdef\nis bad"), MINUTE);
    expect(error.problems(false)[0]?.message).to.include("cannot join Kubernetes: token [redacted] is bad");
    error.succeeded(true);
    expect(error.problems(true)).to.deep.equal([]);
  });
});

describe("a live node's problems", () => {
  const kinds = (change: Partial<LiveNode>): string[] =>
    nodeProblems({ poll: undefined, kubernetes: "ready", status: undefined, ...change }).map(
      ({ kind }) => kind,
    );
  const having = (one: Condition): Partial<LiveNode> => ({ status: { conditions: [READY, one] } });

  it("name the error, or else the state, of a node that has not joined", () => {
    const report = { product: {}, problems: [{ kind: "cannot-join", message: "" }] };
    expect(kinds({ kubernetes: "joining", poll: { report, failures: 0 } })).to.deep.equal(["cannot-join"]);
    expect(kinds({ kubernetes: "waiting" })).to.deep.equal(["node-not-ready"]);
    expect(kinds({ poll: { failures: 2, error: "" } })).to.deep.equal(["node-unresponsive"]);
  });

  it("name a share that does not work, while the node's report is current", () => {
    const share = { name: "a", state: "Mounted", observedGeneration: 1 } as const;
    const mounts = [share, { ...share, name: "b", state: "Failed", message: "denied" } as const];
    expect(kinds({ status: { conditions: [READY], mounts } })).to.deep.equal(["mount-unavailable"]);
    expect(kinds({ status: { conditions: [], mounts } })).to.deep.equal(["node-not-ready"]);
  });

  it("name a stalled /home and a node that SLURM cannot use, but not a drained one", () => {
    expect(kinds(having(condition("StorageMounted", "False")))).to.deep.equal(["home-unavailable"]);
    expect(kinds(having(condition("SlurmRegistered", "Unknown")))).to.deep.equal(["slurm-node-down"]);
    expect(kinds(having(condition("SlurmRegistered", "True", "Drained")))).to.deep.equal([]);
  });
});

describe("the services' problems", () => {
  const kinds = (observation?: ServiceObservation): string[] =>
    judgeServices(observation).problems.map(({ kind }) => kind);

  it("include an unknown state", () => {
    expect(kinds()).to.deep.equal(["status-unknown"]);
    expect(kinds({ services: {}, silentOperators: undefined })).to.deep.equal(["api-down"]);
    const slurm = { conditions: [condition("Ready", "False", "NotInstalled")] };
    const hub = { conditions: [condition("Ready", "Unknown")] };
    expect(kinds({ services: { slurm, hub }, silentOperators: [] })).to.deep.equal(["hub-not-ready"]);
  });

  it("include requests that hang in a file system that is ready", () => {
    const of = (message: string): string[] => {
      const storage = { conditions: [READY, condition("Healthy", "True", "Warning", message)] };
      return kinds({ services: { storage }, silentOperators: [] });
    };
    expect(of("3 slow ops, oldest one blocked for 40 sec")).to.deep.equal(["storage-unhealthy"]);
    expect(of("1 daemons have recently crashed")).to.deep.equal([]);
  });

  it("include a certificate of the hub that expires soon or cannot be used, which is also a metric", () => {
    const of = (status: "True" | "False", reason: string, ready = READY): unknown[] => {
      const hub = { conditions: [ready, condition("CertificateReady", status, reason)] };
      return [...kinds({ services: { hub }, silentOperators: [] }), /problem\{.*/.exec(hubMetrics(hub))?.[0]];
    };
    expect(of("True", "ExpiresSoon")).to.deep.equal(["hub-certificate", 'problem{reason="ExpiresSoon"} 1']);
    expect(of("False", "Expired")).to.deep.equal(["hub-certificate", 'problem{reason="Expired"} 1']);
    expect(of("True", "SiteCertificate")).to.deep.equal([undefined]);
    expect(of("False", "Expired", condition("Ready", "Unknown"))).to.deep.equal(["hub-not-ready", undefined]);
  });

  it("include a slow disk", () => {
    const storage = { conditions: [READY], diskProblems: [{ node: "b", disk: "/dev/sdb", reason: "Slow" }] };
    expect(kinds({ services: { storage }, silentOperators: [] })).to.deep.equal(["storage-disk"]);
  });

  it("include a service that is reported as ready but does not respond", async () => {
    let isUp = false;
    const probe = async (): Promise<void> => (isUp ? undefined : Promise.reject(new Error("timed out")));
    const probes = new ServiceProbes({ slurm: probe, hub: probe });
    const reported = {
      slurm: { conditions: [READY], jobs: { running: 1, pending: 0 } },
      hub: { conditions: [READY] },
    };
    const observe = async (): Promise<ServiceObservation> => ({
      services: await probes.confirm(reported, new AbortController().signal),
      silentOperators: [],
    });
    const silent = { state: "not-responding", summary: "not ready (NotResponding)" };
    expect(judgeServices(await observe()).services).to.deep.equal({ slurm: silent, hub: silent });
    isUp = true;
    expect(kinds(await observe())).to.deep.equal(["slurm-not-ready"]);
    expect(kinds(await observe())).to.deep.equal([]);
  });
});

describe("after a restart", () => {
  const ALL = ["a", "b", "c"];

  it("each PC may take 30 minutes after the one before it", () => {
    const startup = new Startup();
    startup.observe(ALL, ["a"], MINUTE);
    startup.observe(ALL, ["a", "b"], 21 * MINUTE);
    expect(ALL.filter((name) => startup.awaits(name, 45 * MINUTE))).to.deep.equal(["c"]);
    startup.observe(ALL, ALL, 45 * MINUTE);
    expect([49, 51].map((minutes) => startup.isOn(minutes * MINUTE))).to.deep.equal([true, false]);
    expect(bootAgeMs()).to.be.at.least(process.uptime() * 1000 - 2000);
  });

  it("a PC that stays away is not awaited forever, or again", () => {
    const startup = new Startup();
    startup.observe(ALL, ["a"], MINUTE);
    startup.observe(ALL, ["a"], 30 * MINUTE);
    startup.observe(ALL, ["a", "b"], 32 * MINUTE);
    expect(startup.awaits("c", 32 * MINUTE)).to.equal(false);
  });

  it("a server still knows a PC without the API, and a new server learns it from the API", () => {
    const saved = { description: "attic", product: { serial: "1" }, hasLeft: true } as const;
    const none = { saved: undefined, object: undefined, reported: undefined, gossip: undefined };
    expect(planRecord({ ...none, saved })).to.deep.equal(saved);
    const metadata = { name: "n", annotations: { "cluster-os.dev/product": '{"serial":"2"}' } };
    const object: ClusterNodeObject = { apiVersion: "", kind: "ClusterNode", metadata };
    expect(planRecord({ ...none, saved, object, gossip: "failed" })).to.deep.equal({
      product: { serial: "2" },
    });
  });

  it("a new server learns from the API that an unseen node has left", () => {
    const status = { conditions: [condition("Member", "False", "Left")] };
    const object: ClusterNodeObject = {
      apiVersion: "",
      kind: "ClusterNode",
      metadata: { name: "n" },
      status,
    };
    const sources = { saved: undefined, object, reported: undefined };
    expect(planRecord({ ...sources, gossip: undefined })).to.deep.equal({ hasLeft: true });
    expect(planRecord({ ...sources, gossip: "alive" })).to.deep.equal({});
  });

  it("the status lists the nodes and voters that have not returned", () => {
    const ids = ["1", "2"].map((digit) => `ed25519:${digit.repeat(64)}` as NodeId);
    const [server = "", worker = ""] = ids.map(nodeName);
    const { nodes, controlPlane } = completeStatus(
      { nodes: [], controlPlane: { voters: [], learners: [] } },
      {
        roster: () => ids.map((nodeId, at) => ({ nodeId, index: at + 1, hasLeft: false })),
        nodeAddresses: () => [],
        members: () => [],
        isServer: (nodeId) => nodeId === ids[0],
      },
      {
        nodes: { [server]: { description: "attic" }, [worker]: { hasLeft: true } },
        services: {},
        problems: [],
      },
    );
    expect(nodes[0]).to.include({ status: "failed", isUnseen: true, description: "attic" });
    expect(nodes[1]).to.include({ status: "left" });
    expect(controlPlane.voters).to.deep.equal([{ index: 1, name: server, healthy: false }]);
  });
});
