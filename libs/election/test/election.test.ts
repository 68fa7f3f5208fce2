import { expect } from "chai";
import * as fc from "fast-check";
import { nodeIdOf, type NodeId } from "@cluster-os/identity";
import { electServers, voterCount, type ElectionMember } from "../src/index.ts";

const node = (number: number): NodeId => nodeIdOf(new Uint8Array(32).fill(number));
const numberOf = (nodeId: NodeId): number => Number.parseInt(nodeId.slice(-2), 16);

interface Case {
  readonly name: string;
  /** The numbers of the live members. */
  readonly live: readonly number[];
  readonly dead?: readonly number[];
  readonly current: readonly number[];
  readonly servers: readonly number[];
}

const cases: readonly Case[] = [
  { name: "no members, no servers", live: [], current: [], servers: [] },
  { name: "a single node is the server", live: [1], current: [], servers: [1] },
  { name: "two initial members have one server", live: [2, 1], current: [], servers: [1] },
  { name: "three initial members have three servers", live: [3, 1, 2], current: [], servers: [1, 2, 3] },
  {
    name: "six initial members have three servers",
    live: [6, 5, 4, 3, 2, 1],
    current: [],
    servers: [1, 2, 3],
  },
  {
    name: "seven initial members have five servers",
    live: [7, 6, 5, 4, 3, 2, 1],
    current: [],
    servers: [1, 2, 3, 4, 5],
  },
  { name: "a server stays when a lower ID joins", live: [1, 9], current: [9], servers: [9] },
  { name: "a third node leads to three servers", live: [1, 8, 9], current: [9], servers: [1, 8, 9] },
  {
    name: "a single candidate waits while the third node is dead",
    live: [1, 2],
    dead: [3],
    current: [1],
    servers: [1],
  },
  {
    name: "a dead server stays listed without a candidate",
    live: [1, 2],
    dead: [3],
    current: [1, 2, 3],
    servers: [1, 2, 3],
  },
  {
    name: "a dead server is replaced if there is a candidate",
    live: [1, 2, 4],
    dead: [3],
    current: [1, 2, 3],
    servers: [1, 2, 4],
  },
  {
    name: "an ex-server that returns is a worker",
    live: [1, 2, 3, 4],
    current: [1, 2, 4],
    servers: [1, 2, 4],
  },
  {
    name: "a dead majority is replaced if there are candidates",
    live: [1, 4, 5],
    dead: [2, 3],
    current: [1, 2, 3],
    servers: [1, 4, 5],
  },
  {
    name: "two dead servers of five are replaced by two candidates",
    live: [1, 2, 3, 6, 7],
    dead: [4, 5],
    current: [1, 2, 3, 4, 5],
    servers: [1, 2, 3, 6, 7],
  },
  {
    name: "a shrunken cluster retires servers, the dead first",
    live: [1, 2, 4, 5],
    dead: [3],
    current: [1, 2, 3, 4, 5],
    servers: [1, 2, 4],
  },
  {
    name: "a removed node is no longer a server",
    live: [1, 2, 4],
    current: [1, 2, 3],
    servers: [1, 2, 4],
  },
  {
    name: "two servers stay while the third node is dead",
    live: [1, 2],
    dead: [3],
    current: [1, 2],
    servers: [1, 2],
  },
];

describe("election", () => {
  it("targets 1, 3 or 5 servers by cluster size", () => {
    expect([0, 1, 2, 3, 4, 6, 7, 50].map((size) => voterCount(size))).to.deep.equal([1, 1, 1, 3, 3, 3, 5, 5]);
  });

  it("respects custom thresholds and the maximum", () => {
    const sizes = [1, 4, 5, 8, 9];
    expect(sizes.map((size) => voterCount(size, 5, { three: 5, five: 9 }))).to.deep.equal([1, 1, 3, 3, 5]);
    expect(sizes.map((size) => voterCount(size, 3, { three: 5, five: 9 }))).to.deep.equal([1, 1, 3, 3, 3]);
  });

  const zones: readonly { name: string; zones: readonly string[]; servers: readonly number[] }[] = [
    { name: "one of each", zones: ["a", "a", "a", "b", "c"], servers: [1, 4, 5] },
    { name: "as evenly as possible", zones: ["a", "a", "a", "b"], servers: [1, 2, 4] },
    { name: "the first three if all are in one zone", zones: ["a", "a", "a", "a"], servers: [1, 2, 3] },
    {
      name: "a node without a zone counts towards none",
      zones: ["a", "a", "", "", "b"],
      servers: [1, 3, 4],
    },
  ];
  for (const { name, zones: configured, servers } of zones)
    it(`initial members in several zones: ${name}`, () => {
      const numbers = configured.map((_, at) => at + 1);
      const members = numbers.map((number) => ({ nodeId: node(number), isAlive: true }));
      const zone = (nodeId: NodeId) => configured[numberOf(nodeId) - 1] || undefined;
      expect(electServers({ members, current: [], policy: { zone } }).servers.map(numberOf)).to.deep.equal(
        servers,
      );
    });

  for (const { name, live, dead = [], current, servers } of cases) {
    it(name, () => {
      const members: ElectionMember[] = [
        ...live.map((number) => ({ nodeId: node(number), isAlive: true })),
        ...dead.map((number) => ({ nodeId: node(number), isAlive: false })),
      ];
      const request = { members, current: current.map(node) };
      expect(electServers(request).servers.map(numberOf)).to.deep.equal(servers);
    });
  }

  const view = fc.uniqueArray(fc.integer({ min: 1, max: 40 }), { maxLength: 12 }).chain((numbers) =>
    fc.record({
      members: fc
        .constant(numbers)
        .chain((all) =>
          fc.tuple(
            ...all.map((number) => fc.boolean().map((isAlive) => ({ nodeId: node(number), isAlive }))),
          ),
        ),
      current: fc.subarray(numbers, { maxLength: Math.min(5, numbers.length) }).map((some) => some.map(node)),
    }),
  );

  it("does not depend on the order of members and servers", async () => {
    await fc.assert(
      fc.property(view, fc.nat(), ({ members, current }, offset) => {
        const rotate = <T>(list: readonly T[]): T[] =>
          list.map((_, at) => list[(at + offset) % list.length] as T).reverse();
        const straight = electServers({ members, current });
        expect(electServers({ members: rotate(members), current: rotate(current) })).to.deep.equal(straight);
      }),
    );
  });

  it("keeps live servers unless there are too many", async () => {
    await fc.assert(
      fc.property(view, ({ members, current }) => {
        const { servers, wanted } = electServers({ members, current });
        const live = current.filter((nodeId) =>
          members.some((member) => member.nodeId === nodeId && member.isAlive),
        );
        if (live.length <= wanted) expect(servers).to.include.members(live);
        expect(servers.length).to.be.at.most(Math.max(wanted, 0));
      }),
    );
  });

  it("is idempotent", async () => {
    await fc.assert(
      fc.property(view, ({ members, current }) => {
        const once = electServers({ members, current });
        expect(electServers({ members, current: once.servers }).changes).to.deep.equal([]);
      }),
    );
  });
});
