import { findCondition } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { renderTest } from "@cluster-os/tools/chart";
import { expect } from "chai";
import { clusterOs, kubectlJson, must } from "../../support/cluster-os.ts";
import { machinesByRole, machineOf, readySince, type MachinesByRole } from "../../support/machines.ts";
import { allReady, clusterNodes, isReady, nodeNameOf } from "../../support/nodes.ts";
import { MINUTE_MS, scenario, tearDownLab, timed, waitFor } from "../../support/scenario.ts";
import { steal, type Thief } from "../../support/stolen.ts";

const DEPLOYMENT = "deployment/clusternode-operator";

const cluster = scenario({ nodes: 4, minutes: 10, diskGib: 4, group: "lab" });

describe("clusternode-operator", function () {
  this.timeout(5 * MINUTE_MS);

  const { lab } = cluster;
  let machines: MachinesByRole;
  let worker = "";

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    machines = await machinesByRole(lab);
    worker = await nodeNameOf(machines.worker.number);
  });

  after(tearDownLab);

  describe("its two replicas", () => {
    it("run on two nodes", async () => {
      await inNamespace(["rollout", "status", DEPLOYMENT, "--timeout=120s"]);
      expect(new Set(await podNodes())).to.have.length(2);
    });

    it("pass the chart's own test", async () => {
      const { spec } = await inNamespaceJson<Deployment>("get", DEPLOYMENT);
      const image = spec.template.spec.containers[0]?.image ?? "";
      await must(["kubectl", "apply", "--filename=-"], { input: await renderTest({ image }) });
      const pod = "operators-test";
      await waitFor(
        async () => (await inNamespaceJson<Pod>("get", "pod", pod)).status.phase === "Succeeded",
        { what: "the chart's test", timeoutMs: MINUTE_MS, everyMs: 500 },
      );
      await inNamespace(["delete", "pod", pod, "--wait=false"]);
    });
  });

  describe("kubectl", () => {
    it("works for root on a server without options, and has no permissions on a worker", async () => {
      const get = ["kubectl", "get", "clusternode", worker, "--output=name"];
      const [server = expect.fail("no servers")] = machines.servers;
      expect((await server.exec(get)).stdout.trim()).to.equal(`clusternode.cluster-os.dev/${worker}`);
      expect((await machines.worker.exec(get)).exitCode).to.equal(1);
    });

    it("changes a spec, which is applied to the Node", async () => {
      const taint = { key: "room", value: "b", effect: "PreferNoSchedule" };
      await changeSpec(worker, { labels: { rack: "r1" }, taints: [taint], unschedulable: true });
      await timed("the Node is updated", async () => {
        const { metadata, spec } = await kubectlJson<Node>("get", "node", worker);
        const isTainted = spec.taints?.some(({ key, value }) => key === "room" && value === "b") ?? false;
        return metadata.labels["rack"] === "r1" && isTainted && spec.unschedulable === true;
      });
      await changeSpec(worker, { labels: null, taints: null, unschedulable: null });
      await timed("the Node is reverted", async () => {
        const { metadata, spec } = await kubectlJson<Node>("get", "node", worker);
        return !("rack" in metadata.labels) && spec.taints === undefined && spec.unschedulable !== true;
      });
    });

    it("shows the changes as events", async () => {
      const { items } = await kubectlJson<Events>(
        "get",
        "events",
        `--field-selector=involvedObject.name=${worker}`,
      );
      const reasons = items.map(({ reason }) => reason);
      expect(reasons).to.include.members(["Cordoned", "Uncordoned", "LabelsChanged", "TaintsChanged"]);
    });

    it("explains the fields", async () => {
      const text = await must(["kubectl", "explain", "clusternode.spec.unschedulable"]);
      expect(text).to.match(/DESCRIPTION:\s+\w+/);
    });
  });

  describe("its leader fails", () => {
    it("killed: a spec change in the meantime is applied, and no node loses its readiness", async () => {
      const before = await readySince();
      const { machine, holder } = await leader();
      const pid = (await machine.run(["pgrep", "-f", "[c]lusternode-operator.js"])).trim();
      await machine.run(["kill", "-KILL", pid]);
      await changeSpec(worker, { labels: { killed: "process" } });
      await timed("the Node is updated", async () => (await labelsOf(worker))["killed"] === "process");
      expect((await leaderLease()).spec.holderIdentity).to.not.equal(holder);
      expect(await readySince()).to.deep.equal(before);
    });

    it("frozen, and resumed after the other replica has taken over: it exits", async () => {
      const { machine, holder } = await leader();
      const pid = (await machine.run(["pgrep", "-f", "[c]lusternode-operator.js"])).trim();
      await machine.run(["kill", "-STOP", pid]);
      await changeSpec(worker, { labels: { killed: "frozen" } });
      await timed(
        "the other replica leads",
        async () => (await leaderLease()).spec.holderIdentity !== holder,
      );
      // Resume it at once: after a minute the kubelet would kill it before it could log anything.
      await machine.run(["kill", "-CONT", pid]);
      await timed("the Node is updated", async () => (await labelsOf(worker))["killed"] === "frozen");
      await timed("it has exited", async () => (await machine.exec(["kill", "-0", pid])).exitCode !== 0);
      const pod = holder.split("_")[0] ?? "";
      await timed("it logged the reason", async () =>
        (await inNamespace(["logs", pod, "--previous"])).includes("lost leadership"),
      );
      expect((await leaderLease()).spec.holderIdentity).to.not.equal(holder);
    });

    it("its node loses power: the other replica marks the node as not Ready, and keeps reconciling", async () => {
      const { machine } = await leader();
      const failed = (await machine.run(["hostname"])).trim();
      await machine.kill();
      await timed("not Ready", async () => {
        const seen = (await clusterNodes()).find(({ metadata }) => metadata.name === failed);
        return !isReady(seen);
      });
      await changeSpec(worker, { labels: { killed: "machine" } });
      await timed("the Node is updated", async () => (await labelsOf(worker))["killed"] === "machine");
      await machine.start();
      await timed("Ready again", () => allReady(4));
      await inNamespace(["rollout", "status", DEPLOYMENT, "--timeout=120s"]);
    });
  });

  describe("a stolen node-agent certificate", () => {
    let thief: Thief;
    let other = "";

    before("the certificate is issued", async () => {
      other = await nodeNameOf(machines.servers[0]?.number ?? 0);
      thief = await steal(machines.worker, worker);
    });

    it("is valid, and reads its own ClusterNode", async () => {
      expect((await thief.kubectl(["get", "clusternode", worker])).output).to.include(worker);
    });

    const merge = (patch: object): readonly string[] => ["--type=merge", `--patch=${JSON.stringify(patch)}`];
    const forbidden: readonly (readonly [string, () => readonly string[]])[] = [
      [
        "another node's status",
        () => ["patch", "clusternode", other, "--subresource=status", ...merge({ status: {} })],
      ],
      ["another node's ClusterNode", () => ["get", "clusternode", other]],
      ["all ClusterNodes", () => ["get", "clusternodes"]],
      ["its own spec", () => ["patch", "clusternode", worker, ...merge({ spec: { roles: ["server"] } })]],
      [
        "another node's Lease",
        () => ["patch", "lease", `node-${other}`, "-n", "cluster-os", ...merge({ spec: {} })],
      ],
      ["the operator's Lease", () => ["get", "lease", "clusternode-operator", "-n", "cluster-os"]],
      ["secrets", () => ["get", "secrets", "--all-namespaces"]],
      ["pods", () => ["get", "pods", "--all-namespaces"]],
      ["creating pods", () => ["run", "intruder", "--image=registry.local/cluster-os/probe"]],
      ["Kubernetes Nodes", () => ["get", "nodes"]],
      ["certificate requests", () => ["get", "certificatesigningrequests"]],
      ["roles", () => ["get", "clusterrolebindings"]],
    ];
    for (const [what, args] of forbidden) {
      it(`${what}: denied`, async () => {
        const { exitCode, output } = await thief.kubectl(args());
        expect(exitCode).to.equal(1);
        expect(output).to.include("(Forbidden)");
      });
    }

    it("its own readiness: denied by the admission policy", async () => {
      const condition = {
        type: "Ready",
        status: "True",
        reason: "Stolen",
        message: "",
        lastTransitionTime: "2026-01-01T00:00:00Z",
      };
      const { exitCode, output } = await thief.kubectl([
        ...["patch", "clusternode", worker, "--subresource=status"],
        ...merge({ status: { conditions: [condition] } }),
      ]);
      expect(exitCode).to.equal(1);
      expect(output).to.include("node-agent may not write the condition Ready");
    });
  });

  describe("a ClusterNode is deleted", () => {
    it("the node's objects are removed, and its index is quarantined", async () => {
      const index = (await clusterNodes()).find(({ metadata }) => metadata.name === worker)?.status?.index;
      await machines.worker.kill();
      await must(["kubectl", "delete", "clusternode", worker, "--timeout=60s"]);
      expect((await clusterNodes()).map(({ metadata }) => metadata.name)).to.not.include(worker);
      const removed = [
        ["node", worker],
        ["lease", `node-${worker}`, "--namespace=cluster-os"],
        ["clusterrole", `cluster-os:node:${worker}`],
        ["clusterrolebinding", `cluster-os:node:${worker}`],
      ];
      for (const object of removed) {
        const { exitCode, stderr } = await clusterOs(["kubectl", "get", ...object]);
        expect([exitCode, stderr], object.join(" ")).to.satisfy(
          ([code, text]: [number, string]) => code === 1 && text.includes("(NotFound)"),
        );
      }
      const { metadata } = await inNamespaceJson<Node>("get", "configmap", `node-index-${index}`);
      expect(metadata.labels["cluster-os.dev/resting"]).to.equal("true");
    });

    // This test comes last, because a deletion cannot be undone.
    it("a live server is not removed, and its status explains why", async () => {
      const name = await nodeNameOf(machines.servers[0]?.number ?? 0);
      await must(["kubectl", "delete", "clusternode", name, "--wait=false"]);
      await timed("the reason StillServes", async () => {
        const found = (await clusterNodes()).find(({ metadata }) => metadata.name === name);
        const applied = findCondition(found?.status?.conditions, "SpecApplied");
        return applied?.reason === "StillServes" && isReady(found);
      });
      await kubectlJson("get", "node", name);
    });
  });

  async function leader(): Promise<{ readonly machine: Machine; readonly holder: string }> {
    const { spec } = await leaderLease();
    const pod = spec.holderIdentity.split("_")[0] ?? "";
    const { spec: podSpec } = await inNamespaceJson<Pod>("get", "pod", pod);
    return { machine: await machineOf(lab, podSpec.nodeName), holder: spec.holderIdentity };
  }
});

