import { join } from "node:path";
import { tryProgram, type ProgramResult } from "@cluster-os/host";
import { readJsonIfValid, writeFileAtomic } from "@cluster-os/std/drivers";
import { z } from "zod";

/** Only root can enter its parent. */
export const DIRECTORY = "/var/lib/cluster-os/hosts";

const names = z.array(z.string()).default([]);
const Changes = z.looseObject({
  /** Of the entries that are completely applied. */
  digest: z.string().optional(),
  /** The paths whose originals are saved. */
  files: names,
  /** The packages that were not installed before, with their dependencies. */
  added: names,
  requested: names,
  /** The ID of the last installation. */
  attempt: z.string().optional(),
  /** The digests of the scripts that have succeeded. */
  scripts: names,
  /** Only a new order repeats a final failure. */
  failure: z.object({ order: z.string(), what: z.string(), isFinal: z.boolean() }).optional(),
});
type Changes = z.infer<typeof Changes>;

/** Records what `spec.hosts` has changed on the system below `root`. Each change is recorded before it is made. */
export class Journal {
  readonly root: string;
  #changes: Changes | undefined;

  constructor(root: string) {
    this.root = root;
  }

  async read(): Promise<Changes> {
    const stored =
      this.#changes ?? (await readJsonIfValid(join(this.root, DIRECTORY, "state.json"), Changes));
    return (this.#changes ??= stored ?? Changes.parse({}));
  }

  async record(change: Partial<Changes>): Promise<void> {
    this.#changes = { ...(await this.read()), ...change };
    await writeFileAtomic(join(this.root, DIRECTORY, "state.json"), JSON.stringify(this.#changes), {
      mode: 0o600,
    });
  }
}

/**
 * Runs a command in a unit of its own, which outlasts a restart of bootstrap. The output goes to the file `log`, because it may
 * contain secrets, and support bundles include systemd's journal.
 */
export function runDetached(root: string, log: string, command: readonly string[]): Promise<ProgramResult> {
  const unit = "systemd-run --quiet --wait --collect --unit=cluster-os-hosts".split(" ");
  const run = [...unit, `--property=StandardOutput=truncate:${log}`];
  const environment = ["HOME=/root", "DEBIAN_FRONTEND=noninteractive"].map((one) => `--setenv=${one}`);
  const [program = "", ...args] = [...(root === "/" ? [] : ["chroot", root]), ...run, ...environment];
  return tryProgram(program, [...args, ...command]);
}
