import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import type { Machine } from "@cluster-os/lab";
import { execa } from "execa";
import { COMMAND_TIMEOUT_MS, Host } from "./host.ts";
import type { Site } from "./site.ts";
import { partitionOffset } from "./stick.ts";

const LAB_RECIPE = join(import.meta.dirname, "../../../infra/lab");
const ROOT_PARTITION = 3;

/** DISK OFFSET TARGET: copies a file system. Its mount and its loop device last only as long as the script's mount namespace. */
const COPY_SCRIPT = `set -eu
rm -rf "$3" "$3.draft"
mkdir -p "$3.mount"
mount -t ext4 -o "loop,ro,offset=$2" "$1" "$3.mount"
cp --archive "$3.mount" "$3.draft"
mv "$3.draft" "$3"
`;

/** RECIPE TARGET: creates the layer with what the system needs to run in a container. docs/guides/vm-testing.md gives the reasons. */
const LAYER_SCRIPT = `set -eu
umask 022
rm -rf "$2"
units=etc/systemd/system
mkdir -p "$2/$units/sysinit.target.wants" "$2/etc/sysctl.d" "$2/etc/cloud"
cd "$1/root"
cp --recursive --parents usr etc/systemd/network etc/systemd/journald.conf.d $units/lab-*.service \\
  $units/systemd-networkd.service.d $units/cluster-os-storage.service.d "$2"
cd "$2"
for unit in $units/lab-*.service; do ln -s "/$unit" $units/sysinit.target.wants; done
for unit in $(grep -v '^#' "$1/masked-units"); do ln -s /dev/null "$units/$unit"; done
for file in 10-coredump-debian 30-ceph-osd 50-pid-max; do ln -s /dev/null "etc/sysctl.d/$file.conf"; done
touch etc/fstab etc/cloud/cloud-init.disabled
`;

/** The system on an installed disk, which runs at native speed as a container on a site's LAN. */
export class Container extends Host {
  readonly #site: Site;
  readonly #port: number;
  readonly #machine: Machine;
  readonly #root: string;

  /** No PC may use `port`. */
  constructor(site: Site, name: string, port: number) {
    super(name);
    this.#site = site;
    this.#port = port;
    this.#machine = site.lan.container(port);
    this.#root = join(site.folder, `${name}-root`);
  }

  /** Switches the container off, and copies its root file system from a snapshot in a qcow2 image that is not in use. */
  async copyRoot(disk: string, snapshot: string): Promise<void> {
    await this.#machine.kill();
    const raw = `${this.#root}.raw`;
    try {
      await this.#site.tool([
        "qemu-img",
        "convert",
        "-l",
        `snapshot.name=${snapshot}`,
        "-O",
        "raw",
        disk,
        raw,
      ]);
      const offset = String(await partitionOffset(this.#site, raw, ROOT_PARTITION));
      await execa("unshare", ["--mount", "sh", "-c", COPY_SCRIPT, "copy", raw, offset, this.#root]);
    } finally {
      await rm(raw, { force: true });
    }
  }

  /** Boots the copied system. It is never written to, so every boot is a first boot. */
  async boot(): Promise<void> {
    await this.#machine.kill();
    const layer = `${this.#root}.layer`;
    await execa("sh", ["-c", LAYER_SCRIPT, "layer", LAB_RECIPE, layer]);
    await this.#site.lan.bootContainer(this.#port, {
      layers: [layer, this.#root],
      images: join(this.#root, "var/lib/containerd"),
    });
  }

  async run(...argv: readonly string[]): Promise<string> {
    return (await this.#machine.run(argv, { signal: AbortSignal.timeout(COMMAND_TIMEOUT_MS) })).trim();
  }

  async address(): Promise<string> {
    const address = await this.#machine.lanAddress();
    if (address === undefined) throw new Error(`${this.name} has no DHCP lease`);
    return address;
  }

  /** A container has no virtual terminal, so this runs the screen's program for a moment. */
  async screen(): Promise<string> {
    return stripVTControlCharacters(
      await this.run("sh", "-c", "timeout 10 cluster-os-console || [ $? = 124 ]"),
    );
  }

  /** Saves the journal in the site's logs, or the reason why it cannot be read. */
  async saveJournal(): Promise<void> {
    const journal = await this.#machine.logs({ stdout: "capture" }).then(({ stdout }) => stdout, String);
    await writeFile(join(this.#site.logs, `${this.name}-journal.log`), journal);
  }

  protected async fault(): Promise<string | undefined> {
    return (await this.#machine.status()).isRunning ? undefined : "the container is not running";
  }
}
