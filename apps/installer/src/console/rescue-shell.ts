/** Finds out whether tty2 offers the rescue shell, without starting has-login for every update of the screen. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import type { Clock } from "@cluster-os/std";

const HAS_LOGIN = "usr/lib/cluster-os/libexec/has-login";
const EXIT_HAS_LOGIN = 0;
const EXIT_NO_LOGIN = 3;

/** What has-login reads outside /home. Accessing /home could block. */
const FILES = [
  "etc/passwd",
  "etc/shadow",
  "etc/group",
  "etc/sudoers",
  "usr/bin/sudo",
  "etc/ssh/cluster-os-admin-keys",
  "root/.ssh/authorized_keys",
];
const DIRECTORIES = ["etc/sudoers.d", "etc/ssh/authorized_keys.d"];
/** How long a change of the keys in another account's home can go unnoticed. */
const MAX_AGE_MS = 120_000;

/** Runs a program, and resolves to its exit status. */
export type RunProgram = (program: string, args: readonly string[]) => Promise<{ readonly status: unknown }>;

export class RescueShell {
  readonly #root: string;
  readonly #run: RunProgram;
  readonly #clock: Pick<Clock, "now">;
  #last: { readonly isOpen: boolean; readonly fingerprint: string; readonly at: number } | undefined;

  constructor(root: string, run: RunProgram, clock: Pick<Clock, "now">) {
    this.#root = root;
    this.#run = run;
    this.#clock = clock;
  }

  async isOpen(): Promise<boolean> {
    const at = this.#clock.now();
    const fingerprint = this.#fingerprint();
    if (this.#last?.fingerprint === fingerprint && at - this.#last.at < MAX_AGE_MS) return this.#last.isOpen;
    const { status } = await this.#run(join(this.#root, HAS_LOGIN), [this.#root]);
    const isOpen = status === EXIT_NO_LOGIN;
    this.#last = isOpen || status === EXIT_HAS_LOGIN ? { isOpen, fingerprint, at } : undefined;
    return isOpen;
  }

  #fingerprint(): string {
    const listed = DIRECTORIES.flatMap((directory) =>
      (attempt(() => readdirSync(join(this.#root, directory))) ?? []).map((name) => join(directory, name)),
    );
    return [...FILES, ...listed]
      .map((path) => {
        const found = attempt(() => statSync(join(this.#root, path), { throwIfNoEntry: false }));
        return [path, found?.ino, found?.size, found?.ctimeMs].join();
      })
      .join("\n");
  }
}

function attempt<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
