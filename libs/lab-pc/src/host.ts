import { waitFor } from "@cluster-os/std/drivers";

export const MINUTE_MS = 60_000;
/** The time allowed for one command on a host. */
export const COMMAND_TIMEOUT_MS = 15 * MINUTE_MS;

/** A system on a site's LAN that runs a node: an emulated PC, or a container of its disk. */
export abstract class Host {
  readonly name: string;

  constructor(name: string) {
    this.name = name;
  }

  /** Runs a command as root, and returns its trimmed output. Throws if it fails. */
  abstract run(...argv: readonly string[]): Promise<string>;

  /** The address on the LAN. Throws until the host has one. */
  abstract address(): Promise<string>;

  /** The text of the status screen. */
  abstract screen(): Promise<string>;

  /** The reason why waiting is pointless, if there is one. */
  protected abstract fault(): Promise<string | undefined>;

  /** Waits for a condition and prints the time. Fails early if there is a fault. */
  async until(
    what: string,
    condition: () => Promise<boolean>,
    minutes: number,
    everyMs = 5_000,
  ): Promise<void> {
    const started = performance.now();
    const check = async (): Promise<true | string | undefined> => {
      const fault = await this.fault();
      if (fault === undefined) return (await condition()) || undefined;
      return (await condition().catch(() => false)) || fault;
    };
    const outcome = await waitFor(check, {
      what: `${this.name}: ${what}`,
      timeoutMs: minutes * MINUTE_MS,
      everyMs,
    });
    if (outcome !== true) throw new Error(`${this.name} failed before "${what}": ${outcome}`);
    console.log(`        (${this.name}: ${what}: ${((performance.now() - started) / 1000).toFixed(0)} s)`);
  }
}
