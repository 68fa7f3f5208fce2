import type { RevokeResponse } from "@cluster-os/api";
import { findNode, waitForServer } from "../cluster/site.ts";
import { command, OUTPUT, type Command } from "../command-line/command.ts";

export const revoke: Command = command({
  summary: "permanently ban a lost or compromised node",
  details: [
    "Run it on a server. NODE is a node name or public key, or in a lab a machine such as m3. The node loses access to the mesh",
    "and to Kubernetes within seconds, and its key is never admitted again. The join key that it knew is retired. Its disk is",
    "not erased. Revoking a server needs further steps: see docs/guides/revoking-nodes.md.",
    "To remove a node temporarily, use `leave`.",
  ],
  args: "NODE",
  flags: OUTPUT,
  example: "n-k3vq7xw2ma",
  async run({ args: [word], print }, context) {
    const node = await findNode(word, context);
    const response = await (await waitForServer(context, node)).revoke(node);
    print(response, describe(response));
  },
});

function describe({ name, wasServer, retiredJoinKeys }: RevokeResponse): string {
  const lines = [`${name} is revoked: it is out of the mesh, and its key is never admitted again`];
  if (retiredJoinKeys.length > 0) {
    lines.push("its join key is retired: new nodes with that key must wait for approval");
  }
  if (wasServer) {
    lines.push(
      "it was a server and had the cluster's root keys; to replace them, see docs/guides/revoking-nodes.md",
      "if you have issued kubeconfigs, those keys work from the LAN until you run `cluster-os kubeconfig --close`",
    );
  }
  return lines.join("\n");
}
