import { ClusterNode, NODE_DESCRIPTION_MAX, plainLine, type ClusterNodeObject } from "@cluster-os/api";
import { when } from "@cluster-os/kube/error";
import { resourceOfDefinition } from "@cluster-os/kube/resource";
import { CommandError, UsageError } from "@cluster-os/std";
import { Server } from "../cluster/server.ts";
import { findNode } from "../cluster/site.ts";
import { command, type Command } from "../command-line/command.ts";

const CLUSTER_NODES = resourceOfDefinition<ClusterNodeObject>(ClusterNode);

export const describe: Command = command({
  summary: "record where a node's PC stands",
  details: [
    "Run it on a server. `status` and alerts show TEXT with the PC's make, model and serial number, also while it is off.",
    'TEXT is one line of up to 100 characters, such as "room 2, left". "" removes it.',
  ],
  args: "NODE TEXT",
  example: "n-k3vq7xw2ma reception",
  async run({ args: [word, given] }, context) {
    const text = given.trim();
    if (plainLine(text, NODE_DESCRIPTION_MAX) !== text)
      throw new UsageError(
        `the description must be one line of at most ${NODE_DESCRIPTION_MAX} characters, without control characters`,
      );
    const name = await findNode(word, context);
    const server = await Server.find(context);
    const node = await server.call(`describe ${name}`, (client) =>
      client
        .patch(CLUSTER_NODES, { name }, { spec: { description: text || null } })
        .catch(when(({ isNotFound }) => isNotFound, undefined)),
    );
    if (!node)
      throw new CommandError(`there is no node named ${name}`, { hint: `${context.program} members` });
    // An older CRD drops the field.
    if ((node.spec?.description ?? "") !== text)
      throw new CommandError("the cluster cannot store a description until its upgrade has finished", {
        hint: `${context.program} upgrade status`,
      });
    context.stdout.write(text === "" ? `${name} has no description\n` : `${name}: ${text}\n`);
  },
});
