import type { Machine } from "@cluster-os/lab";

/** The directories to move, and the commands that stop and start their writers. */
interface Contents {
  readonly directories: readonly string[];
  readonly stop: string;
  readonly start: string;
}

/**
 * A server's essential state: etcd's data and bootstrap's protocol state. The kubelet is stopped so that it cannot restart etcd.
 */
export const SERVER: Contents = {
  directories: ["/var/lib/etcd", "/var/lib/cluster-os/state"],
  stop: `systemctl stop cluster-os-bootstrap kubelet
pkill --exact etcd || true
while pidof etcd >/dev/null; do sleep 0.1; done`,
  start: "systemctl start kubelet cluster-os-bootstrap",
};

/** A node's replica of slurmctld's state. node-agent is masked, because bootstrap would restart it. */
export const SLURM_REPLICA: Contents = {
  directories: ["/var/lib/cluster-os/replicas"],
  stop: "systemctl mask --quiet --runtime --now cluster-os-node-agent",
  start: `systemctl unmask --quiet --runtime cluster-os-node-agent
systemctl start cluster-os-node-agent`,
};

const DISK = "/run/small-disk";
const FILLER = `${DISK}/filler`;
/** Free space on top of the existing data. etcd preallocates the next 64 MiB of its write-ahead log. */
const SPARE_MIB = 100;

const moveIn = ({ stop, start }: Contents): string => `set -eu
${stop}
used=$(du --summarize --total --block-size=1M "$@" | tail -n 1 | cut -f 1)
mkdir -p ${DISK}
mount -t tmpfs -o mode=755,size=$((used + ${SPARE_MIB}))m small-disk ${DISK}
for directory in "$@"; do
  mkdir -p "${DISK}$directory"
  cp --archive --no-target-directory "$directory" "${DISK}$directory"
  mount --bind "${DISK}$directory" "$directory"
done
${start}
`;

const moveOut = ({ stop, start }: Contents): string => `set -eu
${stop}
for directory in "$@"; do
  umount "$directory"
  find "$directory" -mindepth 1 -delete
  cp --archive --no-target-directory "${DISK}$directory" "$directory"
done
umount ${DISK}
${start}
`;

/**
 * A small tmpfs for part of a machine's state, which a test can fill without harming the host. A power cut removes it and its
 * contents.
 */
export class SmallDisk {
  readonly #machine: Machine;
  readonly #contents: Contents;

  private constructor(machine: Machine, contents: Contents) {
    this.#machine = machine;
    this.#contents = contents;
  }

  /** Moves the directories to the small disk. The daemons that write to them are stopped meanwhile. */
  static async moveIn(machine: Machine, contents: Contents): Promise<SmallDisk> {
    await machine.run(["sh", "-c", moveIn(contents), "sh", ...contents.directories]);
    return new SmallDisk(machine, contents);
  }

  /** Fills the disk completely. */
  async fill(): Promise<void> {
    const { stderr } = await this.#machine.exec(["dd", "if=/dev/zero", `of=${FILLER}`, "bs=64k"]);
    if (!stderr.includes("No space left on device")) throw new Error(`the disk was not filled: ${stderr}`);
  }

  async free(): Promise<void> {
    await this.#machine.run(["rm", FILLER]);
  }

  /** Moves everything back to where it was. */
  async moveOut(): Promise<void> {
    await this.#machine.run(["sh", "-c", moveOut(this.#contents), "sh", ...this.#contents.directories]);
  }
}
