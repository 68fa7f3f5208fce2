import type { NodeStatus } from "@cluster-os/api";
import { Timeouts } from "@cluster-os/std";
import type { Nic, Facts } from "../src/console/facts.ts";

export const CABLE: Nic = {
  name: "enp1s0",
  mac: "52:54:00:12:34:56",
  isWifi: false,
  hasLink: true,
  addresses: ["fe80::1", "2001:db8::7", "192.168.1.23"],
};

export const SERVING: NodeStatus = {
  name: "n-k3v7q2m9xa",
  nodeId: `ed25519:${"1".repeat(64)}`,
  version: "0.1.0",
  lifecycle: "serve",
  clusterId: "00112233445566778899aabbccddeeff",
  index: 1,
  role: "server",
  roles: ["server"],
  address: "10.86.0.1",
  underlayAddresses: ["192.168.1.23"],
  discovery: { interfaces: ["enp1s0"], candidates: 1, beaconsSent: 9, beaconsHeard: 7, unheardBy: 0 },
  epoch: 0,
  kubernetes: { state: "ready", epoch: 0 },
  members: { alive: 3, suspect: 0, failed: 0, left: 0 },
  controlPlane: { voters: [{ index: 1, name: "n-k3v7q2m9xa", healthy: true }], learners: [] },
  clockOffsets: [],
  problems: [],
  steps: [],
  counters: {},
};

export const SEARCHING: NodeStatus = {
  ...SERVING,
  lifecycle: "join",
  clusterId: undefined,
  role: undefined,
  address: undefined,
  kubernetes: { state: "waiting", epoch: 0 },
  discovery: { ...SERVING.discovery, stage: "searching", candidates: 2, expect: 3 },
};

export function factsOf(status: NodeStatus, change: Partial<Facts> = {}): Facts {
  return {
    hostName: "cluster-os",
    bootstrap: { state: "running", status },
    nics: [CABLE],
    isNetworkStarting: false,
    isJoinOnly: false,
    configProblems: [],
    isRescueShellOpen: false,
    timeouts: Timeouts.DEFAULT,
    ...change,
  };
}
