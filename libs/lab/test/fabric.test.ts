import { expect } from "chai";
import * as fc from "fast-check";
import {
  planFabric,
  type FabricAction,
  type FabricState,
  type DesiredFabric,
  type Port,
} from "../src/fabric.ts";
import { hardwareAddress, labNames } from "../src/names.ts";

const names = labNames("lab");
const NOTHING: FabricState = { namespaces: ["unrelated"], bridges: [], ports: [] };

describe("planFabric", () => {
  const one: FabricState = {
    namespaces: ["cos-lab-fabric", "cos-lab-m1"],
    bridges: ["br0"],
    ports: [{ machine: 1, bridge: "br0", isUp: true }],
  };
  const two: FabricState = {
    namespaces: [...one.namespaces, "cos-lab-m2"],
    bridges: ["br0"],
    ports: [...one.ports, { machine: 2, bridge: "br0", isUp: true }],
  };
  const connected = { groups: [], unplugged: [] };
  const cases: { name: string; observed: FabricState; desired: DesiredFabric; expected: string[] }[] = [
    {
      name: "creates the fabric for the first machine",
      observed: NOTHING,
      desired: { machines: [1], ...connected },
      expected: [
        "add-namespace cos-lab-fabric",
        "add-bridge br0",
        "add-namespace cos-lab-m1",
        "add-veth 1",
        "attach 1 br0",
        "switch 1 on",
      ],
    },
    {
      name: "does nothing if the observed state matches",
      observed: two,
      desired: { machines: [1, 2], ...connected },
      expected: [],
    },
    {
      name: "adds a machine to an existing fabric",
      observed: one,
      desired: { machines: [1, 2], ...connected },
      expected: ["add-namespace cos-lab-m2", "add-veth 2", "attach 2 br0", "switch 2 on"],
    },
    {
      name: "removes the veth pair and the namespace of a machine that is off",
      observed: two,
      desired: { machines: [1], ...connected },
      expected: ["remove-veth 2", "remove-namespace cos-lab-m2"],
    },
    {
      name: "creates a veth pair that an interrupted attempt did not create",
      observed: { ...one, ports: [] },
      desired: { machines: [1], ...connected },
      expected: ["add-veth 1", "attach 1 br0", "switch 1 on"],
    },
    {
      name: "first removes a veth pair that outlived its machine's namespace",
      observed: { ...one, namespaces: ["cos-lab-fabric"] },
      desired: { machines: [1], ...connected },
      expected: ["remove-veth 1", "add-namespace cos-lab-m1", "add-veth 1", "attach 1 br0", "switch 1 on"],
    },
    {
      name: "moves a machine of another group to another bridge",
      observed: two,
      desired: { machines: [1, 2], groups: [[2]], unplugged: [] },
      expected: ["add-bridge br1", "attach 2 br1"],
    },
    {
      name: "heals a partition by moving all machines to one bridge and removing the others",
      observed: {
        ...two,
        bridges: ["br0", "br1"],
        ports: [one.ports[0] as Port, { machine: 2, bridge: "br1", isUp: true }],
      },
      desired: { machines: [1, 2], ...connected },
      expected: ["attach 2 br0", "remove-bridge br1"],
    },
    {
      name: "sets an unplugged machine's link down",
      observed: two,
      desired: { machines: [1, 2], groups: [], unplugged: [1] },
      expected: ["switch 1 off"],
    },
  ];
  for (const { name, observed, desired, expected } of cases) {
    it(name, () => expect(planFabric(names, observed, desired).map(describeAction)).to.deep.equal(expected));
  }

  it("converges to the desired state from any state", async () => {
    await fc.assert(
      fc.property(states, desiredStates, (observed, desired) => {
        const fake = new FakeFabric(observed);
        for (const action of planFabric(names, observed, desired)) fake.apply(action);
        const settled = fake.state();
        expect(planFabric(names, settled, desired)).to.deep.equal([]);
        expect(settled.ports.map((port) => port.machine).sort()).to.deep.equal([...desired.machines].sort());
        for (const left of settled.ports) {
          expect(left.isUp).to.equal(!desired.unplugged.includes(left.machine));
          for (const right of settled.ports) {
            const together = groupOf(desired, left.machine) === groupOf(desired, right.machine);
            expect(left.bridge === right.bridge, `${left.machine} and ${right.machine}`).to.equal(together);
          }
        }
        expect(settled.namespaces).to.include("unrelated");
      }),
    );
  });
});

