import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeName, type NodeId } from "@cluster-os/identity";
import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import type { ModuleContext } from "../src/module.ts";
import { NodeWatch } from "../src/monitoring/nodes/node-watch.ts";
import { encodeReport } from "../src/monitoring/peer-reports.ts";
import type { PeerCall } from "../src/peer-api/client.ts";
import { PeerApiError } from "../src/peer-api/protocol.ts";

const [OLD, STUCK] = ["1", "2"].map((digit) => `ed25519:${digit.repeat(64)}`) as [NodeId, NodeId];
const REPORT = { product: { serial: "4XK2" }, problems: [{ kind: "cannot-join", message: 'no "swap"\n' }] };

describe("a server's watch of the nodes", () => {
  let directory = "";
  before(async () => (directory = await mkdtemp(join(tmpdir(), "nodes-"))));
  after(() => rm(directory, { recursive: true }));

  async function watchAfterRound(alive: readonly NodeId[]): Promise<NodeWatch> {
    const description = { kubernetes: { state: "ready" } };
    const context = {
      self: OLD,
      timeouts: Timeouts.DEFAULT,
      settings: { protocolStatePath: join(directory, "protocol.cbor") },
      view: {
        isServer: () => true,
        roster: () => [{ nodeId: OLD }, { nodeId: STUCK }],
        members: () =>
          alive.map((nodeId) => ({
            member: { nodeId, name: nodeName(nodeId), status: "alive", description },
          })),
      },
      peers: {
        request: async ({ to }: PeerCall) =>
          to === OLD ? Promise.reject(new PeerApiError(404, "no topic")) : encodeReport(REPORT),
      },
    };
    const watch = new NodeWatch(context as unknown as ModuleContext, { kube: undefined });
    for (let count = 0; count < 2; count += 1) await watch.round(new AbortController().signal);
    return watch;
  }

  it("collects errors without the API, accepts an older node, and remembers a PC after a restart", async () => {
    const node = nodeName(STUCK);
    const watch = await watchAfterRound([OLD, STUCK]);
    expect(watch.problems(false)).to.deep.equal([{ kind: "cannot-join", node, message: 'no "swap"' }]);
    expect(watch.metrics()).to.include(
      `cluster_os_node_join_error{instance="${node}",error="no \\"swap\\""} 1`,
    );

    const restarted = await watchAfterRound([OLD]);
    expect([watch.failed(), restarted.failed()]).to.deep.equal([[], [node]]);
    expect(restarted.problems(false)).to.deep.equal([]);
    expect(restarted.metrics()).to.include(`cluster_os_node_info{instance="${node}",pc="serial 4XK2"} 1`);
  });
});
