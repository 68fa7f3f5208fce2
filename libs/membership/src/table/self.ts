import type { Identity } from "@cluster-os/identity";
import type { NodeDescription } from "./member.ts";
import { signAlive, signLeft, type Statement } from "../wire/records.ts";
import { SOUND_RULES, type MembershipRules } from "../rules.ts";

/** The number of statements that a node can make per boot. */
const INCARNATIONS_PER_BOOT = 2 ** 20;

/**
 * Returns the first incarnation of a boot. It is above all earlier ones, and below 2^53 for any 32-bit boot
 * counter.
 */
export function firstIncarnation(bootCounter: number): number {
  return bootCounter * INCARNATIONS_PER_BOOT;
}

/** Returns the boot counter that an incarnation belongs to. */
export function bootCounterOf(incarnation: number): number {
  return Math.floor(incarnation / INCARNATIONS_PER_BOOT);
}

/** This node's own signed statement. */
export class Self {
  readonly identity: Identity;
  #description: NodeDescription;
  #statement: Statement;
  readonly #nextIncarnation: MembershipRules["nextIncarnation"];

  constructor(
    identity: Identity,
    bootCounter: number,
    description: NodeDescription,
    { nextIncarnation }: Pick<MembershipRules, "nextIncarnation"> = SOUND_RULES,
  ) {
    this.identity = identity;
    this.#nextIncarnation = nextIncarnation;
    this.#description = description;
    this.#statement = signAlive(identity, firstIncarnation(bootCounter), description);
  }

  get statement(): Statement {
    return this.#statement;
  }

  get description(): NodeDescription {
    return this.#description;
  }

  get hasLeft(): boolean {
    return this.#statement.kind === "left";
  }

  describe(description: NodeDescription): void {
    this.#description = description;
    this.overtake(this.#statement.incarnation);
  }

  /**
   * Signs the statement again with a higher incarnation than `incarnation`, which voids any accusation of
   * that one.
   */
  overtake(incarnation: number): void {
    const next = this.#nextIncarnation(incarnation);
    this.#statement = this.hasLeft
      ? signLeft(this.identity, next)
      : signAlive(this.identity, next, this.#description);
  }

  leave(): void {
    this.#statement = signLeft(this.identity, this.#statement.incarnation);
  }
}
