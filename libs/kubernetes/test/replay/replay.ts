import type { Moment, RecordedChange, RecordedRun, RecordedNode } from "@cluster-os/simulator";
import { describeError } from "@cluster-os/std";
import { delay, waitFor } from "@cluster-os/std/drivers";
import { actionsBetween, lacksQuorum, isRunning, type Action } from "./actions.ts";
import { compareMembers, applyChange } from "./change.ts";
import { EtcdNodes } from "./etcd-nodes.ts";
import type { ReplayNetwork } from "./network.ts";

const CALL_MS = 5_000;
const WRITE_MS = 1_000;
/** How long writes are sent to a member without a quorum: several election timeouts. It may not respond at all. */
const NO_QUORUM_PROBE_MS = 2_500;

export interface ReplayOptions {
  readonly history: Pick<RecordedRun, "seed" | "moments">;
  readonly site: ReplayNetwork;
  readonly hyperkube: string;
  /** Each state that the model predicts must be reached within this many milliseconds. */
  readonly limitMs: number;
}

export interface Replayed {
  readonly moments: number;
  readonly acknowledged: number;
  /** How often a member without a quorum was tested and acknowledged no write. */
  readonly refused: number;
  /** The errors with which etcd rejected changes before it accepted them, and how many changes got each. */
  readonly delays: Readonly<Record<string, number>>;
}

/** Replays a simulation run against a real etcd. Throws with the seed and the moment if etcd differs from the model. */
export async function replay(options: ReplayOptions): Promise<Replayed> {
  await using nodes = new EtcdNodes(options.site, options.hyperkube);
  return await new Replay(options, nodes).run();
}

class Replay {
  readonly #options: ReplayOptions;
  readonly #nodes: EtcdNodes;
  readonly #acknowledged = new Map<string, string>();
  readonly #delays: Record<string, number> = {};
  #rejected = 0;

  constructor(options: ReplayOptions, nodes: EtcdNodes) {
    this.#options = options;
    this.#nodes = nodes;
  }

  async run(): Promise<Replayed> {
    const { moments, seed } = this.#options.history;
    for (const [at, moment] of moments.entries()) {
      try {
        const before = moments[at - 1];
        if (before) await this.#advance(before, moment);
        else await this.#bootstrap(moment);
        await this.#compare(moment, at);
        if (at === moments.length - 1) await this.#readBack(moment);
      } catch (cause) {
        throw new Error(`seed ${seed}, moment ${at} (at ${moment.atS} s)`, { cause });
      }
    }
    const acknowledged = this.#acknowledged.size;
    return { moments: moments.length, acknowledged, refused: this.#rejected, delays: this.#delays };
  }

  async #bootstrap({ machines, members }: Moment): Promise<void> {
    for (const [at, { group }] of machines.entries()) await this.#options.site.move(at + 1, group);
    const initialMembers = members.map(({ rank }) => rank);
    this.#nodes.bootstrap(initialMembers);
    for (const rank of initialMembers) this.#nodes.start(rank);
  }

