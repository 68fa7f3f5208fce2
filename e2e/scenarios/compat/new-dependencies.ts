/** The lab boots a release on the checkout's Debian tree, which has packages that the release's nodes lacked. */
import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";

/** With what only they need, these are all that a bundle has to bring, and one recommended tool. */
const LACKED = [
  ...["cifs-utils", "nfs-common", "xauth", "libglvnd0", "libice6", "libxrender1", "cmake"],
  ...["fonts-freefont-otf", "fonts-symbola", "fonts-wqy-microhei"],
];
const RPCBIND = ["rpcbind.service", "rpcbind.socket"];
const LOAD = 'import ctypes; [ctypes.CDLL(f"lib{name}") for name in ("GL.so.1", "SM.so.6", "Xrender.so.1")]';

export async function removeNewPackages(machine: Machine): Promise<void> {
  // The lab's NFS server goes with nfs-common, and its removal fails while it is masked.
  await machine.run(["systemctl", "unmask", "nfs-server.service"]);
  await machine.run([
    "env",
    "DEBIAN_FRONTEND=noninteractive",
    "apt-get",
    "purge",
    "--yes",
    "--autoremove",
    ...LACKED,
  ]);
  // The lab masks them, and a PC does not.
  await machine.run(["systemctl", "unmask", ...RPCBIND]);
}

export async function expectOnlyDependenciesAdded(machine: Machine): Promise<void> {
  await machine.run(["python3", "-c", LOAD]);
  await machine.run(["ls", "/usr/sbin/mount.nfs", "/usr/sbin/mount.cifs", "/usr/bin/xauth"]);
  expect((await machine.exec(["test", "-e", "/usr/bin/cmake"])).exitCode, "cmake is missing").to.equal(1);
  const states = await machine.run([
    "systemctl",
    "show",
    "--value",
    "-pActiveState,UnitFileState",
    ...RPCBIND,
  ]);
  expect(new Set(states.trim().split(/\s+/)), "rpcbind").to.have.all.keys("inactive", "disabled");
  expect(await machine.run(["env", "LC_ALL=en_US.UTF-8", "locale", "charmap"])).to.equal("UTF-8\n");
}
