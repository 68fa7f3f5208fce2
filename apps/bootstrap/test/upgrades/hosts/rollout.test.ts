import type { NodeId } from "@cluster-os/identity";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { RolloutDriver, type RolloutCluster } from "../../../src/upgrades/driver.ts";
import { HOSTS_STATE, type HostProgress, type HostsState } from "../../../src/upgrades/hosts/protocol.ts";
import { describeHosts, HOSTS, stateFor } from "../../../src/upgrades/hosts/strategy.ts";

const nodeOf = (name: string, digest: string) => ({
  nodeId: name as NodeId,
  name,
  index: Number(name.slice(1)),
  role: name.startsWith("s") ? ("server" as const) : ("worker" as const),
  version: "",
  isAlive: true,
  isReady: true,
  digest,
  /** The digest that it has started to apply. */
  started: "",
  failure: undefined as string | undefined,
  isSilent: false,
});
type Node = ReturnType<typeof nodeOf>;

describe("the rollout of spec.hosts", () => {
  let s1: Node, w2: Node, w3: Node;
  let nodes: Node[];
  let state: HostsState;
  let started: string[];
  let seen: Set<string>;
  let now = 0;

  const respond = async ({ name }: { name: string }): Promise<HostProgress> => {
    const node = nodes.find((one) => one.name === name) as Node;
    if (node.isSilent) throw new Error("no route");
    if (node.started === node.digest)
      return node.failure
        ? { state: "failed", what: node.failure }
        : { state: "current", digest: node.digest };
    node.started = node.digest;
    started.push(name);
    return { state: "working", what: "installing" };
  };
  const states = (): string => {
    const report = describeHosts(state, nodes);
    return `${report.state}: ${report.nodes.map((node) => node.state).join(" ")}`;
  };
  /** Each call has a new leader. It gets no cluster, so it cannot drain or lock. */
  const run = async (passes = 30): Promise<string> => {
    const context = {
      self: s1.nodeId,
      timeouts: Timeouts.DEFAULT,
      clock: { now: () => now },
      logger: silentLogger,
    };
    const driver = new RolloutDriver(HOSTS, {
      ...context,
      cluster: {} as RolloutCluster,
      nodes: async () => nodes,
      order: respond,
    });
    const update = async (next: HostsState) =>
      Boolean((state = HOSTS_STATE.parse(HOSTS_STATE.print(next)) as HostsState));
    for (let pass = 0; pass < passes; pass += 1, now += 5000) {
      await driver.round({ read: async () => state, update });
      for (const node of describeHosts(state, nodes).nodes) seen.add(`${node.name} ${node.state}`);
    }
    return states();
  };
  const declare = (digest: string): void => {
    for (const node of nodes) node.digest = digest;
    state = stateFor(state, digest, String(now));
    [started, seen] = [[], new Set()];
  };

  beforeEach(() => {
    nodes = [s1, w2, w3] = [nodeOf("s1", ""), nodeOf("w2", ""), nodeOf("w3", "")];
    state = stateFor(undefined, "", "0");
    declare("a");
  });

  it("watches one worker first, ends with the servers, and holds no working node", async () => {
    expect(await run(6)).to.equal("applying: Pending Applying Pending");
    expect(await run()).to.equal("done: Applied Applied Applied");
    expect(started).to.deep.equal(["w2", "w3", "s1"]);
    expect([...seen].join()).not.to.contain("CatchingUp");
    declare("b");
    expect(states()).to.equal("applying: Pending Pending Pending");
  });

  it("stops at a failure, and continues once that node succeeds", async () => {
    w3.failure = "no mirror";
    expect(await run()).to.equal("stopped: Pending Applied Failed");
    w3.failure = undefined;
    expect(await run()).to.equal("done: Applied Applied Applied");
  });

  it("undoes a failed entry on the node that tried it, and on no other", async () => {
    w2.failure = "the script failed";
    await run();
    w2.failure = undefined;
    declare("");
    expect([await run(), started]).to.deep.equal(["done: ", ["w2"]]);
  });

  for (const field of ["isAlive", "isReady"] as const)
    it(`stops if ${field} of the first node ends, also for the next version`, async () => {
      await run(3);
      w2[field] = false;
      expect(await run()).to.equal("stopped: Pending Failed Pending");
      declare("b");
      expect(await run()).to.equal("stopped: Pending Failed Pending");
    });

  it("holds new and returning nodes until they have caught up, side by side", async () => {
    const w4 = { ...nodeOf("w4", "a"), isReady: false };
    w3.isAlive = false;
    expect(await run()).to.equal("done: Applied Applied CatchingUp");
    nodes.push(w4);
    w3.isAlive = true;
    expect(await run(1)).to.equal("applying: Applied Applied CatchingUp CatchingUp");
    expect(await run(1)).to.equal("done: Applied Applied Applied Applied");
  });

  it("releases a late node that fails, never holds it again, and lets it stop no other", async () => {
    Object.assign(w2, { isAlive: false, failure: "no mirror" });
    await run();
    w2.isAlive = true;
    expect(await run()).to.equal("done: Applied Failed Applied");
    declare("b");
    expect(await run()).to.equal("done: Applied Failed Applied");
    expect(seen).not.to.include("w2 CatchingUp");
  });

  it("reports a first node that never responds, and continues once it does", async () => {
    w2.isSilent = true;
    expect(await run()).to.equal("applying: Pending Applying Pending");
    expect(await run(70)).to.equal("stopped: Pending Failed Pending");
    w2.isSilent = false;
    expect(await run()).to.equal("done: Applied Applied Applied");
  });

  it("releases a late node that never responds", async () => {
    w2.isAlive = false;
    await run();
    Object.assign(w2, { isAlive: true, isSilent: true });
    expect(await run()).to.equal("applying: Applied CatchingUp Applied");
    expect(await run(70)).to.equal("done: Applied Failed Applied");
  });

  it("lets a returning node take jobs while the rollout has stopped", async () => {
    [w2.failure, w3.isAlive] = ["no mirror", false];
    await run();
    w3.isAlive = true;
    expect([await run(), started]).to.deep.equal(["stopped: Pending Failed Pending", ["w2"]]);
  });

  it("tries entries that no node has yet on one of the nodes that get a label", async () => {
    await run();
    started = [];
    for (const node of [w2, w3]) Object.assign(node, { digest: "a and gpu", failure: "the script failed" });
    expect([await run(), started]).to.deep.equal(["stopped: Applied Failed Pending", ["w2"]]);
  });
});