  async #advance(before: Moment, after: Moment): Promise<void> {
    const leaving = after.changes.filter(({ kind }) => kind === "remove").map(({ rank }) => rank);
    const via = served(before).find((rank) => !leaving.includes(rank));
    for (const change of after.changes) await this.#change(change, via);
    for (const action of actionsBetween(before, after)) await this.#perform(action);
  }

  /** Sends a change to a member that has a quorum and is not being removed. A permanent rejection contradicts the model. */
  async #change(change: RecordedChange, via: number | undefined): Promise<void> {
    const what = `etcd to accept "${change.kind}" for node ${change.rank}`;
    if (via === undefined) throw new Error(`${what}: no member has a quorum`);
    const etcd = await this.#nodes.client(via).etcd();
    const reasons = new Set<string>();
    await this.#until(`${what}, sent to node ${via},`, async () => {
      try {
        await applyChange(change, etcd, this.#nodes, AbortSignal.timeout(this.#options.limitMs));
      } catch (error) {
        reasons.add(`${change.kind}: ${reasonOf(error)}`);
        throw error;
      }
      return true;
    });
    for (const reason of reasons) this.#delays[reason] = (this.#delays[reason] ?? 0) + 1;
  }

  async #perform(action: Action): Promise<void> {
    switch (action.kind) {
      case "kill":
      case "stop":
        return this.#nodes.kill(action.rank);
      case "start":
        return this.#nodes.start(action.rank);
      case "freeze":
        return this.#nodes.freeze(action.rank);
      case "thaw":
        return this.#nodes.thaw(action.rank);
      case "move":
        return this.#options.site.move(action.rank, action.group);
      default:
        return action satisfies never;
    }
  }

  /** Checks that each running member acknowledges writes only if the model predicts it, and lists the expected members. */
  async #compare(moment: Moment, at: number): Promise<void> {
    await Promise.all(
      moment.machines.map(async (node, index) => {
        if (node.isServed) await this.#expectQuorum(moment, index + 1, at);
        else if (lacksQuorum(node)) await this.#expectNoQuorum(moment, index + 1, at);
      }),
    );
    for (const { rank } of moment.members) {
      const shouldRun = isRunning(moment.machines[rank - 1] as RecordedNode);
      if (shouldRun && !this.#nodes.isRunning(rank))
        throw new Error(`node ${rank} is a member, and its etcd exited`);
    }
  }

  async #expectQuorum(moment: Moment, rank: number, at: number): Promise<void> {
    const client = this.#nodes.client(rank);
    const [key, value] = [`${at}/${rank}`, `moment ${at}`];
    await this.#until(`a majority for node ${rank}`, async () => {
      await client.write(key, value, WRITE_MS);
      this.#acknowledged.set(key, value);
      return true;
    });
    const etcd = await client.etcd();
    const listed = await this.#until(`the member list from node ${rank}`, () =>
      etcd.linearizableMembers(AbortSignal.timeout(CALL_MS), CALL_MS),
    );
    compareMembers(listed, moment);
  }

  /** Checks that a member acknowledges no write. It may return an error, time out, or exit because it was removed. */
  async #expectNoQuorum(moment: Moment, rank: number, at: number): Promise<void> {
    const client = this.#nodes.client(rank);
    const isListed = moment.members.some((member) => member.rank === rank);
    const until = performance.now() + NO_QUORUM_PROBE_MS;
    while (performance.now() < until && (isListed || this.#nodes.isRunning(rank))) {
      const isAcknowledged = await client.write(`${at}/${rank}`, "unacknowledged", WRITE_MS).then(
        () => true,
        () => false,
      );
      if (isAcknowledged) throw new Error(`node ${rank} acknowledged a write without a majority`);
      await delay(50);
    }
    this.#rejected += 1;
  }

  /** Checks at the end that every voter has all acknowledged writes. */
  async #readBack(moment: Moment): Promise<void> {
    for (const rank of served(moment)) {
      const client = this.#nodes.client(rank);
      const found = await this.#until(`all data from node ${rank}`, () => client.readAll(CALL_MS));
      const lost = [...this.#acknowledged].filter(([key, value]) => found.get(key) !== value);
      if (lost.length > 0) throw new Error(`node ${rank} lost ${lost.map(([key]) => key).join(", ")}`);
    }
  }

  #until<T>(what: string, check: () => Promise<T>): Promise<T> {
    return waitFor(check, { what, timeoutMs: this.#options.limitMs, everyMs: 100 });
  }
}

function served({ machines }: Moment): readonly number[] {
  return machines.flatMap(({ isServed }, at) => (isServed ? [at + 1] : []));
}

/** Returns etcd's own message if the error contains one. */
function reasonOf(error: unknown): string {
  const text = describeError(error);
  return /"message":\s*"([^"]+)"/.exec(text)?.[1] ?? text;
}
