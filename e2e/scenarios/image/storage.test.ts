import {
  STORAGE_FLUSH_PROGRAM,
  STORAGE_MOUNT_POINT,
  VOLUMES_DIRECTORY,
  type StorageNodeStatus,
} from "@cluster-os/api";
import { built, Pc, Site, untilReady } from "@cluster-os/lab-pc";
import { expect } from "chai";
import {
  mustFail,
  removeSnapshot,
  restoreScript,
  shareScript,
  TAKE_SNAPSHOT,
  type TakenSnapshot,
} from "../../support/file-snapshots.ts";
import { createSeed } from "../../support/pc/seed.ts";
import { usePcs } from "../../support/pc/suite.ts";
import { scenario } from "../../support/scenario.ts";

const site = new Site("storage");
const pc = new Pc(site, "a", 1, "bios");

/** UIDs without accounts, so that the tests need not wait for the operators. */
const [OWNER, GUEST, STRANGER] = ["20001", "20002", "20003"] as const;
const HOME = "/home/owner";
const VOLUME = `${VOLUMES_DIRECTORY}/test`;

function runAs(uid: string, ...lines: readonly string[]): Promise<string> {
  return pc.run(
    "setpriv",
    `--reuid=${uid}`,
    `--regid=${uid}`,
    "--clear-groups",
    "sh",
    "-ec",
    ["cd /", ...lines].join("\n"),
  );
}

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

scenario({ nodes: 0, capabilities: ["shipped-kernel"], needs: ["images"], minutes: 45, diskGib: 12 });

// The lab's containers mount with FUSE, so only these tests reach the kernel's client.
describe("shared storage on the disk image", function () {
  usePcs(this, site, [pc]);
  // The tests share only the mount, and a run is slow, so one failure must not hide the other results.
  this.bail(false);

  before("a node boots", async () => {
    // A filtered run reuses a kept PC.
    if (await pc.isOn()) return;
    await pc.reset({ file: built("cluster-os-node.qcow2", "image"), format: "qcow2" });
    await pc.powerOn({ seed: await createSeed(site) });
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

  it("keeps snapshots from which users restore files, and which no mount can change", async () => {
    await runAs(
      "0",
      `install -d -m 700 -o ${OWNER} ${HOME}`,
      `mkdir -p ${VOLUME}`,
      `echo state >${VOLUME}/file`,
    );
    await runAs(OWNER, shareScript("/shared/project", GUEST), `echo thesis | tee ${HOME}/file /shared/file`);
    const isScheduled = async (): Promise<boolean> =>
      (await pc.run("ls", `${STORAGE_MOUNT_POINT}/.snap`)).includes("weekly-");
    await pc.until("the scheduled snapshots", isScheduled, 15, 15_000);
    const taken = JSON.parse(await pc.run(...TAKE_SNAPSHOT)) as TakenSnapshot;

    expect(
      await runAs(OWNER, ...[HOME, "/shared"].map((parent) => restoreScript(taken, parent, "file"))),
    ).to.equal("thesis\nthesis");
    const removal = mustFail(`rmdir ${STORAGE_MOUNT_POINT}/.snap/${taken.name}`);
    expect(await runAs("0", removal, restoreScript(taken, VOLUME, "file"))).to.equal("state");
    const copy = `/shared/${taken.directory}/project/notes`;
    expect(await runAs(GUEST, `cat ${copy}`, `getfacl -n ${copy}`)).to.include(`user:${GUEST}:rwx`);
    await runAs(STRANGER, mustFail(`cat ${copy}`), mustFail(`ls ${HOME}/.snap`));

    await pc.run(...removeSnapshot(taken));
    expect(await pc.run("ls", "/shared/.snap")).not.to.include(taken.name);
  });

  it("grows the root file system's reserve, and shares it with the monitor", async () => {
    const reserved = await runAs(
      "0",
      'tune2fs -r 0 "$(findmnt -no SOURCE /)" >&2',
      "/usr/lib/cluster-os/libexec/storage-reserve /var/lib/cluster-os-storage ceph >&2",
      'findmnt -no OPTIONS / | grep -q "resgid=$(id -g ceph)"',
      "echo $(($(stat --file-system --format='(%f - %a) * %S' /)))",
    );
    expect(Number(reserved)).to.be.above(256 * 2 ** 20);
  });

  it("enforces ACLs", async () => {
    await runAs(OWNER, shareScript("/shared/team", GUEST));
    expect(await runAs(GUEST, "echo more >>/shared/team/notes", "cat /shared/team/notes")).to.equal(
      "notes\nmore",
    );
    await runAs(STRANGER, mustFail("touch /shared/team/other"));
  });

  it("limits the mount's unwritten data, and can follow its flush", async () => {
    // Linux stores the size as a percentage of its own limit.
    const limits = await runAs(
      "0",
      "set -- /sys/class/bdi/ceph-*",
      'cd "$1"',
      "cat strict_limit max_ratio max_bytes",
    );
    const [strict, percent, bytes] = limits.split("\n").map(Number);
    expect(strict, limits).to.equal(1);
    expect(percent, limits).to.be.below(100);
    expect(bytes, limits).to.be.within(2 ** 20, 256 * 2 ** 20);
    const flush = `${STORAGE_FLUSH_PROGRAM} --stall 900`;
    const stats = await runAs(
      "0",
      "head -c 1M /dev/zero >/shared/small",
      flush,
      "cat /sys/kernel/debug/bdi/ceph-*/stats",
    );
    expect(stats).to.match(/^BdiWritten: +[1-9]\d* kB/m);
  });

  it("backs a snapshot up to a disk, through a mount of its own", async () => {
    await runAs(
      "0",
      "echo results >/shared/backed-up; sync /shared/backed-up",
      "truncate --size 2G /var/tmp/disk",
      'cluster-os backup setup "$(losetup --find --show /var/tmp/disk)"',
    );
    await pc.run("cluster-os", "backup", "now");
    const dump = `cluster-os backup restic -- dump latest ${STORAGE_MOUNT_POINT}/shared/backed-up`;
    expect(await runAs("0", dump)).to.equal("results");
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
