import type { World } from "./world.ts";

/** Records etcd membership changes and the invariants that they violate. */
export class Journal {
  readonly #world: World;
  readonly actions: Record<string, number> = {};
  readonly trace: string[] = [];
  readonly violations: string[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  /** Records a decision, and checks that at most one node is being promoted. */
  decided(kind: string, reason: string): void {
    const { etcd } = this.#world;
    this.actions[kind] = (this.actions[kind] ?? 0) + 1;
    this.note(`${kind} (${reason})`);
    const joining = etcd.servers.filter((nodeId) => !etcd.voters.includes(nodeId));
    if (joining.length > 1) this.violations.push(`${kind} while another change is under way: ${this.show()}`);
  }

  /** Applies an etcd membership change, and checks that it does not cost the quorum. */
  change(what: string, action: () => void): void {
    const had = this.#world.hasQuorum;
    action();
    this.note(what);
    if (had && !this.#world.hasQuorum) this.violations.push(`${what} cost the majority: ${this.show()}`);
    if (this.#world.etcd.voters.length === 0) this.violations.push(`${what} left no voter`);
  }

  note(what: string): void {
    this.trace.push(`${this.#world.now / 1_000} s ${what}: ${this.show()}`);
  }

  /** Lists the nodes by rank. `?` marks a learner, and `!` a node that is down. */
  show(): string {
    const { etcd } = this.#world;
    const members = etcd.members.map(({ nodeId, isLearner }) => {
      const one = this.#world.find(nodeId);
      return `${one.rank}${isLearner ? "?" : ""}${this.#world.isUp(one) ? "" : "!"}`;
    });
    const servers = etcd.servers.map((nodeId) => this.#world.find(nodeId).rank);
    return `members ${members.join(" ")}, roles ${etcd.epoch}: ${servers.join(" ")}`;
  }
}
