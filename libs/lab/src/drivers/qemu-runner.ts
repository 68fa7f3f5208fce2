import { join } from "node:path";
import { qemuCommand, type Hardware } from "../qemu-hardware.ts";
import { IMAGE_FILES, LONG_TIME_SLICES, nicAddress, sshPort, TAP, vncPort } from "../qemu.ts";
import type { ProcessRef, QemuSpec } from "../state.ts";
import { startAndWait } from "./daemon.ts";
import { createDisk } from "./guest-disks.ts";
import type { GuestRunner } from "./guest-driver.ts";
import { createTap, enterNamespace } from "./ip.ts";
import { qmp } from "./qmp.ts";
import { toolCommand, type Tools } from "./tools.ts";

/** Powers on a lab's VM or a PC. Each wrapper execs the next command, so the result is QEMU's own process. */
export function startQemu(hardware: Hardware, tools: Tools, log: string): Promise<ProcessRef> {
  const { name, port, size, labMachine, qmpSocket } = hardware;
  const slices = labMachine !== undefined && size.accelerator === "tcg" ? LONG_TIME_SLICES : [];
  const argv = [...port.enter, ...toolCommand(tools, [...slices, ...qemuCommand(hardware)])];
  return startAndWait(`QEMU of ${name}`, argv, log, () => isQemuRunning(qmpSocket));
}

export function isQemuRunning(qmpSocket: string): Promise<boolean> {
  return qmp(qmpSocket, "query-status").then(
    () => true,
    () => false,
  );
}

export function qemuRunner(spec: QemuSpec): GuestRunner {
  return {
    program: "QEMU",
    diskFile: "disk.qcow2",
    sshAddress: (number) => ({ host: "127.0.0.1", port: sshPort(number) }),
    screen: (number) => `127.0.0.1:${vncPort(number)}`,
    async start({ number, name, paths, disk, tools }) {
      const options = ["-q", "-f", "qcow2", "-b", join(spec.image, IMAGE_FILES.disk), "-F", "raw"];
      await createDisk(tools, disk, (draft) => ["qemu-img", "create", ...options, draft]);
      await createTap(name);
      const hardware: Hardware = {
        name,
        size: spec,
        firmware: "bios",
        port: { enter: enterNamespace(name), tap: TAP, mac: nicAddress(name) },
        disk,
        seed: paths.seed,
        serialLog: paths.log,
        qmpSocket: paths.monitor,
        labMachine: { number, image: spec.image, journalDisk: paths.journal, pidFile: paths.pidFile },
      };
      return startQemu(hardware, tools, join(paths.directory, "qemu.log"));
    },
  };
}
