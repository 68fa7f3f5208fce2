import { FRONT_DOOR_HOST, MDNS_UNIT, type FrontDoorSpec, type JupyterNodeStatus } from "@cluster-os/api";
import { describeError, type Instant } from "@cluster-os/std";
import type { RoleContext } from "../role.ts";
import { AVAHI_CONFIG, AVAHI_CONFIG_FILE, avahiState } from "./avahi.ts";
import { isElected, nextOutcome, shouldAnnounce, type ElectionInput, type Outcome } from "./election.ts";
import type { JupyterHost } from "./host.ts";

/** The election detects failures itself: gossip is too slow, and does not know whether a front door works. */
const PROBE_MS = 2000;
const PROBE_TIMEOUT_MS = 2000;
const QUICK_PROBE_TIMEOUT_MS = 200;
const RETRY_MS = 15_000;
/** How often the name of a running Avahi is checked. */
const CHECK_MS = 15_000;

type AnnouncerContext = Pick<RoleContext, "self" | "clock" | "logger" | "timeouts">;
export type AnnouncerStatus = Pick<JupyterNodeStatus, "mdns" | "message">;

const FAILED: AnnouncerStatus = {
  mdns: "Failed",
  message: `Avahi is not running, so ${FRONT_DOOR_HOST} is not announced; see \`journalctl -u ${MDNS_UNIT}\``,
};
const NAME_IN_USE: AnnouncerStatus = {
  mdns: "NameInUse",
  message: `another host on the network, possibly in another cluster, announces ${FRONT_DOOR_HOST}; open a node's address instead`,
};

/** Runs Avahi while this node is elected to announce cluster-os.local. */
export class Announcer {
  readonly #context: AnnouncerContext;
  readonly #host: JupyterHost;
  #name: string | undefined;
  #outcome: Outcome | undefined;
  #startedAt: Instant = -Infinity;
  #checkedAt: Instant = -Infinity;
  #status: AnnouncerStatus = {};
  /** Avahi keeps running for a few seconds after this node has lost the election. */
  #isYielding = false;

  constructor(context: AnnouncerContext, host: JupyterHost) {
    this.#context = context;
    this.#host = host;
  }

  get status(): AnnouncerStatus {
    return this.#status;
  }

  /** `spec` is undefined while this node's front door is closed. Returns the pause before the next pass, if one is needed. */
  async reconcile(spec: FrontDoorSpec | undefined, signal: AbortSignal): Promise<number | undefined> {
    await this.#sync(spec, signal);
    const candidates = spec?.announcers.map(({ name }) => name) ?? [];
    const { mdns } = this.#status;
    if (this.#name === undefined || !candidates.includes(this.#name))
      return this.#isYielding ? PROBE_MS : undefined;
    return candidates.length === 1 && mdns === "Announcing" ? CHECK_MS : PROBE_MS;
  }

  async #sync(spec: FrontDoorSpec | undefined, signal: AbortSignal): Promise<void> {
    const { clock, logger, timeouts } = this.#context;
    const elected = spec !== undefined && isElected(await this.#probeCandidates(spec, signal));
    const unit = await this.#host.unitState(MDNS_UNIT, signal);
    const isRunning = unit === "active" || unit === "activating";
    this.#outcome = nextOutcome(this.#outcome, elected, clock.now());
    this.#isYielding = isRunning && !elected;
    if (spec && shouldAnnounce(this.#outcome, isRunning, clock.now(), timeouts))
      return isRunning ? this.#check(signal) : this.#start(FAILED, signal);
    if (isRunning) {
      await this.#host.controlUnit("stop", MDNS_UNIT, signal);
      logger.info("stopped announcing the name", { name: FRONT_DOOR_HOST });
    }
    this.#status = {};
    this.#startedAt = -Infinity;
  }

  async #probeCandidates(
    { announcers, backend }: FrontDoorSpec,
    signal: AbortSignal,
  ): Promise<ElectionInput> {
    const self = (this.#name ??= (await this.#context.self(signal)).name);
    const candidates = announcers.map(({ name }) => name);
    if (!candidates.includes(self)) return { self, candidates, reachable: [], reachesProxy: false };
    const timeoutMs = this.#context.timeouts.ms(PROBE_TIMEOUT_MS);
    const others = announcers.filter(({ name }) => name !== self);
    // If the first of the others responds, the rest cannot change the outcome.
    const [first] = others;
    if (first && (await this.#host.canConnect(first.address, 443, QUICK_PROBE_TIMEOUT_MS)))
      return { self, candidates, reachable: [first.name], reachesProxy: false };
    const results = await Promise.all(
      others.map(({ address }) => this.#host.canConnect(address, 443, timeoutMs)),
    );
    const reachable = others.filter((_, index) => results[index]).map(({ name }) => name);
    const isAlone = others.length > 0 && reachable.length === 0;
    const reachesProxy =
      isAlone &&
      backend !== undefined &&
      (await this.#host.canConnect(backend.address, backend.port, timeoutMs));
    return { self, candidates, reachable, reachesProxy };
  }

  async #check(signal: AbortSignal): Promise<void> {
    const now = this.#context.clock.now();
    if (this.#status.mdns === "Announcing" && now - this.#checkedAt < CHECK_MS) return;
    this.#checkedAt = now;
    const state = avahiState(await this.#host.processTitle(MDNS_UNIT, signal));
    if (state === "announcing") this.#status = { mdns: "Announcing" };
    if (state === "renamed") await this.#start(NAME_IN_USE, signal);
  }

  /** Avahi probes for the name at each start, and never takes it from a host that has it. */
  async #start(problem: AnnouncerStatus, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#context;
    if (this.#startedAt > -Infinity) this.#status = problem;
    if (clock.now() - this.#startedAt < RETRY_MS) return;
    this.#startedAt = clock.now();
    this.#checkedAt = -Infinity;
    await this.#host.write(AVAHI_CONFIG_FILE, AVAHI_CONFIG);
    try {
      await this.#host.controlUnit("restart", MDNS_UNIT, signal);
      logger.info("probing for the name", { name: FRONT_DOOR_HOST });
    } catch (error) {
      signal.throwIfAborted();
      logger.error("cannot start Avahi", { error: describeError(error) });
      this.#status = FAILED;
    }
  }
}
