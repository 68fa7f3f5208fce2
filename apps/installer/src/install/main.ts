/** cluster-os-install: installs Cluster-OS from the stick, the ISO or the node that this host was started from. */
import { readFile, writeFile } from "node:fs/promises";
import { tryRun } from "@cluster-os/disks";
import { grub } from "./drivers/boot-loader.ts";
import { Terminals } from "./drivers/terminals.ts";
import { runInstaller } from "./installer.ts";

const kernelArguments = (await readFile("/proc/cmdline", "utf8")).trim().split(/\s+/);
if (!kernelArguments.includes("cluster-os.install")) {
  console.error(
    "cluster-os-install runs only on the installer stick. Start this PC from the stick to install.",
  );
  process.exit(2);
}

const screen = new Terminals(["/dev/tty1", "/dev/ttyS0"], (line) => console.log(line));
const next = await runInstaller({
  mediumDirectory: "/run/live/medium",
  workDirectory: "/run/cluster-os-installer",
  devices: { idDirectory: "/dev/disk/by-id" },
  sysDirectory: "/sys",
  task:
    (["repair", "reinstall"] as const).find((task) => kernelArguments.includes(`cluster-os.${task}`)) ??
    "install",
  server: kernelArguments.map((word) => /^cluster-os\.server=(.+)/.exec(word)?.[1]).find(Boolean),
  screen,
  bootLoader: grub,
});
await screen.close();

// Everything is flushed and unmounted, so no service needs to stop. If the stick is already gone, no program can be
// loaded, and the kernel is queried directly.
await tryRun("systemctl", [next, "--force", "--force"]);
await writeFile("/proc/sysrq-trigger", next === "reboot" ? "b" : "o");
