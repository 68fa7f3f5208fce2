import type { LinkAction, LinkState } from "@cluster-os/mesh";
import type { LinkDriver } from "@cluster-os/mesh/drivers";
import type { Clock, Instant } from "@cluster-os/std";

/** Limits the effect of a lost link event. */
const CACHE_MS = 1_800_000;

/** Caches an interface's state, which takes two processes to read. Call {@link invalidate} at each link event. */
export class CachedLink implements Pick<LinkDriver, "observe" | "act" | "meshMtu"> {
  readonly #link: LinkDriver;
  readonly #clock: Pick<Clock, "now">;
  #cached: { readonly name: string; readonly at: Instant; readonly state: Promise<LinkState> } | undefined;

  constructor(link: LinkDriver, clock: Pick<Clock, "now">) {
    this.#link = link;
    this.#clock = clock;
  }

  readonly invalidate = (): void => {
    this.#cached = undefined;
  };

  async observe(name: string): Promise<LinkState> {
    const now = this.#clock.now();
    // The promise is cached, so that an event during the query discards its result.
    if (this.#cached?.name !== name || now - this.#cached.at >= CACHE_MS)
      this.#cached = { name, at: now, state: this.#link.observe(name) };
    try {
      return await this.#cached.state;
    } catch (error) {
      this.invalidate();
      throw error;
    }
  }

  act(name: string, action: LinkAction): Promise<void> {
    this.invalidate();
    return this.#link.act(name, action);
  }

  meshMtu(): Promise<number> {
    return this.#link.meshMtu();
  }
}
