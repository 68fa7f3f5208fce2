/** What a node tells the servers about itself. It needs only the mesh, so it works for a node that cannot join Kubernetes. */
import { NodeProduct, Problem, type NodeStatus } from "@cluster-os/api";
import { readProduct } from "@cluster-os/hardware";
import { z } from "zod";
import { PeerApiError, type PeerHandler } from "../../peer-api/protocol.ts";
import type { View } from "../../view.ts";
import { encodeReport } from "../peer-reports.ts";

export const NODE_REPORT_TOPIC = "node-report";
const MAX_PROBLEMS = 20;

export const NodeReport = z.object({ product: NodeProduct, problems: z.array(Problem).max(MAX_PROBLEMS) });
export type NodeReport = z.infer<typeof NodeReport>;

export function nodeReportHandler(
  view: Pick<View, "isServer">,
  status: () => Promise<NodeStatus>,
): PeerHandler {
  let product: Promise<NodeProduct> | undefined;
  return async (from) => {
    if (!view.isServer(from)) throw new PeerApiError(403, "only a server can collect nodes' reports");
    product ??= readProduct("/");
    // The network may have any number of strangers, which must not displace the node's own problems.
    const problems = (await status()).problems.toSorted(
      (left, right) => Number(left.kind === "foreign-tag") - Number(right.kind === "foreign-tag"),
    );
    return encodeReport({ product: await product, problems: problems.slice(0, MAX_PROBLEMS) });
  };
}
