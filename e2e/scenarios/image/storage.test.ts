import type { StorageNodeStatus } from "@cluster-os/api";
import { built, Pc, Site, untilReady } from "@cluster-os/lab-pc";
import { expect } from "chai";
import { makeSeed } from "../../support/pc/seed.ts";
import { usePcs } from "../../support/pc/suite.ts";

const site = new Site("storage");
const pc = new Pc(site, "a", 1, "bios");

/** Less than the file below, so that the kernel must write dirty pages to the local OSD to free memory. */
const LEFT_MIB = 400;
const FILE_MIB = 640;

const TAKE_MEMORY = `
import re, signal
available = int(re.search(r"MemAvailable: +(\\d+)", open("/proc/meminfo").read())[1]) // 1024
held = [b"x" * 2**20 for _ in range(available - ${LEFT_MIB})]
open("/run/memory-taken", "w").close()
signal.pause()
`;

/** Prints the checksum of what it writes. */
const WRITE = `
head -c 8M /dev/urandom >/run/block
for _ in $(seq ${FILE_MIB / 8}); do cat /run/block; done | tee /shared/large | cksum
sync /shared/large
`;

// The lab's containers mount with FUSE, so only these tests reach the kernel's client.
describe("shared storage on the disk image", function () {
  usePcs(this, site, [pc]);

  before("a node boots", async () => {
    await pc.reset({ file: built("cluster-os-node.qcow2", "image"), format: "qcow2" });
    await pc.powerOn({ seed: await makeSeed(site) });
    await pc.untilSsh();
    await untilReady(pc);
  });

  it("mounts /home and /shared with the kernel's Ceph client", async () => {
    const report = async (): Promise<StorageNodeStatus> =>
      JSON.parse(await pc.run("cat", "/run/cluster-os-storage/report.json")) as StorageNodeStatus;
    await pc.until("the shared /home", async () => (await report()).home?.state === "Shared", 30, 15_000);
    expect((await report()).mount).to.include({ state: "Mounted", client: "kernel" });
    expect((await report()).osd).to.include({ state: "Up" });
    expect(await pc.run("stat", "--file-system", "--format=%T", "/home", "/shared")).to.equal("ceph\nceph");
  });

  it("writes more than the free memory to its own OSD, without a deadlock or a killed daemon", async () => {
    const units = ["mon", "mds", "osd"].map((daemon) => `cluster-os-ceph-${daemon}`);
    const daemons = (): Promise<string> => pc.run("systemctl", "show", "--property=MainPID", ...units);
    const before = await daemons();
    await pc.run("systemd-run", "--collect", "--unit=take-memory", "python3", "-c", TAKE_MEMORY);
    let written: string;
    try {
      await pc.until("memory pressure", async () => (await pc.run("rm", "/run/memory-taken")) === "", 10);
      written = await pc.run("bash", "-eo", "pipefail", "-c", WRITE);
      expect(await pc.run("systemctl", "is-active", "take-memory")).to.equal("active");
    } finally {
      await pc.run("systemctl", "stop", "take-memory").catch(String);
    }
    await pc.run("dd", "if=/shared/large", "iflag=nocache", "count=0", "status=none");
    expect(await pc.run("sh", "-c", "cksum </shared/large")).to.equal(written);
    expect(await daemons()).to.equal(before);
    await pc.run("rm", "/shared/large");
  });
});
