import { rename, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Rng } from "@cluster-os/std";
import { readFileIfExists, writeFileAtomic } from "@cluster-os/std/drivers";
import { agreementKeyFromPrivate, generateAgreementKey, type AgreementKey } from "../keys.ts";

const CURRENT = "wireguard.key";
const NEXT = "wireguard-next.key";

/** A stored key and its age in milliseconds, by this node's wall clock. */
export interface AgedKey {
  readonly key: AgreementKey;
  readonly ageMs: number;
}

/** The current and the next WireGuard key, in a directory that `loadOrCreateKeys` created. */
export class WireGuardKeyFiles {
  readonly #directory: string;
  readonly #rng: Rng;
  readonly #wallTime: () => number;

  constructor(directory: string, rng: Rng, wallTime: () => number) {
    this.#directory = directory;
    this.#rng = rng;
    this.#wallTime = wallTime;
  }

  /** Returns the age of the current key in milliseconds. */
  async currentAgeMs(): Promise<number> {
    return this.#wallTime() - (await stat(join(this.#directory, CURRENT))).mtimeMs;
  }

  /**
   * Returns the next key, or undefined if there is none. A damaged one counts as missing, because nothing
   * uses it yet.
   */
  async next(): Promise<AgedKey | undefined> {
    const path = join(this.#directory, NEXT);
    const raw = Buffer.from((await readFileIfExists(path))?.toString("utf8").trim() ?? "", "base64");
    if (raw.length !== 32) return undefined;
    return {
      key: agreementKeyFromPrivate(new Uint8Array(raw)),
      ageMs: this.#wallTime() - (await stat(path)).mtimeMs,
    };
  }

  /** Generates the next key. It is stored before it is returned, so that an announced key survives a crash. */
  async make(): Promise<AgreementKey> {
    const created = generateAgreementKey(this.#rng);
    const text = `${Buffer.from(created.privateKey).toString("base64")}\n`;
    await writeFileAtomic(join(this.#directory, NEXT), text, { mode: 0o600 });
    return created;
  }

  /** Makes the next key the current one. Its age still counts from its creation. */
  async adopt(): Promise<void> {
    await rename(join(this.#directory, NEXT), join(this.#directory, CURRENT));
  }
}
