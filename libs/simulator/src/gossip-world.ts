import type { NodeId } from "@cluster-os/identity";
import type { Member, MembershipConfig, MembershipEffect, MembershipInput } from "@cluster-os/membership";
import { seededRng, type Instant, type Rng } from "@cluster-os/std";
import { SimulatedNetwork, type Conditions } from "./network.ts";
import { installFastCrypto } from "./quick-crypto.ts";
import { Runner, type RunnerHost } from "./runner.ts";
import { addressOf, SimulatedMember } from "./simulated-member.ts";
import { Timeline } from "./timeline.ts";

export interface GossipOptions {
  readonly seed: number;
  readonly members: number;
  readonly conditions: Conditions;
  readonly config?: Partial<MembershipConfig>;
  /** All members start within this time. */
  readonly startWithinMs: number;
  /** Called when one member's view of another changes. */
  readonly onChange?: (observer: SimulatedMember, member: Member, now: Instant) => void;
}

/** The addresses that every member contacts first. */
const SEEDS = [addressOf(1), addressOf(2), addressOf(3)];

/**
 * Runs only the membership protocol in virtual time, to measure the speed and accuracy of failure detection.
 */
export class GossipWorld {
  readonly members: readonly SimulatedMember[];
  readonly timeline = new Timeline();
  readonly rng: Rng;
  readonly #options: GossipOptions;
  readonly #network: SimulatedNetwork;
  readonly #runner: Runner<SimulatedMember, MembershipInput, MembershipEffect>;
  readonly #byAddress: ReadonlyMap<string, SimulatedMember>;
  readonly #byNodeId: ReadonlyMap<NodeId, SimulatedMember>;

  constructor(options: GossipOptions) {
    installFastCrypto();
    this.#options = options;
    const { seed, conditions, config = {}, startWithinMs } = options;
    this.rng = seededRng(seed);
    this.#network = new SimulatedNetwork(this.rng, conditions);
    const host: RunnerHost<SimulatedMember, MembershipEffect> = {
      timeline: this.timeline,
      rng: this.rng,
      apply: (member, effect) => this.#apply(member, effect),
      started: () => undefined,
      crashed: () => undefined,
    };
    this.#runner = new Runner(host, { kind: "wake" });
    this.members = Array.from(
      { length: options.members },
      (_, at) => new SimulatedMember({ seed, number: at + 1, config }),
    );
    this.#byAddress = new Map(this.members.map((member) => [member.address, member]));
    this.#byNodeId = new Map(this.members.map((member) => [member.nodeId, member]));
    for (const member of this.members)
      this.timeline.at(startWithinMs * this.rng.fraction(), () => this.#start(member));
  }

  /** The total number of inputs that the members have processed. */
  get steps(): number {
    return this.#runner.steps;
  }

  find(nodeId: NodeId): SimulatedMember | undefined {
    return this.#byNodeId.get(nodeId);
  }

  /** Advances time until `end` or until `isDone` returns true, and returns the time reached. */
  run(end: Instant, isDone: () => boolean = () => false): Instant {
    while (!isDone() && this.timeline.nextAt <= end) this.timeline.advance();
    return this.timeline.now;
  }

  /** Stops a member permanently. */
  kill(member: SimulatedMember): void {
    member.isLost = true;
    this.#runner.crash(member, 0, false);
  }

  freeze(member: SimulatedMember, ms: number): void {
    this.#runner.freeze(member, ms);
  }

  #start(member: SimulatedMember): void {
    this.#runner.start(member);
    const seeds = SEEDS.filter((address) => address !== member.address);
    this.#runner.step(member, { kind: "join", seeds });
  }

  #apply(from: SimulatedMember, effect: MembershipEffect): void {
    if (effect.kind === "member-changed")
      return this.#options.onChange?.(from, effect.member, this.timeline.now);
    if (effect.kind !== "send") return;
    const to = this.#byAddress.get(effect.to);
    if (!to) return;
    const { bytes, byStream } = effect;
    this.#network.transmit(from.number, to.number, effect, (delayMs) =>
      this.timeline.after(delayMs, () =>
        this.#runner.step(to, { kind: "datagram", from: from.address, bytes, byStream }),
      ),
    );
  }
}
