import { ClusterStatus, MemberList } from "@cluster-os/api";
import { systemRng } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { clusterOs, must } from "../../support/cluster-os.ts";
import { expectServiceAcrossNodes } from "../../support/greeter.ts";
import { hostState, type HostState } from "../../support/host-state.ts";
import {
  allReady,
  clusterNodes,
  etcdVoters,
  handshakes,
  isReady,
  meshAddressOf,
  nodeNameOf,
} from "../../support/nodes.ts";
import { keepJournalsIfFailed, MINUTE_MS, scenario, tearDownLab, waitFor } from "../../support/scenario.ts";
import { expectCleanTeardown } from "../../support/teardown.ts";
import { describeFirewall } from "./firewall.part.ts";
import { describeLaterMachine } from "./later-machine.part.ts";
import { describeSecrets } from "../../support/secrets/scan.ts";

const MACHINES = [1, 2, 3] as const;

const cluster = scenario({ nodes: 3, up: ["--network", "link-local"], minutes: 8, diskGib: 4, group: "lab" });

/** On a bare switch: no router, no DHCP and no name server. */
describe("bare nodes become a cluster", function () {
  this.timeout(5 * MINUTE_MS);

  const { lab } = cluster;
  let bare: HostState;
  /** What `up` printed. */
  let printed = "";

  before("three machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.down();
    bare = await hostState();
    printed = await cluster.up();
  });

  after(tearDownLab);

  describe("up", () => {
    it("shows the nodes discovering each other and becoming Ready", () => {
      expect(printed.match(/^ +[0-9]+\.[0-9] s {2}n-[a-z2-7]{10} is Ready$/gm)).to.have.length(3);
      expect(printed).to.match(/^NAME +ROLES +CPU +MEMORY +GPU +ADDRESS +READY/m);
      expect(printed).to.include("Try next:");
    });

    it("shows each machine as a ClusterNode with identity, roles, capabilities and mesh address", async () => {
      const nodes = await clusterNodes();
      const members = MemberList.parse(JSON.parse(await must(["members", "-o", "json"])));
      expect(nodes.map(({ metadata }) => metadata.name)).to.have.members(
        await Promise.all(MACHINES.map(nodeNameOf)),
      );
      expect(nodes.map(isReady)).to.deep.equal([true, true, true]);
      expect(nodes.map(({ status }) => status?.index)).to.deep.equal([1, 2, 3]);
      expect(nodes.map(meshAddressOf)).to.deep.equal(["10.86.0.1", "10.86.0.2", "10.86.0.3"]);
      for (const { metadata, status } of nodes) {
        expect(status?.nodeID).to.match(/^ed25519:[0-9a-f]{64}$/);
        expect(status?.nodeID).to.equal(members.find(({ name }) => name === metadata.name)?.node_id);
        expect(status?.roles).to.include("server");
        expect(status?.capabilities?.cpu).to.be.greaterThan(0);
        expect(status?.capabilities?.memory).to.match(/^[1-9][0-9]*Mi$/);
        expect(status?.capabilities?.gpus).to.be.a("number");
      }
    });

    it("has three voters, according to both etcd and status", async () => {
      const names = await Promise.all(MACHINES.map(nodeNameOf));
      expect(await etcdVoters(1)).to.have.members(names);
      const { controlPlane } = ClusterStatus.parse(JSON.parse(await must(["status", "-o", "json"])));
      expect(controlPlane.voters.map(({ name }) => name)).to.have.members(names);
      expect(controlPlane.voters.map(({ healthy }) => healthy)).to.deep.equal([true, true, true]);
    });

    it("has a WireGuard handshake between every pair of nodes", async () => {
      for (const machine of MACHINES) {
        await waitFor(async () => (await handshakes(machine)).filter((at) => at > 0).length === 2, {
          what: `m${machine}'s handshakes with both others`,
          timeoutMs: MINUTE_MS,
          everyMs: 500,
        });
      }
    });

    it("finds the running machines when it is run again", async () => {
      const stdout = await must(["up", "--nodes", "3"]);
      expect(stdout).to.include("found 3 machines running");
    });
  });

  describe("a Service", () => {
    it("responds by its name to a pod on another node", expectServiceAcrossNodes);
  });

  describeFirewall();

  describe("shell", () => {
    it("passes on the exit code", async () => {
      expect((await clusterOs(["shell", "m2", "--", "sh", "-c", "exit 7"])).exitCode).to.equal(7);
    });
    it("passes standard input and output, byte for byte", async () => {
      const input = "one\n\ttwo\u00e9\nno end of line";
      expect(await must(["shell", "2", "--", "cat"], { input })).to.equal(input);
    });
    it("accepts a node's name", async () => {
      const name = await nodeNameOf(3);
      expect(await must(["shell", name, "--", "hostname"])).to.equal(`${name}\n`);
    });
    it("keeps standard error separate", async () => {
      const { stdout, stderr } = await clusterOs(["shell", "m2", "--", "sh", "-c", "echo out; echo err >&2"]);
      expect({ stdout, stderr }).to.deep.equal({ stdout: "out\n", stderr: "err\n" });
    });
  });

  describe("when the first machine loses power", () => {
    let failed = "";

    it("the API accepts writes again within 20 seconds", async function () {
      failed = await nodeNameOf(1);
      await must(["kubectl", "create", "configmap", "from-before"]);
      const killedAt = performance.now();
      await must(["kill", "1"]);
      await waitFor(
        async () =>
          (await clusterOs(["kubectl", "create", "configmap", "from-after", "--request-timeout=3s"]))
            .exitCode === 0,
        { what: "a write to the API", timeoutMs: MINUTE_MS },
      );
      const seconds = (performance.now() - killedAt) / 1000;
      console.log(`        (the API accepted a write after ${seconds.toFixed(1)} s)`);
      expect(seconds).to.be.lessThan(20);
    });

    it("its ClusterNode is no longer Ready, and the others stay Ready", async () => {
      const nodes = await waitFor(
        async () => {
          const seen = await clusterNodes();
          return isReady(seen.find(({ metadata }) => metadata.name === failed)) ? undefined : seen;
        },
        { what: `${failed} is not Ready`, timeoutMs: 2 * MINUTE_MS, everyMs: 1000 },
      );
      expect(nodes.filter(isReady)).to.have.length(2);
    });

    it("status reports the failure", async () => {
      const stdout = await waitFor(
        async () => {
          const text = await must(["status"]);
          return text.includes(`the others see ${failed} as failed`) ? text : undefined;
        },
        { what: "failed in status", timeoutMs: MINUTE_MS, everyMs: 1000 },
      );
      expect(stdout).to.include(`m1 (${failed}) is off; start it: npx cluster-os start m1`);
      expect(stdout).to.include("2 of 3 voters are healthy");
    });

    it("kubectl still works, and the log of the stopped machine is readable", async () => {
      expect(await must(["kubectl", "get", "configmap", "from-before", "--output=name"])).to.equal(
        "configmap/from-before\n",
      );
      expect(await must(["logs", "m1", "-n", "5"])).to.include(failed);
    });

    it("rejoins automatically when it is powered on", async () => {
      await must(["start", "1"]);
      await waitFor(() => allReady(MACHINES.length), {
        what: `${failed} as Ready`,
        timeoutMs: 4 * MINUTE_MS,
        everyMs: 1000,
      });
      expect(await nodeNameOf(1)).to.equal(failed);
      // Ready reflects the kubelet, which starts etcd only afterwards.
      await waitFor(
        async () =>
          ClusterStatus.parse(JSON.parse(await must(["status", "-o", "json"]))).controlPlane.voters.filter(
            ({ healthy }) => healthy,
          ).length === MACHINES.length,
        { what: "three healthy voters", timeoutMs: 2 * MINUTE_MS, everyMs: 1000 },
      );
      expect(await etcdVoters(1)).to.have.length(3);
      expect(await must(["kubectl", "get", "configmap", "from-after", "--output=name"])).to.equal(
        "configmap/from-after\n",
      );
    });
  });

  describe("a machine that boots later with the same config file", () => describeLaterMachine(lab));

  describeSecrets([1, 2, 4]);

  describe("a host that must not join", () => {
    let outsider = "";
    const key = (): string => Buffer.from(systemRng.bytes(32)).toString("base64");

    it("with another join key: it stays out and reports why", async () => {
      const machine = await lab.add(`joinKey: ${key()}\nexpect: 3\n`);
      const problem = await waitFor(
        async () => {
          const { stdout } = await clusterOs(["status"]);
          return stdout
            .split("\n")
            .find((line) => line.includes(`${machine.name} (`) && line.includes("another join key"));
        },
        { what: `${machine.name}'s problem in status`, timeoutMs: MINUTE_MS, everyMs: 1000 },
      );
      expect(problem).to.match(/ed25519:[0-9a-f]{64} is on this network with another join key/);
      outsider = machine.name;
      const name = await nodeNameOf(machine.number);
      expect(
        MemberList.parse(JSON.parse(await must(["members", "-o", "json"]))).map((member) => member.name),
      ).to.not.include(name);
      expect(await clusterNodes()).to.have.length(4);
    });

    it("with an unknown field in its config file: it names the field and suggests the right one", async () => {
      const machine = await lab.add(`joinKey: ${key()}\nexpct: 3\n`);
      const log = await logOf(machine.name, "expct");
      expect(log).to.include("there is no field expct").and.include("did you mean expect?");
      expect(
        (await clusterOs(["shell", machine.name, "--", "test", "-e", "/var/lib/cluster-os/identity"]))
          .exitCode,
      ).to.equal(1);
    });

    it("with a damaged identity: it does not start, and does not generate another", async () => {
      const path = "/var/lib/cluster-os/identity/ed25519.pem";
      await must(["shell", outsider, "--", "systemctl", "stop", "cluster-os-bootstrap"]);
      await must(["shell", outsider, "--", "sh", "-c", `cat >${path}`], { input: "damaged\n" });
      await must(["shell", outsider, "--", "systemctl", "start", "cluster-os-bootstrap"]);
      expect(await logOf(outsider, "ed25519.pem")).to.include(path);
      expect(await must(["shell", outsider, "--", "cat", path])).to.equal("damaged\n");
    });
  });

  describe("down", () => {
    before(function () {
      if (cluster.spec.reuse) this.skip();
    });

    before(keepJournalsIfFailed);

    it("leaves nothing: no process, mount, namespace, link, cgroup or loop device", async () => {
      await expectCleanTeardown(lab, bare);
    });

    it("succeeds when nothing is running", async () => {
      expect(await must(["down"])).to.include("down already");
    });
  });
});

async function logOf(machine: string, text: string): Promise<string> {
  return waitFor(
    async () => {
      const { stdout } = await clusterOs(["logs", machine]);
      return stdout.includes(text) ? stdout : undefined;
    },
    { what: `"${text}" in the log of ${machine}`, timeoutMs: MINUTE_MS, everyMs: 1000 },
  );
}
