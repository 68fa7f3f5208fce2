/** Nodes as directory trees with real mounts, and a tmpfs as their shared file system. For a private namespace only. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  appendFileSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { execaSync } from "execa";
import type { DirectoriesSpec } from "@cluster-os/api";
import { Notifier } from "@cluster-os/reconcile";
import { silentLogger, Timeouts } from "@cluster-os/std";
import type { MountView, StorageContext } from "../../src/context.ts";
import { openDirectories } from "../../src/directories/index.ts";
import { ProbeProcess } from "../../src/drivers/probe.ts";
import { openHome } from "../../src/home/index.ts";
import { homePaths } from "../../src/home/paths.ts";

if (process.pid !== 1)
  throw new Error("run these suites through test/home.test.ts, which gives them their own namespaces");

export const LIBEXEC = join(import.meta.dirname, "../../../../infra/systemd/libexec");
const probe = new ProbeProcess(join(LIBEXEC, "storage-probe"));
export const ANN = 10_000;
export const signal: AbortSignal = new AbortController().signal;

export const sh = (program: string, ...args: string[]) => execaSync(program, args).stdout;
export const read = (path: string) => readFileSync(path, "utf8");

export function write(path: string, text: string) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

/** Gives each test an empty directory, whose mounts propagate as they do under systemd. */
export function useWorld() {
  const world = { base: "", filesystem: "" };
  beforeEach(() => {
    world.base = mkdtempSync(join(tmpdir(), "homes-"));
    sh("mount", "-t", "tmpfs", "--make-shared", "disk", world.base);
    world.filesystem = newFilesystem(world.base, "filesystem");
  });
  afterEach(() => {
    sh("umount", "--lazy", world.base);
    rmdirSync(world.base);
  });
  return world;
}

export function newFilesystem(base: string, name: string) {
  mkdirSync(join(base, name));
  sh("mount", "-t", "tmpfs", "-o", "size=16m,mode=0755", "filesystem", join(base, name));
  return join(base, name);
}

export class Node {
  now = 0;
  isLeader = true;
  isDisabled = false;
  mount: MountView = { state: "Starting" };
  readonly states: string[] = [];
  readonly paths;
  readonly context: StorageContext;
  home;
  readonly directories;

  constructor(base: string, name: string) {
    const paths = (this.paths = homePaths(join(base, name), LIBEXEC));
    write(join(paths.skeleton, ".bashrc"), "skeleton\n");
    write(paths.group, "cluster-os-users:x:999:ann\n");
    write(paths.passwd, `ann:x:${ANN}:${ANN}::/home/ann:/bin/sh\n`);
    mkdirSync(paths.home);
    this.context = {
      nodeName: () => name,
      desired: () => (this.isDisabled ? ({ disabled: true } as never) : undefined),
      mount: () => this.mount,
      adminRoot: () => (this.isLeader ? paths.root : undefined),
      changed: new Notifier().trigger,
      probe,
      timeouts: () => Timeouts.DEFAULT,
      clock: { now: () => this.now, wallTime: () => this.now },
      logger: { ...silentLogger, info: (_, fields) => void this.states.push(String(fields?.["state"])) },
    };
    this.home = openHome(this.context, paths);
    // Ceph's attributes exist only on Ceph. These are stored and read in the same way, but are not enforced.
    this.directories = openDirectories(this.context, {
      specFile: paths.directories,
      skeleton: paths.skeleton,
      attributePrefix: "trusted.ceph.",
    });
    sh(paths.guardProgram, "boot", paths.prefix);
  }

  at(path: string) {
    return join(this.paths.prefix, path);
  }

  addLocalHome(files: Record<string, string> = {}) {
    for (const [path, text] of Object.entries({ ".bashrc": "skeleton\n", ...files }))
      write(this.at(`home/ann/${path}`), text);
    sh("chown", "-R", `${ANN}:${ANN}`, this.at("home/ann"));
    sh("chmod", "0700", this.at("home/ann"));
  }

  addUnmanagedAccount() {
    appendFileSync(this.paths.passwd, "admin:x:1000:1000::/home/admin:/bin/sh\n");
    write(this.at("home/admin/.ssh/authorized_keys"), "key\n");
  }

  async mountFilesystem(filesystem: string, id = "first") {
    sh("mount", "--bind", filesystem, this.paths.root);
    this.mount = { state: "Mounted", id };
    await this.want({ homes: [{ name: "ann", uid: ANN }] });
  }

  unmountFilesystem() {
    sh("umount", "--lazy", this.paths.root);
    this.mount = { state: "MountFailed" };
  }

  async want(spec: Partial<DirectoriesSpec>) {
    write(
      this.paths.directories,
      JSON.stringify({ version: 1, homes: [], volumes: [], removeVolumes: [], ...spec }),
    );
    this.now += 3_600_000;
    await this.directories.reconcile(signal);
    return this.directories.status();
  }

  /** Runs a pass an hour later, when every retry is due. */
  async reconcile() {
    this.now += 3_600_000;
    await this.home.reconcile(signal);
    return this.home.status();
  }

  /** Loses the mounts, /run and the agent's memory, and runs the boot unit. */
  reboot() {
    this.unmountFilesystem();
    sh(this.paths.guardProgram, "uncover", this.paths.prefix);
    sh("rm", "-rf", this.at("run"));
    sh(this.paths.guardProgram, "boot", this.paths.prefix);
    this.home = openHome(this.context, this.paths);
  }
}

/** Starts a process and waits for its first output. Returns how to stop it. */
export async function start(program: string, args: string[], uid?: number) {
  const child = spawn(program, args, { cwd: "/", ...(uid !== undefined && { uid }) });
  await once(child.stdout, "data");
  return async () => {
    child.stdin.end();
    await once(child, "exit");
  };
}

export const WAIT = ["-c", "echo started; read line"];

export function startJob(base: string, ...args: string[]) {
  copyFileSync("/bin/sh", join(base, "slurmstepd"));
  return start(join(base, "slurmstepd"), [...WAIT, ...args]);
}
