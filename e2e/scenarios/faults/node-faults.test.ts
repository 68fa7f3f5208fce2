import { findCondition } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { clusterOs, kubectlJson, must } from "../../support/cluster-os.ts";
import { deployedOn, deployOn } from "../../support/deployment.ts";
import { machinesByRole, readySince, type MachinesByRole } from "../../support/machines.ts";
import { allReady, clusterNodes, isReady, nodeNameOf } from "../../support/nodes.ts";
import { kubectlOn, acceptsWrite } from "../../support/local-kubectl.ts";
import { signalProgram, thaw } from "../../support/programs.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { nodeStates } from "../../support/slurm.ts";
import { SlurmUse } from "../../support/slurm-use.ts";
import { describeDaemons, CRITICAL_DAEMONS } from "./daemons.part.ts";
import { describeFlood } from "./flood.part.ts";

const cluster = scenario({ nodes: 4, minutes: 10, diskGib: 4, group: "lab" });

describe("a cluster of three servers and a worker", function () {
  this.timeout(5 * MINUTE_MS);

  const { lab } = cluster;
  let machines: MachinesByRole;

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    machines = await machinesByRole(lab);
  });

  after(tearDownLab);

  describe("the worker loses power", () => {
    let name = "";

    let failedAt = 0;

    it("its ClusterNode is no longer Ready, and the others are not affected", async () => {
      name = await nodeNameOf(machines.worker.number);
      await deployOn(name);
      await timed("a pod on it", async () => (await deployedOn()) === name);
      await machines.worker.kill();
      failedAt = performance.now();
      await timed("no longer Ready", async () => !isReady(await clusterNode(name)));
      expect((await clusterNodes()).filter(isReady)).to.have.length(3);
    });

    it("its Deployment pod runs on another node within a minute", async () => {
      const isMoved = async (): Promise<boolean> => ![undefined, name].includes(await deployedOn());
      await timed("another pod", isMoved, failedAt + MINUTE_MS - performance.now());
      console.log(`        (since the power cut: ${((performance.now() - failedAt) / 1000).toFixed(1)} s)`);
    });

    it("it rejoins automatically", async () => {
      await machines.worker.start();
      await timed("Ready again", async () => isReady(await clusterNode(name)));
    });
  });

  describe("the worker leaves", () => {
    let name = "";

    it("it is marked as Left, and its Node is deleted", async () => {
      name = await nodeNameOf(machines.worker.number);
      expect(await must(["leave", machines.worker.name])).to.include(`${name} has left`);
      await timed("Member False, reason Left", async () => {
        const member = findCondition((await clusterNode(name))?.status?.conditions, "Member");
        return member?.status === "False" && member.reason === "Left";
      });
      await timed("no Node", async () => !(await nodes()).includes(name));
      await timed("not Ready", async () => !isReady(await clusterNode(name)));
    });

    it("it stays out through a reboot", async () => {
      await machines.worker.kill();
      await machines.worker.start();
      await machines.worker.waitBooted();
      const { stdout } = await machines.worker.exec(["systemctl", "is-active", "cluster-os-bootstrap"]);
      expect(stdout.trim()).to.equal("inactive");
    });

    it("it rejoins on request, with its old name and index", async () => {
      const before = await clusterNode(name);
      await must(["join", machines.worker.name]);
      await timed("Ready again", async () => isReady(await clusterNode(name)));
      const after = await clusterNode(name);
      expect(after?.status?.index).to.equal(before?.status?.index);
      expect(await nodes()).to.include(name);
    });

    it("a server cannot leave while autopilot is paused", async () => {
      const [server] = machines.servers;
      await must(["pause", "a test"]);
      await timed("paused", async () => (await must(["plan", "-o", "json"])).includes('"pause": "a test"'));
      const { exitCode, stderr } = await clusterOs(["leave", server?.name ?? ""]);
      expect(exitCode).to.equal(1);
      expect(stderr).to.include("autopilot is paused (a test) and cannot hand over");
      await must(["resume"]);
    });
  });

  describe("a server is cut off from the others", () => {
    it("the majority continues and reports the server as not Ready, and the minority accepts no writes", async () => {
      const [isolated, ...others] = machines.servers;
      const name = await nodeNameOf(isolated?.number ?? 0);
      const rest = [...others, machines.worker].map((machine) => machine.name).join(",");
      await must(["partition", `${isolated?.name}|${rest}`]);
      await timed("a write by the majority", () => acceptsWrite(others[0]));
      await timed("the isolated server is not Ready", async () => {
        const seen = await kubectlOn(others[0], ["get", "clusternode", name, "--output=json"]);
        return seen !== undefined && !isReady(JSON.parse(seen) as never);
      });
      expect(await acceptsWrite(isolated)).to.equal(false);
    });

    it("the cluster recovers when the partition heals", async () => {
      await must(["heal"]);
      await timed("all Ready", () => allReady(4));
      // A node can become Ready through any API server, so that does not show that its own is up.
      await timed("three API servers in their Service", async () => (await apiEndpoints()) === 3);
    });
  });

  describe("a daemon is restarted and killed on a healthy cluster", () =>
    describeDaemons(() => machines, CRITICAL_DAEMONS));

  describe("a node floods another's gossip port with invalid datagrams", () => describeFlood(() => machines));

  describe("no API server responds for a minute", () => {
    it("SLURM accepts jobs throughout, no node loses its readiness, and the API accepts writes again", async function () {
      this.timeout(8 * MINUTE_MS);
      await timed("SLURM is healthy", async () => (await nodeStates(1))?.["idle"] === 4);
      const slurm = await SlurmUse.start(lab);
      const before = await readySince();
      const freeze = (machine: Machine) => signalProgram(machine, "kube-apiserver", "STOP");
      const frozen = await Promise.all(machines.servers.map(freeze));
      try {
        expect(await acceptsWrite(machines.servers[0])).to.equal(false);
        await slurm.submitFor(MINUTE_MS);
      } finally {
        await Promise.all(machines.servers.map((machine, at) => thaw(machine, frozen[at] ?? [])));
      }
      await timed("a write", () => acceptsWrite(machines.servers[0]));
      await timed("all Ready", () => allReady(4));
      // Heartbeats that were missed during the API outage must not count against a node.
      await delay(20_000);
      expect(await readySince()).to.deep.equal(before);
      await slurm.expectSameController();
    });
  });

  // A suite of its own, because mocha runs a suite's tests before its nested suites.
  describe("after all these faults", () => {
    it("SLURM still knows every node, although its controller has moved", async () => {
      await timed("every node is idle", async () => (await nodeStates(1))?.["idle"] === 4);
    });
  });

  describe("an invalid object is applied", () => {
    const invalid: readonly (readonly [string, object, string])[] = [
      [
        "a misspelt field",
        { spec: { unschedulabel: true } },
        ".spec.unschedulabel: field not declared in schema",
      ],
      ["a value of another type", { spec: { unschedulable: "yes" } }, "spec.unschedulable"],
      ["a role with capitals", { spec: { roles: ["Worker"] } }, "spec.roles[0]"],
    ];
    for (const [what, change, message] of invalid) {
      it(`${what} is rejected with a message that names it`, async () => {
        const [node] = await clusterNodes();
        const { apiVersion, kind, metadata } = node ?? expect.fail("no ClusterNode");
        const object = { apiVersion, kind, metadata: { name: metadata.name }, ...change };
        const { exitCode, stderr } = await clusterOs(["kubectl", "apply", "--server-side", "--filename=-"], {
          input: JSON.stringify(object),
        });
        expect(exitCode).to.equal(1);
        expect(stderr).to.include(message);
      });
    }
  });

  async function clusterNode(name: string) {
    return (await clusterNodes()).find(({ metadata }) => metadata.name === name);
  }
});

async function nodes(): Promise<readonly string[]> {
  const { items } = await kubectlJson<{ readonly items: readonly { readonly metadata: { name: string } }[] }>(
    "get",
    "nodes",
  );
  return items.map(({ metadata }) => metadata.name);
}

/** Counts the API servers behind the Service `kubernetes`. */
async function apiEndpoints(): Promise<number> {
  const get = ["get", "endpointslice", "kubernetes", "--namespace=default"];
  return (await kubectlJson<{ readonly endpoints: readonly unknown[] }>(...get)).endpoints.length;
}
