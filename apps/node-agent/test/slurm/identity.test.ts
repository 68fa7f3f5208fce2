import { AGENTS_GROUP, agentUser } from "@cluster-os/api";
import { expect } from "chai";
import { replicaOf } from "../../src/roles/slurm/drivers/state.ts";

describe("slurm: the identity of a replica", () => {
  const NODE = "n-aaaaaaaaaa";
  const cases: readonly (readonly [string, string, readonly string[], string | undefined])[] = [
    ["a node's agent", agentUser(NODE), [AGENTS_GROUP], NODE],
    [
      "not its kubelet, whose certificate has the same CA",
      `system:node:${NODE}`,
      ["system:nodes"],
      undefined,
    ],
    ["not a kubelet's name in the agents' group", `system:node:${NODE}`, [AGENTS_GROUP], undefined],
    ["not a user of that name", agentUser(NODE), ["people"], undefined],
    ["not the administrator", "kubernetes-admin", ["system:masters"], undefined],
  ];
  for (const [name, commonName, organizations, expected] of cases)
    it(name, () => expect(replicaOf({ commonName, organizations })).to.equal(expected));
});
