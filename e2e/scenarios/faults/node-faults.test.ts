import { findCondition } from "@cluster-os/api";
import { Lab, type Machine } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { clusterOs, kubectlJson, LAB, must } from "../../support/cluster-os.ts";
import { deployedOn, deployOn } from "../../support/deployment.ts";
import { findParts, readySince, type Parts } from "../../support/machines.ts";
import { allReady, clusterNodes, isReady, nodeNameOf } from "../../support/nodes.ts";
import { kubectlOn, writes } from "../../support/own-api.ts";
import { signalProgram, thaw } from "../../support/programs.ts";
import { bootAnew, endLab, MINUTE_MS, timed } from "../../support/scenario.ts";
import { nodeStates } from "../../support/slurm.ts";
import { SlurmUse } from "../../support/slurm-use.ts";
import { describeDaemons, MOST_DELICATE } from "./daemons.part.ts";
import { describeFlood } from "./flood.part.ts";

describe("a cluster of three servers and a worker", function () {
  this.timeout(5 * MINUTE_MS);

  const lab = new Lab({ name: LAB });
  let parts: Parts;

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await bootAnew(4);
    parts = await findParts(lab);
  });

  after(endLab);

  describe("the worker loses its power", () => {
    let name = "";

    let lostAt = 0;

    it("its ClusterNode is no longer Ready; the others do not notice", async () => {
      name = await nodeNameOf(parts.worker.number);
      await deployOn(name);
      await timed("a pod on it", async () => (await deployedOn()) === name);
      await parts.worker.kill();
      lostAt = performance.now();
      await timed("no longer Ready", async () => !isReady(await clusterNode(name)));
      expect((await clusterNodes()).filter(isReady)).to.have.length(3);
    });

    it("within a minute of the loss, another machine runs what it ran of a Deployment", async () => {
      const isMoved = async (): Promise<boolean> => ![undefined, name].includes(await deployedOn());
      await timed("another pod", isMoved, lostAt + MINUTE_MS - performance.now());
      console.log(`        (since the loss: ${((performance.now() - lostAt) / 1000).toFixed(1)} s)`);
    });

    it("it comes back by itself", async () => {
      await parts.worker.start();
      await timed("Ready again", async () => isReady(await clusterNode(name)));
    });
  });

  describe("the worker leaves", () => {
    let name = "";

    it("its work ends, it is said to have left, and Kubernetes forgets its Node", async () => {
      name = await nodeNameOf(parts.worker.number);
      expect(await must(["leave", parts.worker.name])).to.include(`${name} has left`);
      await timed("said to have left", async () => {
        const member = findCondition((await clusterNode(name))?.status?.conditions, "Member");
        return member?.status === "False" && member.reason === "Left";
      });
      await timed("no Node", async () => !(await nodes()).includes(name));
      await timed("not Ready", async () => !isReady(await clusterNode(name)));
    });

    it("it stays out through a reboot", async () => {
      await parts.worker.kill();
      await parts.worker.start();
      await parts.worker.waitBooted();
      const { stdout } = await parts.worker.exec(["systemctl", "is-active", "cluster-os-bootstrap"]);
      expect(stdout.trim()).to.equal("inactive");
    });

    it("it comes back when it is asked to, under its old name and index", async () => {
      const before = await clusterNode(name);
      await must(["join", parts.worker.name]);
      await timed("Ready again", async () => isReady(await clusterNode(name)));
      const after = await clusterNode(name);
      expect(after?.status?.index).to.equal(before?.status?.index);
      expect(await nodes()).to.include(name);
    });

    it("a server is not let go while autopilot may not hand its place over", async () => {
      const [server] = parts.servers;
      await must(["pause", "a test"]);
      await timed("paused", async () => (await must(["plan", "-o", "json"])).includes('"pause": "a test"'));
      const { exitCode, stderr } = await clusterOs(["leave", server?.name ?? ""]);
      expect(exitCode).to.equal(1);
      expect(stderr).to.include("autopilot is paused (a test) and cannot hand over");
      await must(["resume"]);
    });
  });

  describe("a server is cut off from the others", () => {
    it("the majority goes on, and says so; the minority takes no writes", async () => {
      const [lost, ...others] = parts.servers;
      const name = await nodeNameOf(lost?.number ?? 0);
      const rest = [...others, parts.worker].map((machine) => machine.name).join(",");
      await must(["partition", `${lost?.name}|${rest}`]);
      await timed("a write by the majority", () => writes(others[0]));
      await timed("the lost one is not Ready", async () => {
        const seen = await kubectlOn(others[0], ["get", "clusternode", name, "--output=json"]);
        return seen !== undefined && !isReady(JSON.parse(seen) as never);
      });
      expect(await writes(lost)).to.equal(false);
    });

    it("it heals", async () => {
      await must(["heal"]);
      await timed("all Ready", () => allReady(4));
      // A node is Ready by way of any API server: that says nothing of its own.
      await timed("three API servers in their Service", async () => (await apiEndpoints()) === 3);
    });
  });

  describe("a daemon is restarted, and killed, on a cluster that is as it should be", () =>
    describeDaemons(() => parts, MOST_DELICATE));

  describe("a machine throws garbage at another's gossip port", () => describeFlood(() => parts));

  describe("no API server answers for a minute", () => {
    it("SLURM takes jobs all the while, no node loses its readiness, and the API takes writes again", async function () {
      this.timeout(8 * MINUTE_MS);
      await timed("SLURM is well", async () => (await nodeStates(1))?.["idle"] === 4);
      const slurm = await SlurmUse.begin(lab);
      const before = await readySince();
      const freeze = (machine: Machine) => signalProgram(machine, "kube-apiserver", "STOP");
      const frozen = await Promise.all(parts.servers.map(freeze));
      try {
        expect(await writes(parts.servers[0])).to.equal(false);
        await slurm.goOn(MINUTE_MS);
      } finally {
        await Promise.all(parts.servers.map((machine, at) => thaw(machine, frozen[at] ?? [])));
      }
      await timed("a write", () => writes(parts.servers[0]));
      await timed("all Ready", () => allReady(4));
      // A node that nobody could hear of is not a node that was silent.
      await delay(20_000);
      expect(await readySince()).to.deep.equal(before);
      await slurm.expectUnmoved();
    });
  });

  // A suite of its own: mocha runs tests that stand in none before all suites.
  describe("after all of that", () => {
    it("SLURM, whose controller was moved by much of it, still knows every node", async () => {
      await timed("every node takes jobs", async () => (await nodeStates(1))?.["idle"] === 4);
    });
  });

  describe("somebody applies a wrong object", () => {
    const wrong: readonly (readonly [string, object, string])[] = [
      [
        "a misspelt field",
        { spec: { unschedulabel: true } },
        ".spec.unschedulabel: field not declared in schema",
      ],
      ["a value of another type", { spec: { unschedulable: "yes" } }, "spec.unschedulable"],
      ["a role with capitals", { spec: { roles: ["Worker"] } }, "spec.roles[0]"],
    ];
    for (const [what, change, message] of wrong) {
      it(`${what} is refused in words that name it`, async () => {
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

/** How many API servers stand behind the Service `kubernetes`. */
async function apiEndpoints(): Promise<number> {
  const get = ["get", "endpointslice", "kubernetes", "--namespace=default"];
  return (await kubectlJson<{ readonly endpoints: readonly unknown[] }>(...get)).endpoints.length;
}
