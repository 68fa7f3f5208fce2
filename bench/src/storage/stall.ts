import type { Machine } from "@cluster-os/lab";
import { waitFor } from "@cluster-os/std/drivers";

const STARTED = "/run/bench-stall.started";
const WAS_CUT = "/run/bench-stall.cut";

/**
 * Creates and flushes files until 100 have been written after the power cut, and prints the longest gap in seconds. The file that it
 * keeps open fails if the client is evicted.
 */
const WRITER = `
import os, socket, tempfile, time
with tempfile.TemporaryDirectory(dir=f"/shared/.bench-stall-{socket.gethostname()}") as directory:
    with open(f"{directory}/kept", "wb", buffering=0) as kept:
        longest, after_cut, last = 0, 0, time.monotonic()
        while after_cut < 100:
            with open(f"{directory}/{time.time_ns()}", "wb", buffering=0) as file:
                file.write(bytes(4096))
                os.fsync(file.fileno())
            now = time.monotonic()
            longest, last = max(longest, now - last), now
            open("${STARTED}", "w").close()
            after_cut += os.path.exists("${WAS_CUT}")
            time.sleep(0.05)
        kept.write(b"x")
        os.fsync(kept.fileno())
print(longest)
`;
const WRITE = `
directory=/shared/.bench-stall-$(hostname)
mkdir -p "$directory"
timeout 600 python3 -c "$1"
rmdir "$directory"`;

/** Cuts the victim's power, and starts it again. Returns each writer's longest stall in seconds. */
export async function measureStalls(victim: Machine, writers: readonly Machine[]): Promise<number[]> {
  const onAll = (...argv: readonly string[]): Promise<string[]> =>
    Promise.all(writers.map((writer) => writer.run(argv)));
  await onAll("rm", "-f", STARTED, WAS_CUT);
  const cut = async (): Promise<void> => {
    await waitFor(() => onAll("ls", STARTED), { what: "the first write", timeoutMs: 120_000 });
    await victim.kill();
    await onAll("touch", WAS_CUT);
  };
  try {
    const [longest] = await Promise.all([onAll("sh", "-ec", WRITE, "sh", WRITER), cut()]);
    return longest.map(Number);
  } finally {
    await victim.start();
  }
}
