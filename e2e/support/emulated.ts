import { existsSync } from "node:fs";
import { mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { getPriority, tmpdir } from "node:os";
import { join } from "node:path";
import type { NodeStatus } from "@cluster-os/api";
import { Lab } from "@cluster-os/lab";
import { bundleContract } from "@cluster-os/node-wireguard/guest";
import { waitFor } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { LAB } from "./cluster-os.ts";
import * as health from "./health.ts";

/** Emulated machines are polled rarely, because each check costs them seconds of CPU time. */
const EVERY_MS = 5_000;
/** The interval for checks that log in and run kubectl on the machine, which cost even more. */
export const SLOW_POLL_MS = 20_000;

/** The package's installation directory, and a directory on tmpfs. */
const PACKAGE = "/usr/lib/cluster-os";
const SUITE = "/run/contract";

export const lab = new Lab({ name: LAB });

/** Waits for a condition, and prints how long that took. Fails at once with the panic message if a kernel panics. */
export async function eventually(
  what: string,
  condition: () => Promise<boolean>,
  timeoutMs: number,
  everyMs = EVERY_MS,
): Promise<void> {
  const started = performance.now();
  const panic = await waitFor(async () => (await findPanic()) ?? ((await condition()) && "met"), {
    what,
    timeoutMs,
    everyMs,
  });
  if (panic !== "met") throw new Error(panic);
  console.log(`        (${what}: ${((performance.now() - started) / 1000).toFixed(0)} s)`);
}

/** Describes the first kernel panic among the machines, if any. */
export async function findPanic(): Promise<string | undefined> {
  for (const machine of await lab.machines()) {
    const { fault } = await machine.status();
    if (fault !== undefined) return `the kernel of ${machine.name} panicked: ${fault}`;
  }
  return undefined;
}

/** Sets the nice value of a machine's emulator, which determines its share of a saturated host. */
export async function setNice(number: number, nice: number): Promise<void> {
  const { leader } = await (await lab.machine(number)).status();
  if (leader === undefined) throw new Error(`cannot set the priority of m${number}: it is off`);
  const threads = await readdir(`/proc/${leader}/task`);
  // QEMU's I/O threads can exit at any time. renice then fails, but still changes the others.
  const { stderr } = await execa("renice", [String(nice), "--pid", ...threads], { reject: false });
  if (getPriority(leader) !== nice) throw new Error(`cannot set the priority of m${number}: ${stderr}`);
  // Outside a CPU cgroup, the kernel first divides its time among sessions, and each emulator has its own.
  const autogroup = `/proc/${leader}/autogroup`;
  if (existsSync(autogroup)) await writeFile(autogroup, String(nice));
}

/** Whether a command succeeds on machine `number`. */
export async function succeedsOn(number: number, ...argv: readonly string[]): Promise<boolean> {
  return (await (await lab.machine(number)).exec(argv)).exitCode === 0;
}

/** The node name of machine `number`. */
export async function nameOf(number: number): Promise<string> {
  return on(number, "hostname");
}

/** Returns each peer's last handshake as WireGuard reports it, in Unix seconds; 0 means never. */
export async function handshakesOf(number: number): Promise<readonly number[]> {
  const lines = (await on(number, "wg", "show", "cos0", "latest-handshakes")).split("\n");
  return lines.map((line) => Number(line.split("\t")[1]));
}

/** Runs a command on machine `number`, and returns its trimmed output. */
export async function on(number: number, ...argv: readonly string[]): Promise<string> {
  return (await (await lab.machine(number)).run(argv)).trim();
}

/**
 * Runs the WireGuard binding's contract suite on machine `number`, with the machine's own Node and native addon, and returns the
 * output. The suite has its own network namespace, so it does not affect the machine's mesh.
 */
export async function runContract(number: number): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "contract-"));
  try {
    await bundleContract(directory);
    const packed = await execa("tar", ["--create", "--directory", directory, "."], { encoding: "buffer" });
    const machine = await lab.machine(number);
    await machine.run(["mkdir", "--parents", SUITE]);
    await machine.run(["tar", "--extract", "--directory", SUITE], { stdin: packed.stdout });
    // The suite loads the native addon from its own directory.
    await machine.run([
      "ln",
      "--symbolic",
      "--force",
      "--no-target-directory",
      `${PACKAGE}/native`,
      `${SUITE}/native`,
    ]);
    const { exitCode, stdout, stderr } = await machine.exec([`${PACKAGE}/bin/node`, `${SUITE}/contract.js`]);
    if (exitCode !== 0) throw new Error(`the suite failed:\n${stdout}${stderr}`);
    return stdout;
  } finally {
    await rm(directory, { recursive: true });
  }
}

export async function bootOf(number: number): Promise<string> {
  return on(number, "cat", "/proc/sys/kernel/random/boot_id");
}

/** Returns the node status that bootstrap reports. */
export async function statusOf(number: number): Promise<NodeStatus> {
  return health.statusOf(await lab.machine(number));
}

/** Returns the kind of a network interface: "wireguard" for kernel WireGuard, "tun" for a userspace implementation. */
export async function kindOfLink(number: number, name: string): Promise<string | undefined> {
  const [link] = JSON.parse(await on(number, "ip", "-details", "-json", "link", "show", name)) as readonly {
    readonly linkinfo?: { readonly info_kind?: string };
  }[];
  return link?.linkinfo?.info_kind;
}