interface Named {
  readonly metadata: { readonly name: string; readonly labels: Readonly<Record<string, string>> };
}
interface Node extends Named {
  readonly spec: {
    readonly unschedulable?: boolean;
    readonly taints?: readonly { readonly key: string; readonly value?: string }[];
  };
}
interface Pod extends Named {
  readonly spec: { readonly nodeName: string };
  readonly status: { readonly phase: string };
}
interface Deployment extends Named {
  readonly spec: {
    readonly template: { readonly spec: { readonly containers: readonly { readonly image: string }[] } };
  };
}
interface Events {
  readonly items: readonly { readonly reason: string }[];
}

function inNamespace(args: readonly string[]): Promise<string> {
  return must(["kubectl", "--namespace=cluster-os", ...args]);
}

function inNamespaceJson<T>(...args: readonly string[]): Promise<T> {
  return kubectlJson<T>("--namespace=cluster-os", ...args);
}

function leaderLease(): Promise<{ readonly spec: { readonly holderIdentity: string } }> {
  return inNamespaceJson("get", "lease", "clusternode-operator");
}

/** Returns the nodes that run the operator's replicas. */
async function podNodes(): Promise<readonly string[]> {
  const { items } = await inNamespaceJson<{ readonly items: readonly Pod[] }>(
    "get",
    "pods",
    "--selector=app.kubernetes.io/name=clusternode-operator",
  );
  return items.map(({ spec }) => spec.nodeName);
}

async function changeSpec(name: string, spec: object): Promise<void> {
  await must([
    "kubectl",
    "patch",
    "clusternode",
    name,
    "--type=merge",
    `--patch=${JSON.stringify({ spec })}`,
  ]);
}

async function labelsOf(name: string): Promise<Readonly<Record<string, string>>> {
  return (await kubectlJson<Node>("get", "node", name)).metadata.labels;
}
