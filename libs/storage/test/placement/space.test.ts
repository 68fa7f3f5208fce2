import { clusterNodeObject, mayStopDrained, RETIRING_LABEL } from "@cluster-os/api";
import { expect } from "chai";
import { storageNodeOf } from "../../src/placement/index.ts";
import { GIB, Model } from "./model.ts";

const WIFI = { hasOnlyWifi: true };

function quick(names: string): Model {
  const model = new Model(names);
  model.spec = { ...model.spec, replaceAfter: "30s" };
  return model;
}

describe("storage on ordinary PCs", function () {
  this.timeout(120_000);

  it("replaces nodes that are switched off one by one only while the files fit", () => {
    const model = quick("abcdef").run(100);
    model.usedBytes = 110 * GIB;
    for (const name of "fed") model.power(name, false).run(120);
    expect(model.storing).to.equal("abcde");
    expect(model.condition("Redundant")?.message).to.include("no room for the copies on d, e");
    model.usedBytes = 50 * GIB;
    expect(model.run(120).storing).to.equal("abc");
  });

  it("keeps the data of a node that is no longer selected until it fits elsewhere", () => {
    const model = quick("abcd").run(100);
    model.usedBytes = 95 * GIB;
    expect(model.change("d", { isSelected: false }).run(100).storing).to.equal("abcd");
    expect(model.add("e").run(150).storing).to.equal("abce");
  });

  it("gives a drained node no data until it is uncordoned", () => {
    const model = quick("ab").add("c", { isDrained: true }).run(100);
    expect(model.storing).to.equal("ab");
    expect(model.change("c", { isDrained: false }).run(100).storing).to.equal("abc");
  });

  it("keeps the data of one of three nodes that is drained and off", () => {
    const model = quick("abc").run(100).change("c", { isDrained: true });
    expect(model.power("c", false).run(600).storing).to.equal("abc");
  });

  it("names the node that limits the capacity", () => {
    const model = quick("ab").run(60);
    expect(model.status).not.to.have.property("limitedBy");
    model.add("c", {}, { availableBytes: 12 * GIB }).run(60);
    expect(model.status?.limitedBy).to.deep.equal(["c"]);
    expect(model.entry("c")?.message).to.include("12Gi").and.include("cluster-os storage add-disk");
    expect(model.add("d").run(100).status).not.to.have.property("limitedBy");
  });

  it("uses a WiFi node only while the wired ones are too few or too full", () => {
    const model = quick("bc").add("a", WIFI).run(100);
    expect(model.storing).to.equal("abc");
    expect([model.add("d").run(200).storing, model.monitors]).to.deep.equal(["bcd", "bcd"]);
    const { state } = model;
    expect(model.run(100).state).to.equal(state);
    model.usedBytes = 70 * GIB;
    expect(model.run(60).storing).to.equal("abcd");
    model.usedBytes = 50 * GIB;
    expect(model.run(100).storing).to.equal("abcd");
  });

  it("keeps a node whose cable is out for a moment", () => {
    const model = quick("abcd").run(100);
    const { state } = model;
    expect(model.change("d", WIFI).run(20).state).to.equal(state);
  });

  it("lets only one drained node be powered off", () => {
    const model = quick("abcd").run(100);
    const stop = (name: string) => mayStopDrained({ status: model.status! }, name, model.now);
    expect(stop("a").verdict, "before the operator has seen the drain").to.equal("wait");
    model.change("a", { isDrained: true }).run(5);
    expect(stop("a").verdict).to.equal("yes");
    model.change("d", { isDrained: true }).run(5);
    expect(stop("d").verdict).to.equal("wait");
    expect(stop("d").reason).to.include("uncordon a");
    model.change("a", { isDrained: false }).run(5);
    expect(stop("d").verdict).to.equal("yes");
  });

  it("reads WiFi and drains from the ClusterNode", () => {
    const node = clusterNodeObject("a");
    const [wifi, unplugged] = [
      { name: "wlp2s0", mtu: 1500 },
      { name: "eno1", mtu: 1500 },
    ];
    const results = [[wifi], [wifi, unplugged], [wifi, { ...unplugged, speedMbps: 1000 }], [unplugged]].map(
      (links) => {
        const capabilities = { cpu: 1, memory: "1Gi", gpus: 0, links };
        return storageNodeOf({ ...node, status: { capabilities } })?.hasOnlyWifi;
      },
    );
    expect(results).to.deep.equal([true, true, false, false]);
    const cordoned = { ...node, spec: { unschedulable: true } };
    const drained = { ...cordoned, metadata: { name: "a", labels: { [RETIRING_LABEL]: "anyway" } } };
    expect([cordoned, drained].map((one) => storageNodeOf(one)?.isDrained)).to.deep.equal([false, true]);
  });
});
