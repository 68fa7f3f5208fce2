import { mkdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { partitionPath, partitionsOf, run, type Disk, type Layout } from "@cluster-os/disks";
import { InstallError } from "../error.ts";
import { withChroot } from "./chroot.ts";

export interface BootTarget {
  readonly disk: Disk;
  readonly layout: Layout;
  /** Where the unpacked root file system is mounted. */
  readonly root: string;
  readonly rootUuid: string;
}

export interface BootLoader {
  /** Makes the disk bootable. */
  install(target: BootTarget): Promise<void>;
  /** Makes the disk the first entry of the UEFI boot menu. */
  register(disk: Disk, layout: Layout): Promise<void>;
}

const ENTRY_LABEL = "Cluster-OS";
/** Debian's signed GRUB reads its configuration from /EFI/debian, wherever it was loaded from. */
const EFI_DIRECTORY = "debian";

/** GRUB for both BIOS and UEFI with Secure Boot, from the packages of the installed system. */
export const grub: BootLoader = {
  install: (target) =>
    withDisk(target, async () => {
      const { disk, root, rootUuid } = target;
      await mkdir(join(root, "boot/grub"), { recursive: true });
      // The menu comes first, so that a loader is never on the disk without it.
      await run("chroot", [root, "update-grub"]);
      checkMenu(await readFile(join(root, "boot/grub/grub.cfg"), "utf8"), rootUuid);
      // With this file, the package grub-cloud-amd64 repeats both installations after each GRUB or shim upgrade.
      await writeFile(join(root, "etc/grub.d/enable_cloud"), "");
      await run("sync", ["--file-system", root]);
      await run("chroot", [
        ...[root, "grub-install", "--target=x86_64-efi", "--efi-directory=/boot/efi"],
        ...[
          `--bootloader-id=${EFI_DIRECTORY}`,
          "--uefi-secure-boot",
          "--force-extra-removable",
          "--no-nvram",
        ],
      ]);
      await run("chroot", [root, "grub-install", "--target=i386-pc", disk.path]);
    }),

  async register(disk, layout) {
    for (const entry of ownEntries(await run("efibootmgr", []))) {
      await run("efibootmgr", ["--quiet", "--bootnum", entry, "--delete-bootnum"]);
    }
    await run("efibootmgr", [
      ...["--quiet", "--create", "--disk", disk.path, "--part", String(layout.esp.number)],
      ...["--label", ENTRY_LABEL, "--loader", `\\EFI\\${EFI_DIRECTORY}\\shimx64.efi`],
    ]);
  },
};

/** update-grub also succeeds without a kernel, and can fall back to a device name that changes between boots. */
export function checkMenu(menu: string, rootUuid: string): void {
  if (new RegExp(`^\\s*linux\\s.* root=UUID=${rootUuid}\\b`, "m").test(menu) && /^\s*initrd\s/m.test(menu))
    return;
  throw new InstallError(
    "the new boot menu has no entry with a kernel, an initrd and the UUID of the root file system.",
    "This image cannot boot from a disk. Use a released image, or check /boot and /etc/default/grub.d in your build.",
  );
}

/** The numbers of the boot entries of previous installations, from the output of efibootmgr. */
export function ownEntries(listing: string): string[] {
  const entries = listing.matchAll(new RegExp(`^Boot([0-9A-F]{4})\\*? +${ENTRY_LABEL}(?:\\t|$)`, "gm"));
  return [...entries].map(([, number = ""]) => number);
}

/** /dev has only the target disk, so GRUB probes no other disk and does not wait for udev. */
function withDisk({ disk, layout, root, rootUuid }: BootTarget, work: () => Promise<void>): Promise<void> {
  return withChroot(root, async (mount) => {
    await mount("vfat", partitionPath(disk.path, layout.esp), "boot/efi");
    const partitions = partitionsOf(layout).map((partition) => partitionPath(disk.path, partition));
    await run("cp", ["--archive", disk.path, ...partitions, join(root, "dev")]);
    // update-grub names the root file system by UUID only if this link exists.
    await mkdir(join(root, "dev/disk/by-uuid"), { recursive: true });
    await symlink(partitionPath(disk.path, layout.root), join(root, "dev/disk/by-uuid", rootUuid));
    await work();
  });
}
