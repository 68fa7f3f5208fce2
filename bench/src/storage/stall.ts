import { STORAGE_STATE_DIRECTORY } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { waitFor } from "@cluster-os/std/drivers";
import { reportOf } from "./cluster.ts";

const DIRECTORY = "/shared/.bench-stall";
const STARTED = "/run/bench-stall.started";
const WAS_CUT = "/run/bench-stall.cut";

/** Creates and flushes files until 100 have been written after the power cut, and prints the longest gap in seconds. */
const WRITER = `
import os, time
os.makedirs("${DIRECTORY}", exist_ok=True)
longest, after_cut, last = 0, 0, time.monotonic()
while after_cut < 100:
    with open(f"${DIRECTORY}/{time.time_ns()}", "wb", buffering=0) as file:
        file.write(bytes(4096))
        os.fsync(file.fileno())
    now = time.monotonic()
    longest, last = max(longest, now - last), now
    open("${STARTED}", "w").close()
    after_cut += os.path.exists("${WAS_CUT}")
    time.sleep(0.05)
print(longest)
`;

/** Cuts the power of the node with the active metadata server, which is the worst case, and starts it again. */
export async function measureStall(machines: readonly Machine[]): Promise<number> {
  const victim = await metadataMachine(machines);
  const writer = machines.find((machine) => machine !== victim);
  if (!writer) throw new Error("the stall test needs two machines");
  await writer.run(["rm", "-f", STARTED, WAS_CUT]);
  const cut = async (): Promise<void> => {
    await waitFor(() => writer.run(["ls", STARTED]), { what: "the first write", timeoutMs: 60_000 });
    await victim.kill();
    await writer.run(["touch", WAS_CUT]);
  };
  try {
    const [longest] = await Promise.all([writer.run(["timeout", "600", "python3", "-c", WRITER]), cut()]);
    await writer.run(["rm", "-rf", DIRECTORY]);
    return Number(longest);
  } finally {
    await victim.start();
  }
}

async function metadataMachine(machines: readonly Machine[]): Promise<Machine> {
  const names = await Promise.all(machines.map(async (machine) => (await machine.run(["hostname"])).trim()));
  for (const [index, machine] of machines.entries()) {
    if ((await reportOf(machine)).monitor !== "InQuorum") continue;
    const ceph = [
      "ceph",
      `--conf=${STORAGE_STATE_DIRECTORY}/ceph.conf`,
      `--name=client.admin.${names[index]}`,
    ];
    // For example: home:1 {0=node-n-abcdefghij=up:active} 2 up:standby
    const state = await machine.run([...ceph, "mds", "stat"]);
    const active = machines.find((_, at) => state.includes(`${names[at]}=up:active`));
    if (active) return active;
  }
  throw new Error("no metadata server is active");
}
