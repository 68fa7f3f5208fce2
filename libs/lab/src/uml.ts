import { hardwareAddress } from "./names.ts";
import { IMAGE_FILES, nicAddress } from "./qemu.ts";
import type { UmlSpec } from "./state.ts";

/** A User-Mode Linux guest and the host paths of its files. */
export interface UmlGuest {
  readonly name: string;
  readonly spec: UmlSpec;
  /** The copy-on-write file on top of the base disk. The kernel creates it. */
  readonly disk: string;
  readonly seed: string;
  readonly journal: string;
}

/** The veth pairs in a guest's network namespace. The kernel opens `guest` with a raw socket, because it panics on a tap device. */
export const LAN_LINK = { guest: "vec0", host: "lan0" };
/** Carries the host's SSH connection, which must also work during a partition. infra/qemu sets the guest's address. */
export const HOST_LINK = { guest: "vec1", host: "host0", guestAddress: "fe80::2", hostAddress: "fe80::1" };

/** The guest's memory is a file in /dev/shm. The host's own may be too small, or forbid execution. */
const WITH_MEMORY = 'mount -t tmpfs -o size=100% tmpfs /dev/shm && TMPDIR=/dev/shm exec "$@"';

/** Returns the command that runs a guest. All of its processes die with the first one, which makes SIGKILL a power cut. */
export function umlCommand({ name, spec, disk, seed, journal }: UmlGuest): readonly string[] {
  const nic = (link: string, mac: string): string =>
    `${link}:transport=raw,ifname=${link},depth=64,gro=1,mac=${mac}`;
  return [
    ...["unshare", "--pid", "--kill-child", "--mount-proc", "--propagation=slave"],
    ...["sh", "-c", WITH_MEMORY, "sh", spec.kernel],
    ...[`mem=${spec.memoryMib}M`, `ncpus=${spec.processors}`, "seccomp=on", "uml_dir=/dev/shm"],
    // "t" turns off discards, which a copy-on-write file does not record.
    ...[`ubd0t=${disk},${spec.image}/${IMAGE_FILES.disk}`, `ubd1r=${seed}`, `ubd2=${journal}`],
    ...["root=/dev/ubda", "rw", "con=null", "ssl=null", "con0=null,fd:1", "systemd.mask=getty.target"],
    nic(LAN_LINK.guest, nicAddress(name)),
    nic(HOST_LINK.guest, hardwareAddress(`${name} host`)),
  ];
}
