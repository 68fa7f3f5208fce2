import { randomUUID } from "node:crypto";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { Timeouts } from "@cluster-os/std";
import { delay, readTextIfExists } from "@cluster-os/std/drivers";
import { installedPackages, runIn } from "../dpkg.ts";
import type { InstallAttempt, ReleaseInstaller } from "../release/installer.ts";
import { download, type Download } from "../release/packages/download.ts";
import { requireConfigured } from "../release/packages/examine.ts";
import { DIRECTORY, runDetached, type Journal } from "./journal.ts";
import type { Assignment } from "./protocol.ts";

/** Not the directory of Debian's updates, which can wait there for days. */
const DOWNLOADS = "/var/cache/cluster-os-packages";
const TRIAL_SECONDS = 600;
const UPDATE_FIRST = "run `cluster-os upgrade --debian` first";

/** Installs the packages of `spec.hosts` like an update, with its pins and its rollback, but never with a reboot. */
export class HostPackages {
  readonly #journal: Journal;
  readonly #installer: ReleaseInstaller;
  readonly #timeouts: Timeouts;

  constructor(journal: Journal, installer: ReleaseInstaller, timeouts: Timeouts) {
    this.#journal = journal;
    this.#installer = installer;
    this.#timeouts = timeouts;
  }

  /** Returns the packages that would be installed. Throws like {@link fetch}. */
  async check(names: readonly string[], apt: Assignment["apt"]): Promise<string[]> {
    const directory = `${DOWNLOADS}-${randomUUID()}`;
    try {
      const source = await this.fetch(names, { ...apt, isDryRun: true }, directory);
      return source?.packages.map(({ name }) => name) ?? [];
    } finally {
      await rm(join(this.#journal.root, directory), { recursive: true, force: true });
    }
  }

  /** Downloads what is missing, and needs no mirror if nothing is. Throws if the installation would disturb running work. */
  async fetch(
    names: readonly string[],
    apt: Assignment["apt"] & { readonly isDryRun?: boolean },
    directory: string = DOWNLOADS,
  ): Promise<Download | undefined> {
    const { root } = this.#journal;
    const installed = await installedPackages(root);
    requireConfigured(installed.filter(({ name }) => names.includes(name)));
    const only = names.filter((name) => !installed.some((one) => one.name === name));
    if (only.length === 0) return undefined;
    const source = await download(root, apt, this.#timeouts, { directory, only });
    const changes = source.packages.map(({ name }) => name);
    const reject = (why: string): Error => new Error(`cannot install ${only.join(", ")}: ${why}`);
    // apt also accepts virtual packages and patterns.
    const inexact = only.find((name) => !changes.includes(name));
    if (inexact !== undefined) throw reject(`no package has the name ${inexact}; check its spelling`);
    if (changes.some((name) => name.startsWith("linux-image-")))
      throw reject("that would add a kernel; kernels come from `cluster-os upgrade --debian`");
    for (const { id, name } of installed.filter((one) => changes.includes(one.name))) {
      const files = await readTextIfExists(join(root, `var/lib/dpkg/info/${id}.list`));
      if (/\/systemd\/system\/.*\.service$/m.test(files ?? ""))
        throw reject(`that would update ${name} and restart its services; ${UPDATE_FIRST}`);
    }
    return source;
  }

  async install(source: Download, id: string): Promise<void> {
    const installed = new Set((await installedPackages(this.#journal.root)).map(({ name }) => name));
    const added = source.packages.flatMap(({ name }) => (installed.has(name) ? [] : name));
    const before = await this.#journal.read();
    await this.#journal.record({
      attempt: id,
      added: [...before.added, ...added],
      requested: [...before.requested, ...source.requested],
    });
    const timeoutSeconds = this.#timeouts.seconds(TRIAL_SECONDS);
    await this.#installer.start(source, { id, debian: false, timeoutSeconds });
    const { phase, reason = "the installation did not start" } = (await this.settle()) ?? {};
    if (phase !== "confirmed") throw new Error(`cannot install ${source.requested.join(", ")}: ${reason}`);
  }

  /** Waits for the end of the latest installation, which may be an upgrade's. Confirms it only if it is this class's own. */
  async settle(): Promise<InstallAttempt | undefined> {
    for (; ; await delay(500)) {
      const attempt = await this.#installer.attempt();
      if (!attempt || attempt.phase === "confirmed" || attempt.phase === "failed") return attempt;
      if (attempt.phase === "trial" && attempt.id === (await this.#journal.read()).attempt)
        await this.#installer.confirm();
    }
  }

  /** Removes the packages that were added for `spec.hosts`, unless `names` or another package still needs them. */
  async keepOnly(names: readonly string[]): Promise<void> {
    const { root } = this.#journal;
    const installed = new Set((await installedPackages(root)).map(({ name }) => name));
    const { added: recorded, requested } = await this.#journal.read();
    const added = recorded.filter((name) => installed.has(name));
    const kept = added.filter((name) => names.includes(name));
    const dropped = added.filter((name) => requested.includes(name) && !names.includes(name));
    await this.#journal.record({ added, requested: [...kept, ...dropped] });
    if (kept.length > 0) await runIn(root, ["apt-mark", "manual", ...kept]);
    if (dropped.length === 0) return;
    await runIn(root, ["apt-mark", "auto", ...dropped]);
    const options = ["Recommends", "Suggests"].map((kind) => `-oAPT::AutoRemove::${kind}Important=false`);
    const plan = await runIn(root, ["apt-get", "--simulate", ...options, "autoremove"]);
    const unused = added.filter((name) => plan.includes(`\nRemv ${name} `));
    const log = `${DIRECTORY}/remove.log`;
    if (unused.length > 0 && (await runDetached(root, log, ["dpkg", "--remove", ...unused])).exitCode !== 0)
      throw new Error(`cannot remove ${dropped.join(", ")}; see ${log} on that node`);
    await this.#journal.record({ added: added.filter((name) => !unused.includes(name)), requested: kept });
  }
}