const numbers = fc.uniqueArray(fc.integer({ min: 1, max: 5 }));
const desiredStates: fc.Arbitrary<DesiredFabric> = fc.record({
  machines: numbers,
  groups: numbers.map((all) => (all.length < 2 ? [] : [all.slice(0, 1), all.slice(1)])),
  unplugged: numbers,
});
const states: fc.Arbitrary<FabricState> = fc
  .record({
    machines: numbers,
    bridges: fc.subarray(["br0", "br1", "br2"]),
    bridgeless: fc.boolean(),
    isUp: fc.boolean(),
    gone: fc.nat(2),
  })
  .map(({ machines, bridges, bridgeless, isUp, gone }) => ({
    namespaces: [
      "unrelated",
      "cos-lab-fabric",
      ...machines.slice(0, machines.length - gone).map((machine) => names.machine(machine)),
    ],
    bridges,
    ports: machines
      .slice(1)
      .map((machine) => ({ machine, bridge: bridgeless ? undefined : bridges[0], isUp })),
  }));

function groupOf(desired: DesiredFabric, machine: number): number {
  return desired.groups.findIndex((group) => group.includes(machine));
}

function describeAction(action: FabricAction): string {
  switch (action.kind) {
    case "add-namespace":
    case "remove-namespace":
      return `${action.kind} ${action.namespace}`;
    case "add-bridge":
    case "remove-bridge":
      return `${action.kind} ${action.bridge}`;
    case "add-veth":
      expect(action.address).to.equal(hardwareAddress(action.namespace));
      return `add-veth ${action.machine}`;
    case "remove-veth":
      return `remove-veth ${action.machine}`;
    case "attach":
      return `attach ${action.machine} ${action.bridge}`;
    case "switch":
      return `switch ${action.machine} ${action.isUp ? "on" : "off"}`;
  }
}

/** Simulates the kernel, and fails on actions that the kernel would reject. */
class FakeFabric {
  readonly #namespaces: Set<string>;
  readonly #bridges: Set<string>;
  readonly #ports: Map<number, { bridge: string | undefined; isUp: boolean }>;

  constructor(state: FabricState) {
    this.#namespaces = new Set(state.namespaces);
    this.#bridges = new Set(state.bridges);
    this.#ports = new Map(state.ports.map(({ machine, bridge, isUp }) => [machine, { bridge, isUp }]));
  }

  state(): FabricState {
    return {
      namespaces: [...this.#namespaces],
      bridges: [...this.#bridges],
      ports: [...this.#ports].map(([machine, port]) => ({ machine, ...port })),
    };
  }

  apply(action: FabricAction): void {
    switch (action.kind) {
      case "add-namespace":
        expect(this.#namespaces.has(action.namespace), "exists").to.equal(false);
        this.#namespaces.add(action.namespace);
        return;
      case "add-bridge":
        expect(this.#bridges.has(action.bridge), "exists").to.equal(false);
        this.#bridges.add(action.bridge);
        return;
      case "add-veth":
        expect(this.#namespaces.has(action.namespace)).to.equal(true);
        expect(this.#ports.has(action.machine), "exists").to.equal(false);
        this.#ports.set(action.machine, { bridge: undefined, isUp: false });
        return;
      case "remove-veth":
        expect(this.#ports.delete(action.machine)).to.equal(true);
        return;
      case "attach":
        expect(this.#bridges.has(action.bridge)).to.equal(true);
        this.#port(action.machine).bridge = action.bridge;
        return;
      case "switch":
        this.#port(action.machine).isUp = action.isUp;
        return;
      case "remove-bridge":
        expect(this.#bridges.delete(action.bridge)).to.equal(true);
        for (const port of this.#ports.values()) if (port.bridge === action.bridge) port.bridge = undefined;
        return;
      case "remove-namespace":
        expect(this.#namespaces.delete(action.namespace)).to.equal(true);
        this.#ports.delete(names.numberOf(action.namespace) as number);
    }
  }

  #port(machine: number): { bridge: string | undefined; isUp: boolean } {
    const port = this.#ports.get(machine);
    if (port === undefined) throw new Error(`there is no port ${machine}`);
    return port;
  }
}
