import { setImmediate } from "node:timers/promises";
import {
  JoinPackage,
  type JoinPackageRequest,
  type UpgradeOrder,
  type UpgradeProgress,
} from "@cluster-os/api";
import { decodeCbor, encodeCbor, nodeName, type NodeId } from "@cluster-os/identity";
import { expect } from "chai";
import { PeerApiError } from "../../../src/peer-api/protocol.ts";
import { JoinVersion } from "../../../src/upgrades/kubernetes/join-version.ts";
import { PACKAGE_RETRY_MS, PackageOffers } from "../../../src/upgrades/kubernetes/package-offers.ts";

const { signal } = new AbortController();
const [OLD, NEW] = ["v1.34.4", "v1.37.3"];
const SHA256 = "a".repeat(64);
const idOf = (at: number) => `ed25519:${String(at + 1).repeat(64)}` as NodeId;

describe("a node that is about to join Kubernetes", () => {
  let now: number;
  let own: JoinPackageRequest;
  let orders: UpgradeOrder[];
  let installation: UpgradeProgress["state"];
  let repacks: number;
  let repackFailure: Error | undefined;
  let isStored: boolean;
  const clock = { now: () => now };

  function server(kubelet: string | undefined, { architecture = "amd64", installed = kubelet ?? "" } = {}) {
    return new PackageOffers({
      distribution: { versions: async () => ({ installed, controlPlane: kubelet, kubelet }) },
      architecture: async () => architecture,
      repack: async () => {
        repacks += 1;
        if (repackFailure) throw repackFailure;
        return SHA256;
      },
      isStored: () => isStored,
      clock,
    });
  }

  /** Returns a function that runs `count` passes, and returns the last result and the problem. */
  function joiner(version: string, servers: readonly Pick<PackageOffers, "handler">[]) {
    own = { version, architecture: "amd64" };
    const ids = servers.map((_, at) => idOf(at));
    const join = new JoinVersion({
      package: "cluster-os-kubernetes",
      installed: async () => own,
      ask: async (id, request) =>
        JoinPackage.parse(
          decodeCbor(await servers[ids.indexOf(id)]!.handler(id, encodeCbor(request), signal)),
        ),
      node: {
        order: async (order) => {
          orders.push(order);
          // The files show the new version before the images are loaded.
          if (installation !== "failed") own = { ...own, version: order.version };
          return { state: installation, what: "no space left" };
        },
      },
      clock,
    });
    return async (count = 1) => {
      let mayJoin;
      for (let pass = 0; pass < count; pass += 1) {
        mayJoin = await join.mayJoin(ids, signal);
        await setImmediate();
      }
      return [mayJoin, join.problems[0]?.message];
    };
  }

  beforeEach(() => {
    [now, orders, installation, repacks, repackFailure, isStored] = [0, [], "working", 0, undefined, true];
  });

  it("joins at once with the cluster's version, or with the one of an upgrade in progress", async () => {
    for (const version of [OLD, "v1.35.12"])
      expect(await joiner(version, [server(OLD, { installed: "v1.35.12" })])()).to.deep.equal([
        true,
        undefined,
      ]);
    expect([repacks, orders]).to.deep.equal([0, []]);
  });

  for (const [version, cluster] of [
    [NEW, OLD],
    [OLD, NEW],
    ["", OLD],
  ] as const)
    it(`replaces ${version || "a partly installed package"} with the cluster's ${cluster} first`, async () => {
      const run = joiner(version, [server(cluster)]);
      expect(await run(5)).to.deep.equal([false, undefined]);
      expect(orders[0]).to.deep.include({ part: "package", version: cluster, sha256: SHA256 });
      installation = "done";
      expect(await run(2)).to.deep.equal([true, undefined]);
      expect(repacks).to.equal(1);
    });

  it("gets the package from a server of its architecture", async () => {
    await joiner(NEW, [server(OLD, { architecture: "arm64" }), server(OLD)])(2);
    expect(orders[0]?.holders).to.deep.equal([nodeName(idOf(1))]);
  });

  for (const [servers, reason] of [
    [() => [server(OLD, { architecture: "arm64" })], "no server has the architecture amd64"],
    [() => [server(OLD, { installed: "v1.35.12" })], "the servers' upgrade to v1.35.12 is unfinished"],
  ] as const)
    it(`says what to do if it is newer and ${reason}`, async () => {
      const run = joiner(NEW, servers());
      const [mayJoin, problem] = await run(2);
      expect([mayJoin, orders]).to.deep.equal([false, []]);
      expect(problem).to.include(reason).and.include(`Install cluster-os-kubernetes with ${OLD} for amd64`);
      own = { ...own, version: OLD };
      expect(await run()).to.deep.equal([true, undefined]);
    });

  it("joins with an older version if there is no package, because the leader upgrades it", async () => {
    expect(await joiner(OLD, [server(NEW, { architecture: "arm64" })])()).to.deep.equal([true, undefined]);
  });

  it("joins servers of an older release only with a version that they can have", async () => {
    const silent = { handler: () => Promise.reject(new PeerApiError(404, "there is no topic")) };
    expect(await joiner(OLD, [silent])()).to.deep.equal([true, undefined]);
    const [mayJoin, problem] = await joiner(NEW, [silent])();
    expect(mayJoin).to.equal(false);
    expect(problem).to.include("cluster-os upgrade BUNDLE");
  });

  it("waits while no server is ready", async () => {
    expect(await joiner(NEW, [])()).to.deep.equal([false, undefined]);
    expect(await joiner(OLD, [server(undefined, { installed: OLD })])()).to.deep.equal([false, undefined]);
  });

  it("reports a failed installation, and repeats it after a pause", async () => {
    installation = "failed";
    const run = joiner(NEW, [server(OLD)]);
    expect((await run(4))[1]).to.include(`could not install the cluster's Kubernetes ${OLD}: no space left`);
    now += PACKAGE_RETRY_MS;
    await run();
    expect(new Set(orders.map(({ ask }) => ask)).size).to.equal(2);
  });

  it("reports a server's failure to rebuild its package, which the server repeats after a pause", async () => {
    repackFailure = new Error("disk full");
    const run = joiner(NEW, [server(OLD)]);
    expect((await run(4))[1]).to.include("could not rebuild its package: disk full");
    expect(repacks).to.equal(1);
    [now, repackFailure] = [PACKAGE_RETRY_MS, undefined];
    expect(await run(2)).to.deep.equal([false, undefined]);
    expect(orders).to.have.length(1);
  });

  it("makes the server rebuild a package that it has deleted since", async () => {
    const servers = [server(OLD)];
    await joiner(NEW, servers)(2);
    isStored = false;
    await joiner(NEW, servers)();
    expect(repacks).to.equal(2);
  });
});
