/** How long the next PC may take. People switch them on one by one. */
const ARRIVAL_MS = 30 * 60_000;
/** Added to the alerts' own waits after the last PC has arrived. */
const SETTLE_MS = 5 * 60_000;

/** The period after a server's boot in which missing nodes, and the services that need them, raise no alert. */
export class Startup {
  readonly #seen = new Set<string>();
  #endsAt = ARRIVAL_MS;

  /** All times count from the boot. Once the period has ended, nothing starts it again. */
  observe(expected: readonly string[], responding: readonly string[], bootAgeMs: number): void {
    if (!this.isOn(bootAgeMs) || responding.every((name) => this.#seen.has(name))) return;
    for (const name of responding) this.#seen.add(name);
    this.#endsAt = bootAgeMs + (expected.every((name) => this.#seen.has(name)) ? SETTLE_MS : ARRIVAL_MS);
  }

  isOn(bootAgeMs: number): boolean {
    return bootAgeMs < this.#endsAt;
  }

  /** A node that has responded once is no longer awaited, so its failure raises an alert as usual. */
  awaits(name: string, bootAgeMs: number): boolean {
    return this.isOn(bootAgeMs) && !this.#seen.has(name);
  }
}
