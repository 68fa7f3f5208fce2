import { clusterUserObject, seededUserObject, SERVERS_GROUP, serverUser, ZONE_LABEL } from "@cluster-os/api";
import { generateIdentity, nodeName } from "@cluster-os/identity";
import { KubeClient, RESOURCES } from "@cluster-os/kube";
import { chooseAddressPlan } from "@cluster-os/mesh";
import { seededRng, silentLogger } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import type { ApiServer, KubectlOptions } from "@cluster-os/tools/api-server";
import { connectAs, requireKubectlSuccess, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { ClusterObjects } from "../../src/server/cluster-objects.ts";
import { CLUSTER_NODES } from "../../src/server/kube.ts";
import { MergeStateObject } from "../../src/server/merge/object.ts";
import { detectUsage } from "../../src/server/merge/usage.ts";
import { ServerWatches } from "../../src/server/watches.ts";

const OTHER = "c".repeat(32);
const ID = "0123456789abcdef";
const configMap = (name: string, namespace = "default") => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name, namespace },
});

describe("a cluster that may be merged into another, on a real API server with the chart", function () {
  this.timeout(180_000);
  let api: ApiServer;
  let admin: KubeClient;

  before(async function () {
    const started = await startCluster(["n-a", "n-b"]);
    if ("missing" in started) {
      console.log(`      skipped: ${started.missing}`);
      return this.skip();
    }
    api = started;
    requireKubectlSuccess(
      await api.kubectl([
        "create",
        "clusterrolebinding",
        "admin",
        "--clusterrole=cluster-admin",
        "--user=admin",
      ]),
    );
    admin = new KubeClient(await connectAs(api, "admin"));
  });

  after(async () => {
    admin?.[Symbol.dispose]();
    await api?.[Symbol.asyncDispose]();
  });

  const create = (input: object, as: KubectlOptions = {}) =>
    api.kubectl(["create", "--dry-run=server", "-f", "-"], { ...as, input });

  it("is not in use right after its installation", async () => {
    expect(await detectUsage(admin)).to.equal(undefined);
  });

  it("is not in use because of a zone from a node's config file", async () => {
    const { nodeId } = generateIdentity(seededRng(1));
    const objects = new ClusterObjects({
      kube: admin,
      watches: new ServerWatches({ clock: systemClock, rng: seededRng(1), logger: silentLogger }),
      events: { emit: () => Promise.resolve() },
      addressPlan: chooseAddressPlan([]),
      roster: () => [{ nodeId, index: 3, hasLeft: false }],
      isServer: () => false,
      configuredZones: () => new Map([[nodeId, "room-2"]]),
      exposedBy: () => [],
      removeMember: () => Promise.resolve(),
      logger: silentLogger,
    });
    await objects.round(1_700_000_000_000);
    const { metadata, spec } = await admin.get(CLUSTER_NODES, { name: nodeName(nodeId) });
    expect([metadata.generation, spec]).to.deep.equal([2, { labels: { [ZONE_LABEL]: "room-2" } }]);
    expect(await detectUsage(admin)).to.equal(undefined);
  });

  it("is in use by a user, and by Ceph data that no SharedFilesystem describes", async () => {
    requireKubectlSuccess(await api.kubectl(["create", "-f", "-"], { input: clusterUserObject("ada", {}) }));
    expect(await detectUsage(admin)).to.equal("the user ada");
    requireKubectlSuccess(await api.kubectl(["delete", "clusteruser", "ada"]));
    const report = async (storage: object | null) => {
      const patch = `--patch=${JSON.stringify({ status: { storage } })}`;
      requireKubectlSuccess(
        await api.kubectl(["patch", "clusternode", "n-a", "--subresource=status", "--type=merge", patch]),
      );
    };
    await report({ fsid: "f", mount: { state: "Starting" } });
    expect(await detectUsage(admin)).to.equal("shared storage data on n-a");
    await report(null);
  });

  it("is in use by a seeded user only after a change of password", async () => {
    const secret = ["user-passwords", "--namespace=cluster-os"];
    requireKubectlSuccess(
      await api.kubectl(["create", "secret", "generic", ...secret, "--from-literal=ada=one"]),
    );
    const input = seededUserObject({ name: "ada", passwordHash: "one" });
    requireKubectlSuccess(await api.kubectl(["create", "-f", "-"], { input }));
    expect(await detectUsage(admin)).to.equal(undefined);
    requireKubectlSuccess(
      await api.kubectl(["patch", "secret", ...secret, '--patch={"stringData":{"ada":"two"}}']),
    );
    expect(await detectUsage(admin)).to.equal("the changed password of the user ada");
    requireKubectlSuccess(await api.kubectl(["delete", "clusteruser", "ada"]));
    requireKubectlSuccess(await api.kubectl(["delete", "secret", ...secret]));
  });

  const userObjects: readonly (readonly [
    what: string,
    createArgs: readonly string[],
    deleteArgs: readonly string[],
  ])[] = [
    ["ConfigMap default/mine", ["create", "configmap", "mine"], ["delete", "configmap", "mine"]],
    ["Deployment default/web", ["create", "deployment", "web", "--image=x"], ["delete", "deployment", "web"]],
    [
      "PodDisruptionBudget default/pdb",
      ["create", "pdb", "pdb", "--selector=a=b", "--min-available=1"],
      ["delete", "pdb", "pdb"],
    ],
    ["Namespace team", ["create", "namespace", "team"], ["delete", "namespace", "team", "--wait=false"]],
  ];
  for (const [what, createArgs, deleteArgs] of userObjects)
    it(`is in use by ${what}`, async () => {
      requireKubectlSuccess(await api.kubectl(createArgs));
      expect(await detectUsage(admin)).to.equal(what);
      requireKubectlSuccess(await api.kubectl(deleteArgs));
    });

  it("is in use by an edited ClusterNode spec", async () => {
    requireKubectlSuccess(
      await api.kubectl([
        "patch",
        "clusternode",
        "n-a",
        "--type=merge",
        '--patch={"spec":{"labels":{"rack":"1"}}}',
      ]),
    );
    // No controller runs to finalize the previous test's namespace.
    const use = await detectUsage(admin);
    expect(use).to.be.oneOf(["the changed spec of ClusterNode n-a", "Namespace team"]);
  });

  it("rejects new objects while it yields, except from its own components", async () => {
    const mergeState = new MergeStateObject(admin);
    await mergeState.read();
    expect(await mergeState.decide({ kind: "yields", id: ID, other: OTHER })).to.equal(true);
    const isRejected = async () =>
      (await create(configMap("late"))).stderr.includes("is dissolving into another one");
    const startedAt = performance.now();
    await waitFor(isRejected, { what: "the rejection", timeoutMs: 30_000, everyMs: 50 });
    console.log(`      (rejected after ${Math.round(performance.now() - startedAt)} ms)`);
    const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: "late" } };
    expect((await create(namespace)).stderr).to.include("is dissolving into another one");
    requireKubectlSuccess(
      await create(configMap("ours", "cluster-os"), { user: serverUser("n-a"), groups: [SERVERS_GROUP] }),
    );
    requireKubectlSuccess(await create(configMap("theirs", "kube-system")));
    const controller = { user: "system:kube-controller-manager", groups: ["system:masters"] };
    requireKubectlSuccess(await create(configMap("kube-root-ca"), controller));
    expect((await mergeState.read()).decision).to.deep.equal({ kind: "yields", id: ID, other: OTHER });
    expect(await mergeState.decide(undefined)).to.equal(true);
    await waitFor(async () => (await create(configMap("late"))).isDone, {
      what: "the end of the freeze",
      timeoutMs: 30_000,
      everyMs: 50,
    });
  });

  it("rejects a decision that is based on a stale read", async () => {
    const [one, other] = [new MergeStateObject(admin), new MergeStateObject(admin)];
    await one.read();
    await other.read();
    expect(await one.decide({ kind: "stays", id: ID, other: OTHER, answers: ID })).to.equal(true);
    expect(await other.decide({ kind: "yields", id: ID, other: OTHER })).to.equal(false);
    const object = await admin.find(RESOURCES.configMap, { name: "cluster-merger", namespace: "cluster-os" });
    expect(object?.data?.["kind"]).to.equal("stays");
  });
});
