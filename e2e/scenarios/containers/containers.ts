import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { glob, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { IsolatedLan, raiseHostSettings, restoreHostSettings } from "@cluster-os/lab";
import { podmanRunArguments, type Compose } from "@cluster-os/tools/compose";
import { execa } from "execa";
import { LAB } from "../../support/cluster-os.ts";

const REPOSITORY = join(import.meta.dirname, "../../..");
const PROJECT = `cluster-os-${LAB}`;
const IS_CGROUP_V2 = existsSync("/sys/fs/cgroup/cgroup.controllers");
/** crun rejects a host that has both versions of cgroups. */
const ENGINE_OPTIONS = IS_CGROUP_V2 ? [] : ["--cgroup-manager=cgroupfs", "--runtime=runc"];

/** Removed with the LAN. */
export const DIRECTORY = `/var/tmp/${PROJECT}-containers`;
/** Podman runs on this LAN's laptop. The nodes therefore have no uplink, and the host gets no bridge or packet rules. */
export const LAN = new IsolatedLan("podman", DIRECTORY);
/** The nodes change kernel settings that they share with the host. */
const SAVED_SETTINGS = { record: `/run/${PROJECT}-containers.json` };

async function podman(...args: readonly string[]): Promise<string> {
  const [program = "", ...rest] = [...LAN.laptop, "podman", ...ENGINE_OPTIONS, ...args];
  return (await execa(program, rest, { stdin: "ignore" })).stdout;
}

/** The services of the compose file, run by Podman. */
export class Containers {
  readonly #compose: Compose;

  constructor(compose: Compose) {
    this.#compose = compose;
  }

  get names(): readonly string[] {
    return Object.keys(this.#compose.services);
  }

  /** Builds the image and starts the containers, in place of those of an earlier run. */
  async start(): Promise<void> {
    await execa(join(REPOSITORY, "tools/deps/podman.sh"), { stdout: "inherit" });
    await this.remove();
    await LAN.up(0);
    await raiseHostSettings(SAVED_SETTINGS);
    const image = join(DIRECTORY, "node.tar");
    await execa(process.execPath, [join(REPOSITORY, "tools/images/build-node.ts"), "--out", image]);
    await podman("load", "--quiet", "--input", image);
    await rm(image);
    const config = `expect: ${this.names.length}\ntimeoutScale: 3\njoinKey: ${randomBytes(32).toString("base64")}\n`;
    await writeFile(join(DIRECTORY, "cluster-os.yaml"), config, { mode: 0o400 });
    for (const network of Object.keys(this.#compose.networks))
      await podman("network", "create", `${PROJECT}-${network}`);
    const options = await hostOptions();
    for (const [name, service] of Object.entries(this.#compose.services)) {
      const own = podmanRunArguments(service, { name: PROJECT, directory: DIRECTORY });
      await podman("run", "--detach", "--pull=never", `--name=${PROJECT}-${name}`, ...options, ...own);
    }
  }

  /** Runs a command that has to succeed in a container, and returns its output. */
  run(name: string, ...argv: readonly string[]): Promise<string> {
    return podman("exec", `${PROJECT}-${name}`, ...argv);
  }

  /** Never fails, because the containers must be removed in any case. */
  async saveJournals(): Promise<void> {
    const directory = join(REPOSITORY, `dist/logs/containers-${Math.round(Date.now() / 1000)}`);
    const save = async (name: string): Promise<void> => {
      await mkdir(directory, { recursive: true });
      const journal = await this.run(name, "journalctl", "--no-pager", "--output=short-iso-precise").catch(
        String,
      );
      await writeFile(join(directory, `${name}.log`), journal);
    };
    await Promise.allSettled(this.names.map(save));
    console.log(`    the containers' journals are in ${directory}`);
  }

  /** Removes the containers, their volumes and their networks, also those of a run that crashed. The image stays. */
  async remove(): Promise<void> {
    if (!(await LAN.isUp())) await LAN.up(0);
    const named = (names: object): string[] => Object.keys(names).map((name) => `${PROJECT}-${name}`);
    const { services, volumes, networks } = this.#compose;
    if (!IS_CGROUP_V2) for (const container of named(services)) await thaw(container);
    await podman("stop", "--ignore", ...named(services));
    await podman("rm", "--force", "--ignore", ...named(services));
    for (const [kind, names] of Object.entries({ volume: volumes, network: networks })) {
      const present = (await podman(kind, "ls", "--format={{.Name}}")).split("\n");
      for (const name of named(names)) if (present.includes(name)) await podman(kind, "rm", name);
    }
    await LAN.down();
    await restoreHostSettings(() => Promise.resolve(false), SAVED_SETTINGS);
  }
}

/** With cgroup v1, a frozen process, such as a suspended SLURM job, ignores SIGKILL and keeps its container from exiting. */
async function thaw(container: string): Promise<void> {
  const id = await podman("ps", "--all", "--quiet", "--no-trunc", `--filter=name=^${container}$`);
  if (id === "") return;
  for await (const state of glob(`/sys/fs/cgroup/freezer/libpod_parent/libpod-${id}/**/freezer.state`))
    // The cgroup can disappear at any time.
    await writeFile(state, "THAWED").catch(() => undefined);
}

/** Podman's default limits can be above the host's, which not every host may raise. */
async function hostOptions(): Promise<readonly string[]> {
  // Podman lowers its own process limit to pid_max.
  const pidMax = Number(await readFile("/proc/sys/kernel/pid_max", "utf8"));
  const limits = { nofile: await hardLimit("nofile"), nproc: Math.min(await hardLimit("nproc"), pidMax) };
  return [
    ...Object.entries(limits)
      .filter(([, limit]) => Number.isFinite(limit))
      .map(([name, limit]) => `--ulimit=${name}=${limit}:${limit}`),
    // Otherwise the nodes would inherit the host's proxy variables.
    "--http-proxy=false",
    ...(IS_CGROUP_V2 ? [] : ["--env=SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1"]),
  ];
}

async function hardLimit(name: string): Promise<number> {
  const { stdout } = await execa("prlimit", [`--${name}`, "--output=HARD", "--noheadings", "--raw"]);
  return stdout === "unlimited" ? Infinity : Number(stdout);
}
