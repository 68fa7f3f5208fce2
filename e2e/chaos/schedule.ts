import { randomInteger, seededRng, shuffled, type Rng } from "@cluster-os/std";
import type { Program } from "../support/programs.ts";

/** Machines are identified by number. */
export type Fault =
  /** The machines are off until the end of the round. */
  | { readonly kind: "power-cut"; readonly machines: readonly number[] }
  /** No traffic passes between the two sides until the end of the round. */
  | { readonly kind: "partition"; readonly sides: readonly [readonly number[], readonly number[]] }
  /** SIGKILL. The daemon's supervisor must restart it. */
  | { readonly kind: "kill"; readonly machine: number; readonly daemon: Program }
  /** SIGSTOP, and SIGCONT at the end of the round. */
  | { readonly kind: "freeze"; readonly machine: number; readonly daemon: Program }
  /** The disk with etcd's data and bootstrap's state is full until the end of the round. */
  | { readonly kind: "full-disk"; readonly machine: number }
  /** The clock of bootstrap and node-agent is off by an hour until the end of the round. */
  | { readonly kind: "clock"; readonly machine: number; readonly offset: "+1h" | "-1h" };

export interface Round {
  readonly number: number;
  /** Injected in order, without waiting for their effects. */
  readonly faults: readonly Fault[];
  /** Seconds from the last injection until the faults are reverted. */
  readonly durationS: number;
}

const KILLED: readonly Program[] = [
  ...(["cluster-os-bootstrap", "cluster-os-node-agent", "cluster-os-balancer", "containerd"] as const),
  ...(["kubelet", "slurmd", "etcd", "kube-apiserver", "cluster-os-slurmctld", "wireguard-go"] as const),
];
/** Daemons for which a hang is worse than a crash. */
const FROZEN: readonly Program[] = [
  ...(["cluster-os-bootstrap", "cluster-os-node-agent", "etcd", "kube-apiserver"] as const),
];
const SHORTEST_S = 5;
const LONGEST_S = 75;

/**
 * An endless sequence of rounds, determined by the seed and the number of machines. A slow lab has time for few rounds, so
 * `startsWithPowerCuts` makes the first cut the power of one machine, and the second of all.
 */
export function* drawRounds(
  seed: number,
  machines: number,
  { startsWithPowerCuts = false }: { readonly startsWithPowerCuts?: boolean } = {},
): Generator<Round, never> {
  const rng = seededRng(seed);
  const all = Array.from({ length: machines }, (_, at) => at + 1);
  const cuts = startsWithPowerCuts ? [[pick(rng, all)], all] : [];
  for (let number = 1; ; number += 1) {
    const cut = cuts[number - 1];
    const first: Fault = cut ? { kind: "power-cut", machines: cut } : drawFault(rng, machines);
    const second = rng.fraction() < 0.4 ? drawFault(rng, machines) : undefined;
    // Reverting one fault must not revert another, so a round has at most one partition, and one other fault per machine.
    const faults = second && !interfere(first, second) ? [first, second] : [first];
    yield { number, faults, durationS: SHORTEST_S + randomInteger(rng, LONGEST_S - SHORTEST_S + 1) };
  }
}

function drawFault(rng: Rng, machines: number): Fault {
  const all = Array.from({ length: machines }, (_, at) => at + 1);
  const [machine = 1, ...others] = shuffled(rng, all);
  const chance = rng.fraction();
  if (chance < 0.25) return { kind: "power-cut", machines: [machine] };
  if (chance < 0.35) return { kind: "power-cut", machines: sorted([machine, ...others.slice(0, 1)]) };
  if (chance < 0.4) return { kind: "power-cut", machines: all };
  if (chance < 0.6) {
    const count = 1 + randomInteger(rng, Math.floor(machines / 2));
    const side = [machine, ...others].slice(0, count);
    return { kind: "partition", sides: [sorted(side), sorted([machine, ...others].slice(count))] };
  }
  if (chance < 0.78) return { kind: "kill", machine, daemon: pick(rng, KILLED) };
  if (chance < 0.9) return { kind: "freeze", machine, daemon: pick(rng, FROZEN) };
  if (chance < 0.95) return { kind: "full-disk", machine };
  return { kind: "clock", machine, offset: pick(rng, ["+1h", "-1h"]) };
}

function interfere(one: Fault, other: Fault): boolean {
  if (one.kind === "partition" && other.kind === "partition") return true;
  const machines = (fault: Fault): readonly number[] => {
    if (fault.kind === "partition") return [];
    return fault.kind === "power-cut" ? fault.machines : [fault.machine];
  };
  return machines(one).some((machine) => machines(other).includes(machine));
}

/** Whether a fault targets the machine. A partition targets its smaller side, which is the first. */
export function isTargeted(machine: number, faults: readonly Fault[]): boolean {
  return faults.some((fault) => {
    if (fault.kind === "partition") return fault.sides[0].includes(machine);
    return fault.kind === "power-cut" ? fault.machines.includes(machine) : fault.machine === machine;
  });
}

/** Describes a fault for the log and the report. */
export function describeFault(fault: Fault): string {
  const names = (machines: readonly number[]): string => machines.map((one) => `m${one}`).join(", ");
  switch (fault.kind) {
    case "power-cut":
      return `power cut: ${names(fault.machines)}`;
    case "partition":
      return `partition: ${names(fault.sides[0])} from ${names(fault.sides[1])}`;
    case "kill":
      return `${fault.daemon} killed on m${fault.machine}`;
    case "freeze":
      return `${fault.daemon} frozen on m${fault.machine}`;
    case "full-disk":
      return `full disk: m${fault.machine}`;
    case "clock":
      return `clock ${fault.offset}: m${fault.machine}`;
  }
}

function pick<T>(rng: Rng, items: readonly T[]): T {
  return items[randomInteger(rng, items.length)] as T;
}

function sorted(machines: readonly number[]): readonly number[] {
  return machines.toSorted((left, right) => left - right);
}
