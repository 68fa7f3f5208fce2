import { createHash } from "node:crypto";
import { LAN_ADDRESS_MAP, renderLanTranslation, type LanTranslation } from "@cluster-os/firewall";
import type { Nftables } from "@cluster-os/firewall/drivers";
import { CHANGE_FIELD, describeError, type Logger } from "@cluster-os/std";

export type LanDriver = Pick<Nftables, "observe" | "readMap" | "replaceWithText" | "remove">;

/** A kernel without NAT rejects the rules every time, so the retries end until the rules change. */
export const MAX_ATTEMPTS = 10;

/** Maintains the nftables table that translates LAN addresses. It runs nft only after a change or {@link invalidate}. */
export class LanTable {
  readonly #driver: LanDriver;
  readonly #logger: Logger;
  /** The desired rules; empty for no table. */
  #rules: string | undefined;
  #attemptsLeft = 0;
  #mayBeDeleted = false;
  #address: string | undefined;
  #peers: ReadonlyMap<string, string> | undefined;

  constructor(driver: LanDriver, logger: Logger) {
    this.#driver = driver;
    this.#logger = logger;
  }

  /** The address at which this node receives translated traffic; undefined unless the rules are in place. */
  get address(): string | undefined {
    return this.#address;
  }

  /** The peers' LAN addresses by alias, as of the last pass. After a restart, they come from the kernel. */
  async peers(): Promise<ReadonlyMap<string, string>> {
    return (this.#peers ??= await this.#driver.readMap(LAN_ADDRESS_MAP));
  }

  /** Makes the next pass check that the table exists. Replacing it causes the same event as deleting it. */
  readonly invalidate = (): void => {
    this.#mayBeDeleted = true;
  };

  /** Throws if it should be retried. */
  async reconcile(desired: LanTranslation | undefined): Promise<void> {
    const rules = desired ? renderLanTranslation(desired) : "";
    const needsCheck = this.#mayBeDeleted && this.#address !== undefined;
    if (rules !== this.#rules || needsCheck) this.#attemptsLeft = MAX_ATTEMPTS;
    this.#mayBeDeleted = false;
    this.#peers = new Map(desired?.peers.map(({ alias, address }) => [alias, address] as const));
    this.#rules = rules;
    if (this.#attemptsLeft === 0) return;
    this.#attemptsLeft -= 1;
    this.#address = undefined;
    try {
      await (desired ? this.#install(rules) : this.#driver.remove());
    } catch (error) {
      if (this.#attemptsLeft > 0) throw error;
      this.#logger.warn(
        "cannot translate LAN addresses, so programs must use node names; check that the kernel has nft_nat, and restart cluster-os-bootstrap",
        { error: describeError(error) },
      );
      return this.remove();
    }
    this.#attemptsLeft = 0;
    this.#address = desired?.self.address;
  }

  /** Never throws, because a failure must not stop a node from leaving. */
  async remove(): Promise<void> {
    this.#address = undefined;
    await this.#driver.remove().catch((error: unknown) =>
      this.#logger.warn("could not remove the translation of LAN addresses", {
        error: describeError(error),
      }),
    );
  }

  /** The table carries a digest of its rules, so that a restart leaves it alone. */
  async #install(rules: string): Promise<void> {
    const digest = createHash("sha256").update(rules).digest("hex");
    const { chains = [] } = (await this.#driver.observe()) ?? {};
    if (chains.some((chain) => chain.rules[0]?.comment === digest)) return;
    await this.#driver.replaceWithText(`${rules}chain digest { return comment "${digest}"; }`);
    this.#logger.info("LAN address translation changed", { [CHANGE_FIELD]: "firewall" });
  }
}
