import { decodeNodeState, encodeNodeState } from "@cluster-os/formation";
import type { Mutant } from "./mutant.ts";

/** Mutants of genesis and bootstrap epochs, each of which omits one rule of Paxos. */
export const formationMutants: readonly Mutant[] = [
  {
    name: "a quorum that is not a majority",
    nodes: 3,
    focus: "genesis",
    variation: { rules: { quorum: (electorate) => Math.floor(electorate / 2) } },
    violation: /two clusters/,
    seed: 2,
  },
  {
    name: "a promise that is persisted after the response is sent",
    nodes: 3,
    focus: "genesis",
    variation: { persistLateMs: 200 },
    violation: /two clusters|is a member of .* and of/,
    seed: 30,
  },
  {
    name: "an acceptor that forgets at a restart what it promised and accepted",
    nodes: 3,
    focus: "genesis",
    variation: {
      readDisk: (disk) => disk && encodeNodeState({ ...decodeNodeState(disk), genesisBallot: {} }),
    },
    violation: /two clusters/,
    seed: 30,
  },
  {
    name: "an acceptor that ignores its promise",
    nodes: 3,
    focus: "genesis",
    variation: { rules: { mayAccept: () => true } },
    violation: /two clusters/,
    seed: 48,
  },
  {
    name: "a proposer that ignores the accepted value",
    nodes: 3,
    focus: "genesis",
    variation: { rules: { valueToKeep: () => undefined } },
    violation: /two clusters/,
    seed: 2,
  },
  {
    name: "a server that votes for a later epoch though it joined",
    nodes: 3,
    focus: "epochs",
    variation: { rules: { mayVote: () => true } },
    violation: /established/,
    seed: 1,
  },
  {
    name: "a server that counts as joined though it voted for a later epoch",
    nodes: 3,
    focus: "epochs",
    variation: { rules: { mayJoin: () => true } },
    violation: /established/,
    seed: 25,
  },
  {
    name: "a superseded initializer that does not wipe its state",
    nodes: 3,
    focus: "epochs",
    variation: { wipesStale: false },
    violation: /former epoch|servers are voters|does not see|established/,
    seed: 25,
  },
  {
    name: "a boot counter that is not persisted",
    nodes: 3,
    focus: "all",
    variation: { readDisk: (disk) => disk && encodeNodeState({ ...decodeNodeState(disk), bootCounter: 0 }) },
    violation: /boot counter/,
    seed: 1,
  },
];
