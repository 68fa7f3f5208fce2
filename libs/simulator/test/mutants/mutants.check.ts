import { expect } from "chai";
import { simulate, SimulationError, type SimulationOptions } from "../../src/index.ts";
import { admissionMutants } from "./admission.ts";
import { formationMutants } from "./formation.ts";
import { membershipMutants } from "./membership.ts";
import type { Mutant } from "./mutant.ts";

const MAX_SEEDS = 200;
const MINUTES = 60_000;

const mutants = [...formationMutants, ...membershipMutants, ...admissionMutants];
/** Each detected mutant's name, seed and violation. */
const caught: [string, number, string][] = [];

describe("detects a broken core:", () => {
  for (const mutant of mutants) {
    it(mutant.name, () => {
      const found = findFailingSeed(mutant);
      if (!found) expect.fail(`none of ${MAX_SEEDS} runs detects it`);
      caught.push([mutant.name, found.seed, found.reason]);
    }).timeout(10 * MINUTES);
  }

  after(() => {
    const width = Math.max(...mutants.map(({ name }) => name.length));
    for (const [name, seed, reason] of caught)
      console.log(`    ${name.padEnd(width)}  seed ${String(seed).padStart(3)}  ${reason}`);
  });
});

/** Returns the first seed that detects the mutant. */
function findFailingSeed(mutant: Mutant): { readonly seed: number; readonly reason: string } | undefined {
  const { nodes, focus, variation, violation } = mutant;
  const restore = mutant.install?.();
  try {
    for (const seed of seedsFor(mutant)) {
      const reason = failureOf({ ...variation, seed, machines: nodes, focus });
      if (reason !== undefined && violation.test(reason)) return { seed, reason };
    }
    return undefined;
  } finally {
    restore?.();
  }
}

function seedsFor({ seed }: Mutant): readonly number[] {
  const all = Array.from({ length: MAX_SEEDS }, (_, at) => at + 1);
  return seed === undefined ? all : [seed, ...all.filter((other) => other !== seed)];
}

/** Returns a run's failure message without its seed, or undefined if the run passed. */
function failureOf(options: SimulationOptions): string | undefined {
  try {
    simulate(options);
    return undefined;
  } catch (error) {
    if (error instanceof SimulationError) return shortened(error.message.split("\n")[0] ?? "");
    throw error;
  }
}

/** Abbreviates node and cluster IDs. */
function shortened(message: string): string {
  return message.replace(/^.*? ms: /, "").replace(/(ed25519:)?([0-9a-f]{6})[0-9a-f]{20,}/g, "$2");
}
