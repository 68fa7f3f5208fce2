/** Jobs that write their results on a signal, so that a test can cut the power just after their end. */
import { createHash } from "node:crypto";
import type { Machine } from "@cluster-os/lab";
import { MINUTE_MS } from "./scenario.ts";

const LINES = 20_000;
const COMPLETIONS = "/var/lib/slurm/slurmctld/completions";

/** SHA-256 sums by path. */
export type Checksums = Readonly<Record<string, string>>;

export function sha256(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

/** A shell command that prints {@link resultOf}. */
export function printResult(name: string): string {
  return `seq --format=${name}-%g ${LINES}`;
}

export function resultOf(name: string): string {
  return Array.from({ length: LINES }, (_, at) => `${name}-${at + 1}\n`).join("");
}

/** A shell command that waits for {@link openGate}. */
export function awaitGate(name: string): string {
  return `until [ -e /run/${name} ]; do sleep 2; done`;
}

export async function openGate(name: string, machines: readonly Machine[]): Promise<void> {
  await Promise.all(machines.map((machine) => machine.run(["touch", `/run/${name}`])));
}

/**
 * Resolves as soon as slurmctld has recorded `count` jobs of this name as COMPLETED, which is earlier than squeue shows it.
 * Returns that time on the controller's clock, in milliseconds.
 */
export async function awaitCompleted(controller: Machine, name: string, count: number = 1): Promise<number> {
  const seconds = (3 * MINUTE_MS * controller.slowness) / 1000;
  const records = `<(exec tail --lines=200 -F --sleep-interval=0.05 --pid=$$ ${COMPLETIONS} 2>/dev/null </dev/null)`;
  // With /dev/null as its output, grep would exit at the first match.
  const script = `found=$(timeout ${seconds} grep --max-count=${count} " Name=${name} JobState=COMPLETED " ${records})`;
  return 1000 * Number(await controller.run(["bash", "-c", `${script} && echo $EPOCHREALTIME`]));
}

/** The paths that are missing or differ in the output of sha256sum. */
export function damagedFiles(expected: Checksums, output: string): readonly string[] {
  const lines = output.split("\n");
  return Object.keys(expected).filter((path) => !lines.includes(`${expected[path]}  ${path}`));
}

/** After a power cut, this blocks until Ceph has evicted the node that wrote the files. */
export async function findDamaged(reader: Machine, expected: Checksums): Promise<readonly string[]> {
  return damagedFiles(
    expected,
    (await reader.exec(["sha256sum", "/dev/null", ...Object.keys(expected)])).stdout,
  );
}
