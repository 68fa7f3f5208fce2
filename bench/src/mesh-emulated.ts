/**
 * Runs bench/src/mesh.ts in an emulated machine, whose kernel has WireGuard even if the host's does not.
 *
 *     make bench-mesh-vm     or: node --conditions=@cluster-os/source bench/src/mesh-emulated.ts [--seconds N] [--rounds N]
 *
 * Boots one lab machine, runs the benchmark on it, prints the output, and removes the machine. bootstrap is stopped first, so
 * that the benchmark has the CPU to itself.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readArguments, waitFor } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { benchCluster } from "./cluster.ts";
import { bundleMesh } from "./mesh/bundle.ts";

const NODE = "/usr/lib/cluster-os/bin/node";
/** Deleted with the machine's disk. /run cannot be used, because it is mounted noexec. */
const DIRECTORY = "/var/tmp/bench";
const BOOT_MS = 10 * 60_000;

const { values } = readArguments({
  options: { seconds: { type: "string", default: "10" }, rounds: { type: "string", default: "5" } },
});

const cluster = benchCluster({ nodes: 1, capabilities: ["shipped-kernel"] });
try {
  await cluster.boot("--no-wait");
  const machine = await cluster.lab.machine(1);
  const succeeds = async (...argv: readonly string[]) => (await machine.exec(argv)).exitCode === 0;
  console.error("waiting for SSH");
  await waitFor(() => succeeds("true"), { what: "SSH", timeoutMs: BOOT_MS, everyMs: 2000 });
  const isBooted = () => succeeds("systemctl", "is-system-running", "--wait");
  await waitFor(isBooted, { what: "the machine to finish booting", timeoutMs: BOOT_MS, everyMs: 5000 });
  await machine.run(["systemctl", "stop", "cluster-os-bootstrap.service"]);
  await machine.run(["mkdir", "--parents", DIRECTORY]);
  await machine.run(["tar", "--extract", "--directory", DIRECTORY], { stdin: await packedBench() });
  const { seconds, rounds } = values;
  const bench = [NODE, `${DIRECTORY}/mesh.js`, "--seconds", seconds, "--rounds", rounds];
  const { exitCode, stdout, stderr } = await machine.exec(bench);
  process.stderr.write(stderr);
  process.stdout.write(stdout);
  process.exitCode = exitCode;
} finally {
  await cluster.down();
}

async function packedBench(): Promise<Uint8Array> {
  const directory = await mkdtemp(join(tmpdir(), "bench-mesh-"));
  try {
    await bundleMesh(directory);
    return (await execa("tar", ["--create", "--directory", directory, "."], { encoding: "buffer" })).stdout;
  } finally {
    await rm(directory, { recursive: true });
  }
}
