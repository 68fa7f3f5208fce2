import {
  SHUTDOWN_DEADLINE_S,
  ShutdownState,
  type ShutdownOrder,
  type ShutdownPlan,
  type ShutdownReport,
  type ShutdownRequest,
} from "@cluster-os/api";
import { describeError, type Clock, type Logger, type Rng, type Timeouts } from "@cluster-os/std";
import { PeerApiError } from "../peer-api/protocol.ts";
import type { PowerHost } from "./host.ts";
import { isTooOld, type Peer } from "./peers.ts";
import { nextStep, warningOf } from "./plan.ts";

export const STATE_TOPIC = "shutdown-state";
export const ORDER_TOPIC = "shutdown-order";

const DEFAULT_DEADLINE_S = 300;
const REQUEST_MS = 10_000;
/** Lets the other nodes get the order, and the administrator see the response. */
const START_DELAY_MS = 1_000;

type Order = ShutdownOrder["order"];

export interface OrdersOptions {
  readonly host: Pick<PowerHost, "readPlan" | "writePlan" | "warn" | "powerOff">;
  readonly isServer: () => boolean;
  readonly nodes: () => readonly Peer[];
  /** Requests a call of {@link ShutdownOrders.round}. */
  readonly changed: () => void;
  readonly timeouts: Timeouts;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

/** Sends, receives and executes shutdown orders. It needs no Kubernetes API. */
export class ShutdownOrders {
  readonly #options: OrdersOptions;
  #challenge: string;
  #lastStepMs: number;
  #start: { readonly deadlineS: number; readonly at: number; isDone: boolean } | undefined;
  /** This node must not power off while it is sending an order. */
  #sending = 0;

  constructor(options: OrdersOptions) {
    this.#options = options;
    this.#challenge = this.#newChallenge();
    this.#lastStepMs = options.clock.wallTime();
  }

  /** Handles an administrator's request. */
  async request({ action, atMs, deadlineS: given }: ShutdownRequest): Promise<ShutdownReport> {
    const { isServer, nodes, timeouts, clock } = this.#options;
    if (!isServer()) {
      const servers = nodes().flatMap((node) => (node.isServer ? [node.name] : []));
      const advice =
        servers.length > 0 ? `run this on ${servers.join(" or ")}` : "this node is in no cluster";
      throw new PeerApiError(409, `only a server can shut the cluster down; ${advice}`);
    }
    if (atMs !== undefined && atMs <= clock.wallTime())
      throw new PeerApiError(
        400,
        "that time has passed on this node's clock; choose a later one, or omit it",
      );
    const deadlineS = given ?? Math.min(timeouts.seconds(DEFAULT_DEADLINE_S), SHUTDOWN_DEADLINE_S.most);
    const order: Order =
      atMs === undefined ? { kind: "start", deadlineS } : { kind: "plan", atMs, deadlineS };
    const orders = { check: undefined, order, cancel: { kind: "cancel" } } as const;
    return { deadlineS, ...(await this.#send(orders[action])) };
  }

  async state(): Promise<ShutdownState> {
    const planned = await this.#options.host.readPlan();
    return { challenge: this.#challenge, ...(planned && { planned }) };
  }

  /** Accepts an order from a server. */
  async accept({ challenge, order }: ShutdownOrder, from: string): Promise<void> {
    const { host, isServer, changed, timeouts, clock, logger } = this.#options;
    if (this.#start && order.kind === "start") return;
    if (this.#start) throw new PeerApiError(409, "it is already shutting down");
    if (challenge !== this.#challenge)
      throw new PeerApiError(409, "another order arrived first, or this one is a repetition; try again");
    this.#challenge = this.#newChallenge();
    logger.warn("received a shutdown order", { from, order: JSON.stringify(order) });
    if (order.kind === "start") {
      this.#start = {
        deadlineS: order.deadlineS,
        at: clock.now() + timeouts.ms(START_DELAY_MS),
        isDone: false,
      };
      void host.warn(warningOf());
    } else if (order.kind === "plan") {
      const plan = { atMs: order.atMs, deadlineS: order.deadlineS, isWarningOnly: !isServer() };
      await host.writePlan({ plan, notice: warningOf(plan) });
      this.#lastStepMs = clock.wallTime();
      void host.warn(warningOf(plan));
    } else if (await host.readPlan()) {
      await host.writePlan();
      void host.warn("The shutdown of the cluster is cancelled.");
    }
    changed();
  }

  /** Takes the next step, and returns the time until the one after it. */
  async round(): Promise<number> {
    const { host, isServer, clock, logger } = this.#options;
    const start = this.#start;
    if (start) {
      if (start.isDone || this.#sending > 0) return Infinity;
      if (clock.now() < start.at) return start.at - clock.now();
      await host.powerOff(start.deadlineS);
      start.isDone = true;
      return Infinity;
    }
    const plan = await host.readPlan();
    if (!plan) return Infinity;
    const nowMs = clock.wallTime();
    const step = nextStep(plan, isServer(), this.#lastStepMs, nowMs);
    this.#lastStepMs = nowMs;
    if (step.kind === "wait") {
      if (step.isWarningDue) await host.warn(warningOf(plan));
      return step.forMs;
    }
    if (step.kind === "start") await this.#send({ kind: "start", deadlineS: plan.deadlineS });
    else logger.warn("dropped a planned shutdown whose time is long past", { atMs: plan.atMs });
    await host.writePlan();
    return Infinity;
  }

  /** All nodes are queried before any gets the order, so that they start together. */
  async #send(order: Order | undefined): Promise<Omit<ShutdownReport, "deadlineS">> {
    const { nodes, changed, timeouts } = this.#options;
    const query = async (node: Peer): Promise<Reply> => {
      if (!node.mayBeUp()) return { node, problem: "it is off or unreachable" };
      const state = await node.request(STATE_TOPIC, {}, timeouts.signal(REQUEST_MS));
      return { node, state: ShutdownState.parse(state) };
    };
    const deliver = async (reply: Reply): Promise<Reply> => {
      const { node, state } = reply;
      if (order && state)
        await node.request(ORDER_TOPIC, { challenge: state.challenge, order }, timeouts.signal(REQUEST_MS));
      return reply;
    };
    this.#sending += 1;
    try {
      const states = await Promise.all(nodes().map((node) => query(node).catch(failureOf(node))));
      const replies = await Promise.all(states.map((reply) => deliver(reply).catch(failureOf(reply.node))));
      const planned: ShutdownPlan | undefined = states.find(({ state }) => state?.planned)?.state?.planned;
      return {
        ...(planned && { planned }),
        nodes: replies.map(({ node: { name, isServer }, problem }) => ({
          name,
          isServer,
          ...(problem !== undefined && { problem }),
        })),
      };
    } finally {
      this.#sending -= 1;
      changed();
    }
  }

  #newChallenge(): string {
    return Buffer.from(this.#options.rng.bytes(16)).toString("hex");
  }
}

interface Reply {
  readonly node: Peer;
  readonly state?: ShutdownState;
  readonly problem?: string;
}

function failureOf(node: Peer): (error: unknown) => Reply {
  return (error) => ({
    node,
    problem: isTooOld(error) ? "it runs an older release" : describeError(error),
  });
}
