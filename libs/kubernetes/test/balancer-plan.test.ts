import { expect } from "chai";
import { parseServersState, planServers, type RunningServer } from "../src/plan/balancer.ts";
import { balancedServers, serverArguments } from "../src/render/haproxy.ts";
import { nodeName, server } from "./fixtures.ts";

const running = (backend: "alone" | "several", index: number, isOut = false): RunningServer => ({
  ...{ backend, name: nodeName(index), address: `10.86.0.${index}`, isDisabled: isOut },
});
const [a, b, c] = [1, 2, 3].map(nodeName);
const isNew = (id: string): string => `set server ${id} health down`;
const added = (id: string, index: number): readonly string[] => {
  const backend = id.startsWith("alone") ? "alone" : "several";
  const address = `10.86.0.${index}`;
  return [
    `add server ${id} ${serverArguments({ backend, name: nodeName(index), address })}`,
    `enable health ${id}`,
    `enable server ${id}`,
  ];
};

describe("planServers", () => {
  const cases: readonly {
    readonly name: string;
    readonly running: readonly RunningServer[];
    readonly wanted: readonly number[];
    readonly commands: readonly string[] | undefined;
  }[] = [
    {
      name: "returns no commands if the servers already match",
      running: [running("several", 1), running("several", 2), running("alone", 1, true)],
      wanted: [2, 1],
      commands: [],
    },
    {
      name: "adds a server",
      running: [running("several", 1), running("several", 2)],
      wanted: [1, 2, 3],
      commands: [...added(`several/${c}`, 3), isNew(`several/${c}`)],
    },
    {
      name: "disables a removed server and closes its connections",
      running: [running("several", 1), running("several", 2), running("several", 3)],
      wanted: [1, 2],
      commands: [`disable server several/${c}`, `shutdown sessions server several/${c}`],
    },
    {
      name: "enables a disabled server again",
      running: [running("several", 1), running("several", 2), running("several", 3, true)],
      wanted: [1, 2, 3],
      commands: [`enable server several/${c}`, isNew(`several/${c}`)],
    },
    {
      name: "keeps the connections of a single server when another is added",
      running: [running("alone", 1)],
      wanted: [1, 2],
      commands: [
        ...added(`several/${a}`, 1),
        ...[...added(`several/${b}`, 2), isNew(`several/${b}`)],
        `disable server alone/${a}`,
      ],
    },
    {
      name: "closes a removed server's connections in both backends",
      running: [
        running("alone", 1, true),
        running("several", 1),
        running("several", 2),
        running("several", 3),
      ],
      wanted: [2, 3],
      commands: [
        `disable server several/${a}`,
        `shutdown sessions server alone/${a}`,
        `shutdown sessions server several/${a}`,
      ],
    },
    {
      name: "requires a reload if a node's address changed, as in another cluster",
      running: [{ ...running("several", 1), address: "10.90.0.7" }, running("several", 2)],
      wanted: [1, 2],
      commands: undefined,
    },
  ];
  for (const { name, running: present, wanted, commands } of cases)
    it(name, () => expect(planServers(present, balancedServers(wanted.map(server)))).to.deep.equal(commands));

  it("takes its input from HAProxy's server state", () => {
    const response = `1
# be_id be_name srv_id srv_name srv_addr srv_op_state srv_admin_state srv_uweight
4 alone 1 n-aaaaaaaaa1 10.86.0.1 0 1 1
5 several 1 n-aaaaaaaaa1 10.86.0.1 2 0 1

`;
    expect(parseServersState(response)).to.deep.equal([running("alone", 1, true), running("several", 1)]);
  });
});
