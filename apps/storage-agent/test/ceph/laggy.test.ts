import { readFileSync } from "node:fs";
import type { OsdDump } from "@cluster-os/storage";
import { expect } from "chai";
import { Leader } from "../../src/ceph/leader.ts";
import { TestNode } from "./node.ts";

const RECORDED = new URL("../../../../libs/storage/test/ceph/golden/three-nodes.json", import.meta.url);
const LAGGY = "active+clean+laggy";

/** The OSDs that the leader stops in two passes, 20 seconds apart. `change` runs before each. */
async function stopped(
  state: string,
  acting: number[],
  change?: (map: OsdDump) => unknown,
): Promise<unknown[]> {
  using test = new TestNode();
  const recorded = JSON.parse(readFileSync(RECORDED, "utf8")) as { "osd dump": OsdDump };
  test.responses = { ...recorded, "pg dump": { pg_stats: [{ state, acting }] } };
  const ids: unknown[] = [];
  test.onSend = (command) => {
    if (command["prefix"] === "osd stop") ids.push(command["ids"]);
  };
  const leader = new Leader(test.node, () => true);
  for (let pass = 0; pass < 2; pass++) {
    change?.(recorded["osd dump"]);
    await test.runPasses(leader, 1);
  }
  return ids;
}

describe("a laggy placement group", () => {
  it("gets its only OSD restarted, once the state has lasted", async () => {
    expect(await stopped(LAGGY, [1])).to.deep.equal([["1"]]);
  });

  it("is left to Ceph if it has a replica", async () => {
    expect(await stopped(LAGGY, [1, 2])).to.deep.equal([]);
  });

  it("causes no restart while its report may be outdated", async () => {
    expect(await stopped(`stale+${LAGGY}`, [1])).to.deep.equal([]);
    expect(await stopped(LAGGY, [1], (map) => map.epoch++)).to.deep.equal([]);
    expect(await stopped(LAGGY, [1], (map) => (map.osds[1]!.up = 0))).to.deep.equal([]);
  });
});
