import { agentAccessObjects, appliesRoles, clusterNodeObject, ZONE_LABEL } from "@cluster-os/api";
import { generateIdentity, nodeName } from "@cluster-os/identity";
import { KubeClient, resourceOf, RESOURCES } from "@cluster-os/kube";
import { FakeApiServer } from "@cluster-os/kube/testing";
import { chooseAddressPlan } from "@cluster-os/mesh";
import { seededRng, silentLogger } from "@cluster-os/std";
import { systemClock } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { ClusterObjects } from "../../src/server/cluster-objects.ts";
import { CLUSTER_NODES } from "../../src/server/kube.ts";
import { ServerWatches } from "../../src/server/watches.ts";

const { nodeId } = generateIdentity(seededRng(1));
const name = nodeName(nodeId);

describe("a node's objects", () => {
  let fake: FakeApiServer;
  let kube: KubeClient;
  let reportedZone: string | undefined;
  let objects: ClusterObjects;
  beforeEach(async () => {
    fake = await FakeApiServer.start([...Object.values(RESOURCES), CLUSTER_NODES]);
    kube = new KubeClient(fake.connection);
    objects = new ClusterObjects({
      kube,
      watches: new ServerWatches({ clock: systemClock, rng: seededRng(1), logger: silentLogger }),
      events: { emit: () => Promise.resolve() },
      addressPlan: chooseAddressPlan([]),
      roster: () => [{ nodeId, index: 1, hasLeft: false }],
      isServer: () => true,
      configuredZones: () => new Map([[nodeId, reportedZone]]),
      exposedBy: () => [],
      removeMember: () => Promise.resolve(),
      logger: silentLogger,
    });
  });
  afterEach(async () => {
    kube[Symbol.dispose]();
    await fake[Symbol.asyncDispose]();
  });

  const zoneAfterReconcile = async (): Promise<string | undefined> => {
    await objects.round(1_700_000_000_000);
    return (await kube.get(CLUSTER_NODES, { name })).spec?.labels?.[ZONE_LABEL];
  };

  it("get this version's RBAC rules in an upgraded cluster", async () => {
    const roles = agentAccessObjects(name).filter((object) => "rules" in object);
    expect(roles).to.have.length(2);
    for (const role of roles.map((one) => ({ ...one, rules: [] }))) await kube.create(resourceOf(role), role);
    await objects.round(1_700_000_000_000);
    for (const role of roles)
      expect(await kube.get(resourceOf(role), role.metadata)).to.deep.include({ rules: role["rules"] });
  });

  for (const [roles, isApplied] of [
    [[], true],
    [["worker"], false],
  ] as const) {
    it(`${isApplied ? "apply" : "ignore"} spec.roles if it was [${roles.join()}] at the upgrade`, async () => {
      await kube.create(CLUSTER_NODES, {
        ...clusterNodeObject(name),
        metadata: { name },
        spec: { roles: [...roles] },
      });
      await objects.round(1_700_000_000_000);
      expect(appliesRoles(await kube.get(CLUSTER_NODES, { name }))).to.equal(isApplied);
    });
  }

  it("take the zone from the node's config file once it is reported, and keep an administrator's later edits", async () => {
    expect(await zoneAfterReconcile()).to.equal(undefined);
    reportedZone = "room-2";
    expect(await zoneAfterReconcile()).to.equal("room-2");
    for (const zone of ["room-3", ""]) {
      await kube.patch(CLUSTER_NODES, { name }, { spec: { labels: { [ZONE_LABEL]: zone } } });
      expect(await zoneAfterReconcile()).to.equal(zone);
    }
  });
});
