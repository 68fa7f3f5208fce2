/** Runs one replica until its parent kills it. It starts as a follower, and leads when it receives a nomination. */
import type { Nomination } from "@cluster-os/replication";
import { openNode, type NodeOptions } from "./node.ts";

const replica = await openNode(JSON.parse(process.argv[2] ?? "") as NodeOptions);
process.on("disconnect", () => process.exit(0));
process.on("message", (nomination: Nomination) => {
  void replica.lead(nomination, new AbortController().signal).then(() => process.send?.("leading"));
});
process.send?.("listening");
