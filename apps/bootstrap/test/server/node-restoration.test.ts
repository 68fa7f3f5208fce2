import { clusterNodeObject } from "@cluster-os/api";
import { generateIdentity, nodeName, type NodeId } from "@cluster-os/identity";
import { KubeClient, RESOURCES } from "@cluster-os/kube";
import { FakeApiServer } from "@cluster-os/kube/testing";
import { LABELS_OF_SERVERS } from "@cluster-os/kubernetes";
import { seededRng, silentLogger, Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { Registration } from "../../src/kubernetes/registration.ts";
import { CLUSTER_NODES, createOnce } from "../../src/server/kube.ts";
import { NodeRestoration } from "../../src/server/node-restoration.ts";

const { nodeId } = generateIdentity(seededRng(1));
const name = nodeName(nodeId);

describe("a missing Kubernetes Node", () => {
  let fake: FakeApiServer;
  let kube: KubeClient;
  let restoration: NodeRestoration;
  let ready: NodeId[];
  let servers: NodeId[];
  let requests: number;

  const register = () => kube.create(RESOURCES.node, { apiVersion: "v1", kind: "Node", metadata: { name } });
  const requestsAfter = async (...seconds: number[]) => {
    for (const second of seconds)
      await restoration.round((await kube.list(RESOURCES.node)).items, second * 1000);
    return requests;
  };
  const deleteSeenNode = async () => {
    await register();
    await requestsAfter(0);
    await kube.delete(RESOURCES.node, { name });
  };

  beforeEach(async () => {
    fake = await FakeApiServer.start([...Object.values(RESOURCES), CLUSTER_NODES]);
    kube = new KubeClient(fake.connection);
    await createOnce(kube, clusterNodeObject(name));
    [ready, servers, requests] = [[nodeId], [], 0];
    restoration = new NodeRestoration({
      kube,
      readyMembers: () => ready,
      readyServers: () => servers,
      serverLabels: LABELS_OF_SERVERS,
      requestRegistration: () => Promise.resolve(void (requests += 1)),
      timeouts: Timeouts.DEFAULT,
      logger: silentLogger,
    });
  });
  afterEach(async () => {
    kube[Symbol.dispose]();
    await fake[Symbol.asyncDispose]();
  });

  it("is requested soon after it was deleted, and again only after a pause", async () => {
    await deleteSeenNode();
    expect(await requestsAfter(2, 4)).to.equal(0);
    expect(await requestsAfter(6, 8, 60)).to.equal(1);
    expect(await requestsAfter(100)).to.equal(2);
  });

  it("is waited for while the kubelet may be starting", async () => {
    expect(await requestsAfter(0, 60)).to.equal(0);
    expect(await requestsAfter(90)).to.equal(1);
  });

  it("is not requested from a member that is not ready", async () => {
    await deleteSeenNode();
    ready = [];
    expect(await requestsAfter(2, 200)).to.equal(0);
  });

  it("is not requested when its ClusterNode was deleted", async () => {
    await deleteSeenNode();
    await kube.delete(CLUSTER_NODES, { name });
    expect(await requestsAfter(2, 200)).to.equal(0);
  });

  it("gets the control-plane labels back on a server only", async () => {
    const labels = async () => Object.keys((await kube.get(RESOURCES.node, { name })).metadata.labels ?? {});
    await register();
    await requestsAfter(0);
    expect(await labels()).to.deep.equal([]);
    servers = [nodeId];
    await requestsAfter(2);
    expect(await labels()).to.have.members([...LABELS_OF_SERVERS]);
  });
});

describe("a request to register again", () => {
  const { signal } = new AbortController();

  async function restartsAfter(isServer: boolean, isReady: boolean) {
    let restarts = 0;
    const registration = new Registration({
      distribution: { registerAnew: () => Promise.resolve(void (restarts += 1)) },
      isServer: () => isServer,
      logger: silentLogger,
    });
    await registration.handler(nodeId, new Uint8Array(), signal).catch(() => {});
    await registration.round(isReady, signal);
    await registration.round(true, signal);
    return restarts;
  }

  it("restarts the kubelet once", async () => expect(await restartsAfter(true, true)).to.equal(1));
  it("is rejected from a worker", async () => expect(await restartsAfter(false, true)).to.equal(0));
  it("is dropped by a node that is starting", async () =>
    expect(await restartsAfter(true, false)).to.equal(0));
});
