import { expect } from "chai";
import { qemuCommand, type Hardware } from "../src/qemu-hardware.ts";
import { machineSizeFrom } from "../src/artifacts.ts";

const PC: Hardware = {
  name: "a",
  size: machineSizeFrom({}),
  port: { tap: "tap0", mac: "52:54:00:00:00:01" } as Hardware["port"],
  disk: "a.qcow2",
  firmware: "bios",
  variables: "a.fd",
  serialLog: "a.log",
  qmpSocket: "a.sock",
};

const commandWith = (env: NodeJS.ProcessEnv) =>
  qemuCommand({ ...PC, size: machineSizeFrom(env, { memoryMib: 4096 }) }).join(" ");

describe("a PC's hardware", () => {
  it("is emulated by default, with two cores and 4 GiB", () => {
    expect(commandWith({})).to.match(/-accel tcg\S* -cpu max\S* -smp 2 -m 4096 /);
  });

  it("takes its accelerator and size from the environment", () => {
    const env = { CLUSTER_OS_VM_ACCEL: "kvm", CLUSTER_OS_VM_CPUS: "4", CLUSTER_OS_VM_MEMORY: "8192" };
    expect(commandWith(env)).to.include("-accel kvm -cpu host -smp 4 -m 8192 ");
  });

  it("shows hyper-threads with KVM, also on an AMD host", () => {
    const env = { CLUSTER_OS_VM_ACCEL: "kvm", CLUSTER_OS_VM_CPUS: "4", CLUSTER_OS_VM_THREADS: "2" };
    expect(commandWith(env)).to.include("-cpu host,topoext=on -smp 4,threads=2 ");
  });

  it("has the given disks instead of its own, and boots a CD before them and the stick after them", () => {
    const disks = [
      { kind: "ahci", file: "one.raw" },
      { kind: "nvme-4k", file: "two.raw" },
    ] as const;
    const command = qemuCommand({ ...PC, disks, cdrom: "a.iso", stick: "stick.img" });
    expect(command.join(" ")).not.to.include(PC.disk);
    expect(
      command.flatMap((argument) => /^([\w-]+),.*bootindex=(\d)/.exec(argument)?.slice(1).join(" ") ?? []),
    ).to.have.members(["ide-cd 0", "ide-hd 1", "nvme 2", "usb-storage 3"]);
  });

  it("boots from the network before its disk, with a boot ROM only under a BIOS", () => {
    const nicOf = (hardware: Partial<Hardware>) =>
      qemuCommand({ ...PC, ...hardware }).find((argument) => argument.startsWith("virtio-net"));
    expect(nicOf({ first: "network" })).to.match(/,bootindex=0$/);
    expect(nicOf({ first: "network", firmware: "uefi" })).to.match(/,bootindex=0,romfile=$/);
    expect(nicOf({})).not.to.include("bootindex");
  });

  it("is emulated as an ARM64 PC, even if x86 PCs use KVM", () => {
    const command = qemuCommand({ ...PC, firmware: "arm64", size: { ...PC.size, accelerator: "kvm" } }).join(
      " ",
    );
    expect(command).to.match(/^qemu-system-aarch64 .*AAVMF_CODE.* -accel tcg\S* -cpu max,pauth=off/);
  });

  it("rejects an unknown accelerator", () => {
    expect(() => commandWith({ CLUSTER_OS_VM_ACCEL: "xen" })).to.throw("CLUSTER_OS_VM_ACCEL");
  });
});
