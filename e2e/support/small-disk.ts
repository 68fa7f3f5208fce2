import type { Machine } from "@cluster-os/lab";

/** What is moved: folders, and how those that write there end and begin again. */
interface Contents {
  readonly folders: readonly string[];
  readonly stop: string;
  readonly start: string;
}

/** What a server cannot do without: etcd's data, and what bootstrap promised to others. Nobody starts etcd while the kubelet is away. */
export const SERVER: Contents = {
  folders: ["/var/lib/etcd", "/var/lib/cluster-os/state"],
  stop: `systemctl stop cluster-os-bootstrap kubelet
pkill --exact etcd || true
while pidof etcd >/dev/null; do sleep 0.1; done`,
  start: "systemctl start kubelet cluster-os-bootstrap",
};

/** A machine's copy of what slurmctld saves. bootstrap would start node-agent again meanwhile. */
export const SLURM_COPY: Contents = {
  folders: ["/var/lib/cluster-os/replicas"],
  stop: "systemctl mask --quiet --runtime --now cluster-os-node-agent",
  start: `systemctl unmask --quiet --runtime cluster-os-node-agent
systemctl start cluster-os-node-agent`,
};

const DISK = "/run/small-disk";
const FILLER = `${DISK}/filler`;
/** Besides what is there: etcd lays out the next 64 MiB of its log in advance. */
const SPARE_MIB = 100;

const moveIn = ({ stop, start }: Contents): string => `set -eu
${stop}
used=$(du --summarize --total --block-size=1M "$@" | tail -n 1 | cut -f 1)
mkdir -p ${DISK}
mount -t tmpfs -o mode=755,size=$((used + ${SPARE_MIB}))m small-disk ${DISK}
for folder in "$@"; do
  mkdir -p "${DISK}$folder"
  cp --archive --no-target-directory "$folder" "${DISK}$folder"
  mount --bind "${DISK}$folder" "$folder"
done
${start}
`;

const moveOut = ({ stop, start }: Contents): string => `set -eu
${stop}
for folder in "$@"; do
  umount "$folder"
  find "$folder" -mindepth 1 -delete
  cp --archive --no-target-directory "${DISK}$folder" "$folder"
done
umount ${DISK}
${start}
`;

/**
 * A disk of a machine's own for what matters, so that it can be full without harm to the host. It is the machine's memory:
 * what is on it is gone with its power, and the disk with it.
 */
export class SmallDisk {
  readonly #machine: Machine;
  readonly #contents: Contents;

  private constructor(machine: Machine, contents: Contents) {
    this.#machine = machine;
    this.#contents = contents;
  }

  /** Moves a part of the machine's state there, with the daemons that write it stopped meanwhile. */
  static async moveIn(machine: Machine, contents: Contents): Promise<SmallDisk> {
    await machine.run(["sh", "-c", moveIn(contents), "sh", ...contents.folders]);
    return new SmallDisk(machine, contents);
  }

  /** Leaves not a byte. */
  async fill(): Promise<void> {
    const { stderr } = await this.#machine.exec(["dd", "if=/dev/zero", `of=${FILLER}`, "bs=64k"]);
    if (!stderr.includes("No space left on device")) throw new Error(`the disk was not filled: ${stderr}`);
  }

  async free(): Promise<void> {
    await this.#machine.run(["rm", FILLER]);
  }

  /** Moves everything back to where it was. */
  async moveOut(): Promise<void> {
    await this.#machine.run(["sh", "-c", moveOut(this.#contents), "sh", ...this.#contents.folders]);
  }
}
