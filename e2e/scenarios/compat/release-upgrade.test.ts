import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { applyExample, kubectlJson, must, patch } from "../../support/cluster-os.ts";
import { clusterNodes } from "../../support/nodes.ts";
import { acceptsWrite } from "../../support/local-kubectl.ts";
import { installPackages } from "../../support/packages.ts";
import { eventually, MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import {
  asUser,
  jobState,
  onMachine,
  slurmCluster,
  USER,
  waitForIdle,
  waitForUser,
} from "../../support/slurm.ts";
import { autopilotLeader, waitUntilHealthy, rolesOf } from "../../support/health.ts";
import { describeBundleUpgrade } from "./bundle-upgrade.part.ts";
import { bootRelease, followingServer, identities, waitForBuild, type Build } from "./released-cluster.ts";
import { Rollout } from "./rollout.ts";
import { FIRST_RELEASE } from "@cluster-os/tools/released-packages";

/** Three servers and a worker. */
const NODES = 4;
const TEXT = "written before the upgrade";

const cluster = scenario({ nodes: NODES, capabilities: ["host-files"], minutes: 40, diskGib: 10 });

describe(`a cluster of release ${FIRST_RELEASE.commit.slice(0, 7)} is upgraded through the last release`, function () {
  this.timeout(10 * MINUTE_MS);
  // Each test builds on the ones before it.
  this.bail(true);

  const { lab } = cluster;
  let last: Build;
  let current: Build;
  let identitiesBefore: unknown;
  let heldJob = "";
  let runningJob = "";

  before("four nodes boot with the released packages", async function () {
    // Without a cache, both builds compile Kubernetes.
    this.timeout(120 * MINUTE_MS);
    ({ last, current } = await bootRelease(cluster, FIRST_RELEASE));
  });

  after(tearDownLab);

  it("the release accepts a user, a file, an object, a held job and a running one", async () => {
    await applyExample("slurmcluster.yaml");
    await waitForUser(await lab.machines());
    await must(["shell", "m1", "--", "su", "-", USER, "-c", "cat >notes.txt"], { input: TEXT });
    await must(["kubectl", "create", "configmap", "notes", `--from-literal=text=${TEXT}`]);
    heldJob = await asUser(1, "sbatch", "--parsable", "--chdir=/tmp", "--hold", "--wrap=true");
    expect(await jobState(await lab.machine(1), heldJob)).to.equal("PENDING");
    const first = await lab.machine(1);
    const everywhere = ["--no-requeue", `--nodes=${NODES}`, "--wrap=srun --kill-on-bad-exit sleep 7200"];
    runningJob = await asUser(1, "sbatch", "--parsable", "--chdir=/tmp", ...everywhere);
    await timed("a running job", async () => (await jobState(first, runningJob)) === "RUNNING");
    identitiesBefore = await identities(lab);
  });

  it("old and new nodes work together after each `dpkg --install` of the last release, with the leader last", async function () {
    this.timeout(30 * MINUTE_MS);
    let remaining = await lab.machines();
    while (remaining.length > 0) {
      const leader = await autopilotLeader(lab);
      const next = remaining.find(({ number }) => number !== leader.number) ?? leader;
      remaining = remaining.filter(({ number }) => number !== next.number);
      console.log(`        (upgrading ${next.name}; the leader is ${leader.name})`);
      await upgrade(next, last.debs);
      await waitUntilHealthy(lab);
      for (const server of (await rolesOf(lab)).servers)
        await timed(`a write on ${server.name}`, () => acceptsWrite(server));
      await timed("the held job", async () => (await jobState(next, heldJob)) === "PENDING");
    }
  });

  it("the cluster has the new resource definitions and runs its operators", async () => {
    const openPorts = ["30080/tcp"];
    // The release does not know this field, and its API server would drop it.
    await eventually(
      "a new field",
      async () => {
        await patch("clusterconfiguration", "cluster", { spec: { openPorts } });
        const { spec } = await kubectlJson<{ spec: object }>("get", "clusterconfiguration", "cluster");
        expect(spec).to.deep.include({ openPorts });
      },
      3 * MINUTE_MS,
    );
    await waitForBuild(lab, last);
  });

  it("that release's `cluster-os upgrade` installs the checkout's bundle", async function () {
    this.timeout(75 * MINUTE_MS);
    await (await Rollout.start(lab, current)).finish();
    await waitForBuild(lab, current);
  });

  it("every node has the same cluster, node ID, name, index and mesh address", async () => {
    expect(await identities(lab)).to.deep.equal(identitiesBefore);
  });

  it("the user, the file and the object are there", async () => {
    for (const { number } of await lab.machines())
      expect(await onMachine(number, "id", "--user", USER)).to.equal("2000");
    expect(await onMachine(1, "su", "-", USER, "-c", "cat notes.txt")).to.equal(TEXT);
    const { data } = await kubectlJson<{ data: unknown }>("get", "configmap", "notes");
    expect(data).to.deep.equal({ text: TEXT });
  });

  it("the job still runs on every node, and jobs stay unconfined", async () => {
    const first = await lab.machine(1);
    await timed("the mode", async () => (await slurmCluster()).status?.jobConfinement?.mode === "Disabled");
    await timed("the running job", async () => (await jobState(first, runningJob)) === "RUNNING");
    for (const { number } of await lab.machines())
      expect(await onMachine(number, "pgrep", "--count", "--full", "sleep 7200$")).to.match(/^[1-9]/);
    await asUser(1, "scancel", runningJob);
  });

  it("the held job runs when its owner releases it, and a new job runs on every node", async () => {
    const machine = await lab.machine(1);
    await waitForIdle(await lab.machines());
    await timed("the held job", async () => (await jobState(machine, heldJob)) === "PENDING");
    await asUser(1, "scontrol", "release", heldJob);
    await timed("its end", async () => (await jobState(machine, heldJob)) === "COMPLETED");
    const hosts = await asUser(1, "srun", "--chdir=/tmp", `--nodes=${NODES}`, "hostname");
    expect(hosts.split("\n")).to.have.members((await clusterNodes()).map(({ metadata }) => metadata.name));
  });

  describeBundleUpgrade(lab);

  describe("a downgrade by hand", () => {
    it("a server that returns to the last release reads its state and is Ready", async () => {
      const server = await followingServer(lab);
      for (const { debs } of [last, current]) {
        await upgrade(server, debs);
        await waitUntilHealthy(lab);
        expect(await identities(lab)).to.deep.equal(identitiesBefore);
      }
    });
  });
});

/** Installs packages by hand, and checks that this restarts the daemons. */
async function upgrade(machine: Machine, debs: readonly string[]): Promise<void> {
  const daemons = ["cluster-os-bootstrap", "cluster-os-node-agent"];
  const runOf = (unit: string) =>
    machine.run(["systemctl", "show", "--property=InvocationID", "--value", unit]);
  const before = await Promise.all(daemons.map(runOf));
  await installPackages(machine, debs);
  for (const [at, unit] of daemons.entries())
    expect(await runOf(unit), `the run of ${unit} on ${machine.name}`).to.not.equal(before[at]);
}
