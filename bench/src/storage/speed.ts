import { STORAGE_STATE_DIRECTORY } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import type { StorageRun, Timing } from "./rows.ts";

/** Runs one workload in a directory, and prints its duration in seconds. */
const WORKLOAD = `
import os, sys, time
kind, directory = sys.argv[1:]
os.makedirs(directory, exist_ok=True)
os.chdir(directory)
block = os.urandom(2 ** 20)
def evict(name):
    with open(name, "rb") as file:
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
if kind == "read":
    evict("large")
start = time.monotonic()
if kind == "write":
    with open("large", "wb", buffering=0) as file:
        for _ in range(256):
            file.write(block)
        os.fsync(file.fileno())
elif kind == "read":
    with open("large", "rb", buffering=0) as file:
        assert sum(map(len, iter(lambda: file.read(2 ** 20), b""))) == 256 * 2 ** 20
else:
    for number in range(500):
        with open(f"small-{number}", "wb", buffering=0) as file:
            file.write(block[:4096])
            os.fsync(file.fileno())
print(time.monotonic() - start)
`;

const SHARED = "/shared/.bench-speed";
/** On the same disk as Ceph's data, and not on the machine's overlay. */
const LOCAL = `${STORAGE_STATE_DIRECTORY}/.bench-speed`;

/** Runs each workload on the local disk, then on the shared file system. The shared file is read on another node. */
export async function measureSpeed([writer, reader]: readonly Machine[]): Promise<
  Pick<StorageRun, "write" | "read" | "small">
> {
  if (!writer || !reader) throw new Error("the speed test needs two machines");
  const time = async (machine: Machine, kind: string, directory: string): Promise<number> =>
    Number(await machine.run(["python3", "-c", WORKLOAD, kind, directory]));
  const compare = async (kind: string, onShared: Machine): Promise<Timing> => ({
    localS: await time(writer, kind, LOCAL),
    sharedS: await time(onShared, kind, SHARED),
  });
  try {
    return {
      write: await compare("write", writer),
      read: await compare("read", reader),
      small: await compare("small", writer),
    };
  } finally {
    await writer.run(["rm", "-rf", SHARED, LOCAL]);
  }
}
