import { mayLeave, mayStop } from "@cluster-os/api";
import { randomInteger, seededRng } from "@cluster-os/std";
import { expect } from "chai";
import { nodeSpecsOf } from "../../src/placement/index.ts";
import { planFilesystemStatus } from "../../src/status/index.ts";
import { GIB, Model } from "./model.ts";

const FOREIGN = "11111111-1111-4111-8111-111111111111";
const SMALL = { memoryBytes: 4 * GIB };
const grown = (names: string) => new Model(names).run(700);
const stop = (model: Model, name: string) => mayStop({ status: model.status! }, name, model.now).verdict;
const leave = (model: Model, name: string) => mayLeave({ status: model.status! }, name, model.now).verdict;

describe("storage placement", function () {
  this.timeout(120_000);

  it("stays Ready on a slow node with an old report, which still lets no node leave", () => {
    const model = grown("abc");
    const wallTime = model.now + 120_000;
    const statusWith = (maxReportAgeMs: number) =>
      planFilesystemStatus({
        spec: model.spec,
        generation: 1,
        previous: model.status,
        state: model.state,
        wait: undefined,
        nodes: [...model.hosts.values()].map(({ node }) => node),
        wallTime,
        maxReportAgeMs,
      }).status;
    const readyWith = (maxAgeMs: number) =>
      statusWith(maxAgeMs).conditions?.find(({ type }) => type === "Ready")?.status;
    expect(readyWith(60_000)).not.to.equal("True");
    expect(readyWith(600_000)).to.equal("True");
    expect(mayLeave({ status: statusWith(600_000) }, "a", wallTime).verdict).to.equal("wait");
    expect(statusWith(600_000).hasUserFiles).to.equal(statusWith(60_000).hasUserFiles);
  });

  describe("creation and growth", () => {
    it("creates the file system on the best node at once, with a client key for every node", () => {
      const model = new Model("ab").add("c", { isServer: true }).run(5);
      const specs = nodeSpecsOf(model.state!, model.spec);
      expect(specs.map(({ node, founder, osd }) => [node.name, founder, osd !== undefined])).to.deep.equal([
        ["c", "c", true],
        ["a", "c", false],
        ["b", "c", false],
      ]);
      expect(model.condition("Ready")?.reason).to.equal("Creating");
      expect(model.status?.hasUserFiles).to.equal(false);
    });

    it("grows from one node to two and three, and then stops changing", () => {
      const model = new Model("a").run(30);
      expect([model.storing, model.monitors, model.state?.founder]).to.deep.equal(["a", "a", undefined]);
      expect(model.condition("Redundant")?.reason).to.equal("SingleCopy");
      expect([model.add("b").run(30).storing, model.monitors]).to.deep.equal(["ab", "a"]);
      expect([model.add("c").run(40).storing, model.monitors]).to.deep.equal(["abc", "abc"]);
      expect(model.status).to.include({ capacity: "100Gi", used: "1.5Gi", replicas: 3 });
      expect(model.status?.conditions?.slice(0, 4).map(({ status }) => status)).to.deep.equal([
        "True",
        "True",
        "False",
        "True",
      ]);
      const { state } = model;
      expect(model.run(3600).state).to.equal(state);
    });

    it("adds a fourth node once it has stayed up, and moves no monitor to it", () => {
      const model = grown("abc").add("d", { isServer: true, memoryBytes: 512 * GIB });
      expect(model.run(500).storing).to.equal("abc");
      expect([model.run(200).storing, model.monitors]).to.deep.equal(["abcd", "abc"]);
    });

    it("stores on at most twelve nodes, and gives other nodes no key but their own", () => {
      const model = grown("abcdefghijklmno");
      expect(model.storing).to.have.length(12);
      expect(model.ceph?.clients.size).to.equal(15);
      expect(model.at("o").desired).to.have.all.keys(
        "version",
        "fsid",
        "revision",
        "node",
        "monitors",
        "clientKey",
      );
      expect(model.at("d").desired).not.to.have.any.keys("members", "monitorKey");
    });

    it("uses small nodes only to reach three replicas", () => {
      const model = new Model()
        .add("a", { ...SMALL, isServer: true })
        .add("b", SMALL)
        .add("c")
        .add("d")
        .run(1500);
      expect(model.storing).to.equal("acd");
    });

    it("skips nodes that are not selected, have no space or lack the package", () => {
      const model = new Model("a").add("b", { isSelected: false }).add("c", {}, { availableBytes: 0 });
      model.add("d", {}, { hasPackage: false }).run(700);
      expect([model.storing, [...model.ceph!.clients.keys()]]).to.deep.equal(["a", ["a", "b", "c"]]);
      expect(model.entry("c")?.message).to.include("too little free disk space");
    });

    it("reports why no node can store data", () => {
      expect(new Model().add("a", { isSelected: false }).run(10).condition("Ready")?.reason).to.equal(
        "NoStorageNode",
      );
    });

    it("creates it on another node if the first one died before it wrote anything", () => {
      const model = new Model("ab").run(5).power("a", false).run(500);
      expect(model.ceph).to.equal(undefined);
      expect([model.run(200).storing, model.creations]).to.deep.equal(["b", 1]);
      expect([model.power("a", true).run(60).storing, model.creations]).to.deep.equal(["ab", 1]);
    });

    it("passes the size limits on, and keeps all data while disabled", () => {
      const model = grown("abcd");
      const { state } = model;
      model.spec = { ...model.spec, disabled: true, sharePercent: 20, maxSizePerNode: "3Gi" };
      model.power("d", false).run(3600);
      expect(model.at("b").desired?.disabled).to.equal(true);
      expect(model.at("b").desired?.osd).to.include({ sharePercent: 20, maxBytes: 3 * GIB });
      expect([stop(model, "a"), leave(model, "a")]).to.deep.equal(["yes", "refuse"]);
      model.spec = { ...model.spec, disabled: false };
      expect(model.power("d", true).run(60).state).to.equal(state);
      expect(model.condition("Ready")?.status).to.equal("True");
    });

    it("lets a node with another file system's data only mount", () => {
      const model = grown("ab").add("c", {}, { fsid: FOREIGN }).run(1500);
      expect([model.storing, model.at("c").fsid]).to.deep.equal(["ab", FOREIGN]);
      expect(model.ceph?.clients.has("c")).to.equal(true);
      expect(model.entry("c")?.message).to.include(`another file system (${FOREIGN})`);
    });
  });

  describe("failures", () => {
    it("replaces a dead node's share and monitor after the grace time, and adds the node again as a new member", () => {
      const model = grown("abc").add("d", SMALL);
      const { uuid } = model.ceph!.osds.get("a")!;
      expect([model.power("a", false).run(590).storing, model.monitors]).to.deep.equal(["abc", "abc"]);
      expect(model.condition("Redundant")?.reason).to.equal("NodeDown");
      expect([model.run(120).storing, model.monitors]).to.deep.equal(["bcd", "bcd"]);
      expect(model.reasons).to.include.members(["NodeFailed", "NodeRemoved"]);
      expect(model.ceph?.clients.has("a")).to.equal(true);
      expect([model.power("a", true).run(700).storing, model.monitors]).to.deep.equal(["abcd", "bcd"]);
      expect(model.ceph?.osds.get("a")?.uuid).not.to.equal(uuid);
      expect(model.at("a").desired).not.to.have.property("monitorKey");
    });

    it("starts the grace time only once a cluster that has just started no longer awaits the node", () => {
      const model = grown("abc").add("d", SMALL).power("a", false);
      const host = model.at("a");
      host.node = { ...host.node, isAwaited: true };
      expect([model.run(3600).storing, model.monitors]).to.deep.equal(["abc", "abc"]);
      host.node = { ...host.node, isAwaited: false };
      expect([model.run(590).storing, model.run(120).storing]).to.deep.equal(["abc", "bcd"]);
    });

    it("keeps a dead node of three until another one comes", () => {
      const model = grown("abc");
      const { state } = model;
      expect(model.power("b", false).run(7200).state).to.equal(state);
      expect([model.add("d").run(120).storing, model.monitors]).to.deep.equal(["acd", "acd"]);
    });

    it("keeps the OSD of a node that returns while its data is being copied", () => {
      const model = grown("abcd").power("d", false);
      const { uuid } = model.ceph!.osds.get("d")!;
      while (!model.reasons.includes("NodeFailed")) model.run(5);
      expect(model.power("d", true).run(120).ceph?.osds.get("d")?.uuid).to.equal(uuid);
      expect(model.reasons).to.include("NodeReturned");
    });

    it("replaces a broken OSD or monitor on a node that is up", () => {
      const model = grown("abcde");
      model.at("e").isOsdBroken = true;
      model.at("b").isMonitorBroken = true;
      expect(model.run(700).monitors).to.equal("acd");
      expect(model.reasons).to.include("NodeFailed");
    });

    const interruptions: Record<string, (model: Model) => unknown> = {
      "an API outage": (model) => {
        model.isApiUp = false;
        model.run(3600).isApiUp = true;
      },
      "an operator restart": (model) => model.restartOperator(),
      "the loss of Ceph's quorum": (model) => model.power("ab", false).run(3600).power("ab", true),
      "a power cut of all nodes": (model) => {
        model.power("abcd", false).isApiUp = false;
        model.run(86_400).restartOperator().power("abc", true).isApiUp = true;
      },
    };
    for (const [name, interrupt] of Object.entries(interruptions))
      it(`starts the grace time again after ${name}`, () => {
        const model = grown("abcd").power("d", false).run(500);
        const { state } = model;
        interrupt(model);
        expect(model.run(500).state).to.equal(state);
        expect(model.run(200).storing).to.equal("abc");
      });

    it("replaces nothing when most storage nodes are down at once", () => {
      const model = grown("abcdefgh");
      const { state } = model;
      expect(model.power("defgh", false).run(3600).state).to.equal(state);
    });
  });

  describe("removal", () => {
    it("moves the data and the only monitor off a node that is no longer selected", () => {
      const model = grown("ab").change("a", { isSelected: false }).run(120);
      expect([model.storing, model.monitors, model.ceph?.clients.has("a")]).to.deep.equal(["b", "b", true]);
      expect(leave(model, "a")).to.equal("yes");
    });

    it("keeps the data where it is when no node is selected", () => {
      const model = grown("abc");
      const { state } = model;
      for (const name of "abc") model.change(name, { isSelected: false });
      expect(model.run(3600).state).to.equal(state);
      expect(model.entry("a")?.message).to.include("keeps its data");
    });

    it("shrinks to two nodes when one has left, and grows when it rejoins", () => {
      const model = grown("abc").change("a", { membership: "left" }).power("a", false).run(120);
      expect([model.storing, model.monitors]).to.deep.equal(["bc", "bc"]);
      model.change("a", { membership: "member" }).power("a", true).run(120);
      expect([model.storing, model.monitors]).to.deep.equal(["abc", "abc"]);
    });

    for (const how of ["revoked", "deleted"] as const)
      it(`takes the key of a ${how} node at once, and lists it until Ceph has removed it`, () => {
        const model = grown("abcd").remove("a", how).power("a", false).run(10);
        expect(model.ceph?.clients.has("a")).to.equal(false);
        expect(model.state?.members.map(({ name }) => name)).to.include("a");
        expect([model.run(120).storing, model.monitors]).to.deep.equal(["bcd", "bcd"]);
        expect(model.state?.members.map(({ name }) => name)).not.to.include("a");
      });

    it("reports what to do when Ceph's leader keeps running without its ClusterNode", () => {
      const model = grown("abcd").remove("a", "deleted").run(60);
      expect(model.condition("Ready")?.message).to.include("not reporting: a.").and.include("shut down");
      expect(model.power("a", false).run(120).storing).to.equal("bcd");
    });

    it("withdraws a revoked node's key without waiting for Ceph", () => {
      const model = grown("abcd").power("ab", false).run(120).remove("d", "revoked").run(5);
      expect(model.state?.members.at(-1))
        .to.include({ name: "d", state: "revoked" })
        .and.not.have.property("clientKey");
    });

    it("waits the grace time for a node whose deletion it has not seen", () => {
      const model = grown("abcd").remove("d", "deleted").restartOperator();
      expect(model.run(500).storing).to.equal("abcd");
      expect(model.run(200).storing).to.equal("abc");
    });
  });

  describe("decisions for drain and leave", () => {
    it("asks for confirmation with one or two nodes, and keeps the last replica and the only monitor", () => {
      const model = grown("a");
      expect([stop(model, "a"), leave(model, "a")]).to.deep.equal(["confirm", "refuse"]);
      model.add("b").run(60);
      expect([stop(model, "b"), leave(model, "a"), leave(model, "b")]).to.deep.equal([
        "confirm",
        "refuse",
        "yes",
      ]);
    });

    it("lets one node of three go, but not a second", () => {
      const model = grown("abc").add("d", SMALL).run(10);
      expect([stop(model, "a"), leave(model, "a")]).to.deep.equal(["yes", "yes"]);
      model.power("b", false).run(10);
      expect([stop(model, "a"), leave(model, "a")]).to.deep.equal(["wait", "refuse"]);
      expect([stop(model, "b"), stop(model, "d"), leave(model, "d")]).to.deep.equal(["yes", "yes", "yes"]);
    });

    it("never approves on the basis of an old report or an old status", () => {
      const model = grown("abc");
      model.isApiUp = false;
      expect([stop(model.run(65), "c"), leave(model, "c")]).to.deep.equal(["wait", "wait"]);
      model.power("ab", false).isApiUp = true;
      expect([stop(model.run(5), "c"), leave(model, "c")]).to.deep.equal(["wait", "wait"]);
      expect(model.condition("Ready")).to.include({ status: "Unknown", reason: "NoReport" });
      expect(model.status?.hasUserFiles).to.equal(undefined);
    });
  });

  describe("after an etcd restore", () => {
    function withSnapshotBeforePackage() {
      const model = new Model();
      for (const name of "abcd")
        model.add(name, {}, { hasPackage: false, availableBytes: name === "d" ? 0 : 100 * GIB });
      const restore = model.run(100).snapshot();
      for (const name of "abcd") model.at(name).hasPackage = true;
      return { model: model.run(700), restore, before: model.state! };
    }

    it("adopts the file system, with all keys, if the snapshot predates it", () => {
      const { model, restore, before } = withSnapshotBeforePackage();
      restore().run(60);
      expect(model.state).to.deep.equal(before);
      expect([model.creations, model.condition("Ready")?.status]).to.deep.equal([1, "True"]);
    });

    it("waits for as long as it takes for nodes that may hold data", () => {
      const { model, restore, before } = withSnapshotBeforePackage();
      Object.assign(model.at("d"), { availableBytes: 100 * GIB, desired: undefined });
      model.power("abc", false);
      expect(restore().run(7200).state).to.equal(undefined);
      expect(model.condition("Ready")?.message).to.include("waiting for a, b, c");
      expect(model.power("abc", true).run(60).state?.fsid).to.equal(before.fsid);
    });

    it("creates a new one only on request, if a node remembers one whose monitors are gone", () => {
      const { model, restore, before } = withSnapshotBeforePackage();
      restore().at("d").availableBytes = 100 * GIB;
      for (const name of "abc") model.power(name, false).remove(name, "deleted");
      expect(model.run(7200).condition("Ready")?.reason).to.equal("Recovering");
      model.skipsWait = true;
      expect(model.run(60).state?.fsid).to.be.a("string").and.not.equal(before.fsid);
    });

    it("adopts the OSDs that Ceph reports if only the monitors' key is left", () => {
      const { model, restore, before } = withSnapshotBeforePackage();
      for (const name of "abc") model.at(name).desired = undefined;
      restore().run(60);
      expect(model.state).to.include({ fsid: before.fsid, monitorKey: before.monitorKey });
      expect(model.state?.members.map(({ osd }) => osd?.uuid)).to.deep.equal(
        before.members.map(({ osd }) => osd?.uuid),
      );
      expect(model.condition("Redundant")?.status).to.equal("True");
    });

    for (const seconds of [5, 30])
      it(`catches up from a snapshot taken ${seconds} s after the first node, and undoes nothing`, () => {
        const model = new Model("a").run(seconds);
        const restore = model.snapshot();
        const before = model.run(30).add("b").add("c").add("d").run(700).power("a", false).run(800).state;
        restore();
        for (let step = 0; step < 20; step += 1)
          expect([model.run(5).storing, model.monitors]).to.deep.equal(["bcd", "bcd"]);
        expect(model.state).to.deep.equal(before);
      });

    it("abandons a new file system if its first node already has one", () => {
      const model = new Model("abc");
      model.spec = { ...model.spec, disabled: true };
      const restore = model.run(10).snapshot();
      model.spec = { ...model.spec, disabled: false };
      const before = model.run(100).state;
      expect(restore().state?.fsid).not.to.equal(before?.fsid);
      expect(model.run(60).state).to.deep.equal(before);
      expect(model.creations).to.equal(1);
    });

    it("does not adopt from a node that a merge has given a new address", () => {
      const { fsid, desired, monitorKey } = grown("x").at("x");
      const model = new Model("a").add(
        "x",
        {},
        { fsid: FOREIGN, monitorKey, desired: { ...desired!, fsid: FOREIGN } },
      );
      expect(fsid).not.to.equal(FOREIGN);
      expect([model.run(60).storing, model.ceph?.clients.has("x")]).to.deep.equal(["a", true]);
    });
  });

  it("creates one file system and ends fully redundant after random faults", () => {
    for (let seed = 0; seed < 12; seed += 1) {
      const rng = seededRng(seed);
      const model = new Model("abcde");
      const snapshots = [model.run(5).snapshot()];
      model.run(60);
      for (let fault = 0; fault < 12; fault += 1) {
        const name = "abcde".charAt(randomInteger(rng, 5));
        const faults = [
          () => model.power(name, false),
          () => model.power("abcde", true),
          () => model.change(name, { isSelected: !model.at(name).node.isSelected }),
          () => model.restartOperator(),
          () => snapshots.push(model.snapshot()),
          () => snapshots[randomInteger(rng, snapshots.length)]!(),
          () => (model.isApiUp = !model.isApiUp),
        ];
        faults[randomInteger(rng, faults.length)]!();
        model.run(5 + randomInteger(rng, 900));
        expect(model.storing, `seed ${seed}`).not.to.equal("");
      }
      for (const name of "abcde") model.change(name, { isSelected: true }).power(name, true).isApiUp = true;
      model.run(1500);
      const result = [
        model.creations,
        model.storing,
        model.monitors.length,
        model.condition("Redundant")?.status,
      ];
      expect(result, `seed ${seed}`).to.deep.equal([1, "abcde", 3, "True"]);
    }
  });
});
