/**
 * Builds the USB install image, installs one emulated PC from it, and waits for the first job:
 *
 *     make bench-stick     or: node --conditions=@cluster-os/source bench/src/stick.ts [--no-build]
 *
 * Prints Markdown on standard output. Needs root. With CLUSTER_OS_KEEP_LAB=1, the PC keeps running afterwards.
 */
import { stat } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { built, cpuUseOf, Pc, runJob, Site, Stick, untilReady } from "@cluster-os/lab-pc";
import { readArguments } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { markdownTable } from "./markdown.ts";

type Row = readonly [what: string, result: string];

const { values } = readArguments({ options: { "no-build": { type: "boolean", default: false } } });
const site = new Site("bench");
const rows = values["no-build"] ? [] : await build();
try {
  rows.push(...(await install()));
} finally {
  await site.close();
}
console.log(`\nOne emulated PC with 2 CPUs and 4 GiB, on ${availableParallelism()} cores\n`);
console.log(markdownTable(["What", "Result"], rows));

async function build(): Promise<Row[]> {
  const started = performance.now();
  await execa("make", ["usb"], {
    cwd: join(import.meta.dirname, "../.."),
    env: { CLUSTER_OS_IMAGE_QUICK: "0" },
    stdio: ["ignore", 2, 2],
  });
  const rows: Row[] = [["`make usb`", minutesSince(started)]];
  for (const name of ["cluster-os-usb.img.gz", "cluster-os-installer.iso"]) {
    const { size } = await stat(built(name, "usb"));
    rows.push([name, `${(size / 1e9).toFixed(2)} GB`]);
  }
  return rows;
}

async function install(): Promise<Row[]> {
  const pc = new Pc(site, "a", 1, "bios");
  const stick = new Stick(site);
  await site.open(1);
  await stick.prepare();
  await pc.reset();

  const started = performance.now();
  const rows: Row[] = [];
  const reached = (what: string): void => void rows.push([`Power-on to ${what}`, minutesSince(started)]);
  await pc.powerOn({ stick: stick.image, first: "disk" });
  await pc.untilSerial("Installation complete", 60);
  reached("a finished installation");
  await pc.untilSsh();
  reached("SSH");
  await untilReady(pc);
  reached("Ready");
  const cpu = await cpuUseOf(pc);
  await runJob(pc, "true");
  reached("the first job");
  const share = `${((100 * cpu.own) / cpu.total).toFixed(0)} % (${cpu.own} of ${cpu.total.toFixed(0)} s)`;
  return [...rows, ["Cluster-OS's programs' share of CPU time, from boot to Ready", share]];
}

function minutesSince(started: number): string {
  return `${((performance.now() - started) / 60_000).toFixed(1)} min`;
}
