import { agreementKeyFromPrivate } from "@cluster-os/identity";
import { chooseAddressPlan, InMemoryWireGuard, type LinkAction, type LinkState } from "@cluster-os/mesh";
import { silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { MeshController } from "../../src/mesh/controller.ts";
import type { MeshView } from "../../src/mesh/view.ts";

const publicKeyOf = (privateKey: Uint8Array): Uint8Array => agreementKeyFromPrivate(privateKey).publicKey;
const keyOf = (index: number) => agreementKeyFromPrivate(new Uint8Array(32).fill(0x40 + index));
const peer = (index: number, host = `192.0.2.${index}`) => ({
  index,
  wireguardKey: keyOf(index).publicKey,
  endpoint: `${host}:51820`,
});

/** A node's mesh interface in memory, which tests can change without bootstrap's knowledge. */
class SimulatedNode {
  readonly device = new InMemoryWireGuard(["cos0"], publicKeyOf);
  link: LinkState = { isUp: false, mtu: 1500, addresses: [], routes: [] };
  view: MeshView = {
    addressPlan: chooseAddressPlan([]),
    selfIndex: 1,
    peers: [peer(2), peer(3)],
    unheard: [],
    unproven: [],
  };
  readonly actions: LinkAction["kind"][] = [];
  readonly controller = new MeshController({
    mesh: {
      implementation: "userspace",
      device: this.device,
      ensure: () => Promise.resolve(),
      remove: () => Promise.resolve(),
    },
    link: {
      observe: () => Promise.resolve(this.link),
      act: (_, action) => Promise.resolve(this.#apply(action)),
      meshMtu: () => Promise.resolve(1420),
    },
    key: () => keyOf(1),
    nudge: () => Promise.resolve(),
    listenPort: 51_820,
    view: () => this.view,
    mtuWithin: (allowed) => allowed,
    onUp: () => {},
    clock: { now: () => 0, wallTime: () => 1_700_000_000_000 },
    logger: silentLogger,
  });

  /** Runs one reconcile pass, and returns the number of writes to the device. */
  async round(): Promise<number> {
    const before = this.device.writeCount;
    await this.controller.round(AbortSignal.timeout(1_000));
    return this.device.writeCount - before;
  }

  peers = async () => (await this.device.get("cos0")).peers;

  #apply(action: LinkAction): void {
    this.actions.push(action.kind);
    const { link } = this;
    switch (action.kind) {
      case "set-mtu":
        return void (this.link = { ...link, mtu: action.mtu });
      case "set-up":
        return void (this.link = { ...link, isUp: true });
      case "add-address":
        return void (this.link = { ...link, addresses: [...link.addresses, action.address] });
      case "remove-address":
        return void (this.link = {
          ...link,
          addresses: link.addresses.filter((one) => one !== action.address),
        });
      case "set-route":
        return void (this.link = { ...link, routes: [...link.routes, action] });
      case "remove-route":
        return void (this.link = {
          ...link,
          routes: link.routes.filter((one) => one.destination !== action.destination),
        });
      default:
        action satisfies never;
    }
  }
}

describe("a node's mesh interface", () => {
  it("is configured once, and then only checked", async () => {
    const node = new SimulatedNode();
    expect(await node.round()).to.equal(1);
    const actions = node.actions.length;
    for (let pass = 0; pass < 3; pass += 1) expect(await node.round()).to.equal(0);
    expect(node.actions).to.have.length(actions);
  });

  const drifts: readonly {
    readonly name: string;
    readonly change: (node: SimulatedNode) => unknown;
    readonly actions?: readonly string[];
  }[] = [
    {
      name: "a removed peer",
      change: ({ device }) =>
        device.configure("cos0", { peers: [{ kind: "remove-peer", publicKey: keyOf(2).publicKey }] }),
    },
    {
      name: "an added peer",
      change: ({ device }) =>
        device.configure("cos0", {
          peers: [{ kind: "set-peer", publicKey: keyOf(9).publicKey, allowedIps: ["10.86.0.9/32"] }],
        }),
    },
    {
      name: "one peer's addresses assigned to another",
      change: ({ device }) =>
        device.configure("cos0", {
          peers: [{ kind: "set-peer", publicKey: keyOf(3).publicKey, allowedIps: ["10.86.0.2/32"] }],
        }),
    },
    {
      name: "another private key",
      change: ({ device }) => device.configure("cos0", { privateKey: keyOf(9).privateKey, peers: [] }),
    },
    { name: "another port", change: ({ device }) => device.configure("cos0", { listenPort: 4, peers: [] }) },
    {
      name: "a removed address",
      change: (node) => (node.link = { ...node.link, addresses: [] }),
      actions: ["add-address"],
    },
    {
      name: "a removed route",
      change: (node) => (node.link = { ...node.link, routes: node.link.routes.slice(1) }),
      actions: ["set-route"],
    },
    {
      name: "an interface that is down",
      change: (node) => (node.link = { ...node.link, isUp: false }),
      actions: ["set-up"],
    },
    {
      name: "another MTU",
      change: (node) => (node.link = { ...node.link, mtu: 1300 }),
      actions: ["set-mtu"],
    },
  ];
  for (const { name, change, actions } of drifts) {
    it(`is repaired by the next reconcile pass: ${name}`, async () => {
      const node = new SimulatedNode();
      await node.round();
      const [peers, link] = [await node.peers(), node.link];
      node.actions.length = 0;
      await change(node);
      expect(await node.round()).to.equal(actions ? 0 : 1);
      expect(node.actions).to.deep.equal(actions ?? []);
      expect(await node.peers()).to.have.deep.members([...peers]);
      expect({
        ...node.link,
        routes: new Set(node.link.routes.map(({ destination }) => destination)),
      }).to.deep.equal({
        ...link,
        routes: new Set(link.routes.map(({ destination }) => destination)),
      });
      expect(await node.round(), "writes after the repair").to.equal(0);
    });
  }

  it("updates a peer's endpoint to its newest gossip address, and changes no other peer", async () => {
    const node = new SimulatedNode();
    await node.round();
    node.view = { ...node.view, peers: [peer(2, "198.51.100.2"), peer(3)] };
    expect(await node.round()).to.equal(1);
    expect((await node.peers()).map(({ endpoint }) => endpoint)).to.have.members([
      "198.51.100.2:51820",
      "192.0.2.3:51820",
    ]);
  });
});
