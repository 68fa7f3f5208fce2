import { spawnSync } from "node:child_process";
import { expect } from "chai";
import * as fc from "fast-check";
import { nicAddress, findPanic, quoteForShell, renderMetaData, renderUserData } from "../src/qemu.ts";
import { hardwareAddress } from "../src/names.ts";
import { qemuCommand, type Hardware } from "../src/qemu-hardware.ts";

const VM: Hardware = {
  name: "cos-lab-m2",
  size: { memoryMib: 2048, processors: 2, accelerator: "tcg" },
  firmware: "bios",
  port: { enter: [], tap: "tap0", mac: nicAddress("cos-lab-m2") },
  disk: "/lab/m2/disk.qcow2",
  seed: "/lab/m2/seed.img",
  serialLog: "/lab/m2/console.log",
  qmpSocket: "/lab/m2/monitor.sock",
  labMachine: {
    number: 2,
    image: "/images/a",
    journalDisk: "/lab/m2/journal.img",
    pidFile: "/lab/m2/qemu.pid",
  },
};

function valueOf(argv: readonly string[], option: string): string {
  return argv[argv.indexOf(option) + 1] ?? "";
}

describe("qemuCommand", () => {
  const argv = qemuCommand(VM);

  it("uses TCG even if the host has KVM", () => {
    expect(valueOf(argv, "-accel")).to.match(/^tcg,/);
    expect(argv.join(" ")).to.not.include("kvm");
  });
  it("uses KVM on request", () => {
    const kvm = qemuCommand({ ...VM, size: { ...VM.size, accelerator: "kvm" } });
    expect([valueOf(kvm, "-accel"), valueOf(kvm, "-cpu")]).to.deep.equal(["kvm", "host"]);
  });
  it("numbers SSH ports from 2223 and VNC ports from 5900, on the loopback address only", () => {
    expect(argv.join(" ")).to.include("hostfwd=tcp:127.0.0.1:2224-:22");
    expect(valueOf(argv, "-vnc")).to.equal("127.0.0.1:1");
  });
  it("gives the machine no outbound access", () => {
    const netdevs = argv.filter((_, index) => argv[index - 1] === "-netdev");
    expect(netdevs).to.have.length(2);
    expect(netdevs.find((netdev) => netdev.startsWith("user,"))).to.include("restrict=on");
    expect(netdevs.find((netdev) => netdev.startsWith("tap,"))).to.include("script=no,downscript=no");
  });
  it("gives each machine's NIC a MAC address that differs from its veth's and from other machines'", () => {
    const addresses = [hardwareAddress("cos-lab-m1"), nicAddress("cos-lab-m1"), nicAddress("cos-lab-m2")];
    expect(new Set(addresses)).to.have.property("size", 3);
  });
});

describe("the seed", () => {
  it("contains only the files and the SSH key", () => {
    const content = 'joinKey: "a"\nexpect: 3\n';
    const text = renderUserData("ssh-ed25519 AAAA lab", [{ path: "/etc/x.yaml", content, mode: 0o600 }]);
    expect(text).to.match(/^#cloud-config\n/);
    expect(JSON.parse(text.slice(text.indexOf("\n")))).to.deep.equal({
      ssh_authorized_keys: ["ssh-ed25519 AAAA lab"],
      write_files: [{ path: "/etc/x.yaml", permissions: "0600", content }],
    });
  });
  it("has an instance ID, so that cloud-init runs once", () => {
    expect(JSON.parse(renderMetaData("cos-lab-m1"))).to.deep.equal({ "instance-id": "cos-lab-m1" });
  });
});

describe("findPanic", () => {
  const cases = [
    {
      name: "a boot",
      output: "[    0.0] Linux version 6.12\r\n[   20.4] systemd[1]: running\r\n",
      found: [],
    },
    {
      name: "a panic with its reason",
      output:
        "[   24.1] BUG: kernel NULL pointer dereference, address: 0\r\n[   24.1] RIP: 0010:0x0\r\n[   24.2] Kernel panic - not syncing: Fatal exception\r\n[   24.3] Kernel Offset: disabled\r\n",
      found: ["NULL pointer", "RIP: 0010", "not syncing: Fatal exception"],
    },
    {
      name: "a panic without a preceding cause",
      output: "[    3.0] Kernel panic - not syncing: VFS: Unable to mount root fs\n",
      found: ["VFS: Unable to mount root fs"],
    },
    {
      name: "warnings, from which a kernel recovers",
      output: "[   2.7] WARNING: CPU: 0 PID: 1 at x\n[  2.8] RIP: 0010:y\n",
      found: [],
    },
  ];
  for (const { name, output, found } of cases) {
    it(name, () => {
      const panic = findPanic(output);
      if (found.length === 0) expect(panic).to.equal(undefined);
      for (const part of found) expect(panic).to.include(part);
    });
  }
});

describe("quoteForShell", () => {
  it("makes a shell parse exactly these words", async () => {
    const word = fc.string({ unit: "binary" }).map((text) => text.replaceAll("\0", ""));
    await fc.assert(
      fc.property(fc.array(word, { minLength: 1, maxLength: 4 }), (words) => {
        const command = quoteForShell(["printf", "%s\\0", ...words]);
        const { stdout } = spawnSync("/bin/sh", ["-c", command], { encoding: "utf8" });
        expect(stdout.split("\0").slice(0, -1)).to.deep.equal(
          words.map((one) => Buffer.from(one).toString()),
        );
      }),
      { numRuns: 25 },
    );
  });
});
