import { readlink, rename, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import type { Problem } from "@cluster-os/api";
import { TIME_ZONE } from "@cluster-os/config";
import { runProgram, systemUnits } from "@cluster-os/host";
import { describeError } from "@cluster-os/std";
import { pathExists, readTextIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";

const DATABASE = "/usr/share/zoneinfo";
const SLURMCTLD = "cluster-os-slurmctld.service";

/** This node's time zone. Schedules do not follow it: their units have a fixed TZ. */
export class TimeZone {
  readonly #root: string;
  readonly #beforeChange: () => Promise<void>;
  #problems: readonly Problem[] = [];

  constructor(root: string, beforeChange: () => Promise<void> = restartOlderController) {
    this.#root = root;
    this.#beforeChange = beforeChange;
  }

  get problems(): readonly Problem[] {
    return this.#problems;
  }

  /** Undefined unless /etc/localtime is a link to a named zone. */
  async read(): Promise<string | undefined> {
    const target = await readlink(join(this.#root, "etc/localtime")).catch(() => "");
    const name = target.split("/zoneinfo/")[1] ?? "";
    return TIME_ZONE.test(name) && name.length <= 64 ? name : undefined;
  }

  /** Without a name, the node stays as it is. */
  async apply(name: string | undefined): Promise<void> {
    try {
      if (name !== undefined) await this.#link(await this.#resolve(name));
      this.#problems = [];
    } catch (error) {
      const message = `cannot set the time zone ${name}: ${describeError(error)}`;
      this.#problems = [{ kind: "time-zone", message }];
    }
  }

  /** Debian has no files for former names such as US/Eastern, but lists them. */
  async #resolve(name: string): Promise<string> {
    const directory = join(this.#root, DATABASE);
    if (await pathExists(join(directory, name))) return name;
    const lines = (await readTextIfExists(join(directory, "tzdata.zi")))?.split("\n");
    const target = lines?.find((line) => line.startsWith("L ") && line.endsWith(` ${name}`))?.split(" ")[1];
    if (target !== undefined) return target;
    throw new Error("the package tzdata lacks it; install Debian's updates, or change spec.timeZone");
  }

  async #link(name: string): Promise<void> {
    const link = join(this.#root, "etc/localtime");
    if ((await this.read()) !== name) {
      await this.#beforeChange();
      await rm(`${link}.new`, { force: true });
      await symlink(`..${DATABASE}/${name}`, `${link}.new`);
      await rename(`${link}.new`, link);
      // Makes this process read the zone again, for the warnings of a planned shutdown.
      delete process.env["TZ"];
    }
    // Java prefers this file, which older systems have.
    const file = join(this.#root, "etc/timezone");
    if (await pathExists(file)) await writeFileIfChanged(file, `${name}\n`, { mode: 0o644 });
  }
}

/** A slurmctld that has run since an earlier release has no TZ, and would move the scrontab entries. Jobs are not affected. */
async function restartOlderController(): Promise<void> {
  const pid = await runProgram("systemctl", ["show", "--value", "--property=MainPID", SLURMCTLD]);
  const environment = await readTextIfExists(`/proc/${pid.trim()}/environ`);
  if (environment !== undefined && !/(^|\0)TZ=/.test(environment))
    await systemUnits.command("try-restart", SLURMCTLD);
}
