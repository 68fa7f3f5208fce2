import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { probe, storageDiskUuid } from "@cluster-os/disks";
import { describeError } from "@cluster-os/std";
import { expect } from "chai";
import { addDisk, removeDisk, showDisks } from "../src/commands/storage/disks.ts";
import { eraseOld } from "../src/commands/storage/erase-old.ts";
import { readAddedDisks, type StorageHost } from "../src/commands/storage/host.ts";

const failureOf = (work: Promise<void>): Promise<string> => work.then(() => "no failure", describeError);

describe("cluster-os storage, on a loop device and without storage-agent", function () {
  this.timeout(60_000);
  let state: string;
  let device: string;
  let output: string;

  const sh = (script: string): string =>
    execFileSync("sh", ["-ec", script, "sh", device], { cwd: state, encoding: "utf8", stdio: "pipe" }).trim();
  const format = (label: string): string => `mkfs.ext4 -qF -L ${label} "$1" 8M`;

  function host(answer: (question: string) => boolean = () => true): StorageHost {
    let now = 0;
    const stdout = { write: (text: string) => void (output += text), isTerminal: false, columns: 80 };
    const clock = { now: () => (now += 100_000), wallTime: () => now };
    return {
      context: { stdout, clock, pollMs: 0, confirm: async (question) => answer(question) },
      state,
      reportPath: `${state}/report.json`,
      scope: { only: [device], idDirectory: `${state}/by-id` },
      isConfirmed: false,
    };
  }

  before(function () {
    if (process.getuid?.() !== 0) this.skip();
  });

  beforeEach(() => {
    state = fs.mkdtempSync(`${tmpdir()}/storage-disks-`);
    output = device = "";
    device = sh("truncate --size 3G disk; losetup --find --show disk");
  });

  afterEach(() => {
    sh('losetup --detach "$1"');
    fs.rmSync(state, { recursive: true });
  });

  it("lists a blank disk, adds it without a question, and can call off its removal", async () => {
    const unprompted = host(() => expect.fail("it asked"));
    await showDisks(unprompted);
    expect(output).to.include(`Can be added:\n  ${device} (3.2 GB) is blank`);
    await addDisk(unprompted, device);
    const added = { uuid: await storageDiskUuid(device), name: "3.2 GB", bytes: 3 * 2 ** 30 };
    expect(await failureOf(removeDisk(unprompted, added.uuid!))).to.include("do not disconnect");
    expect(await readAddedDisks(unprompted)).to.deep.equal([{ ...added, remove: true }]);
    await addDisk(unprompted, device);
    expect(await readAddedDisks(unprompted)).to.deep.equal([added]);
  });

  it("erases only the data that the user has confirmed", async () => {
    sh(format("photos"));
    expect(
      await failureOf(
        addDisk(
          host(() => false),
          device,
        ),
      ),
    ).to.include('has data: ext4 "photos"');
    const swapping = host(() => {
      sh(format("thesis"));
      return true;
    });
    expect(await failureOf(addDisk(swapping, device))).to.include("has changed");
    expect(await probe(device)).to.include({ label: "thesis" });
    await addDisk(
      host((question) => question.includes("thesis")),
      device,
    );
    expect(await probe(device)).to.equal(undefined);
  });

  for (const [reason, script] of Object.entries({
    "is a backup disk": format("cos-backup"),
    "is a Cluster-OS system disk": 'echo name=cluster-os-data | sfdisk --label gpt --no-tell-kernel "$1"',
    "is smaller than 2 GiB": 'truncate --size 1G disk; losetup --set-capacity "$1"',
  }))
    it(`rejects a disk that ${reason}`, async () => {
      sh(script);
      expect(await failureOf(addDisk(host(), device))).to.include(reason);
      expect(await storageDiskUuid(device)).to.equal(undefined);
    });

  it("rejects a disk that is held as a mount holds it, and what is not a disk", async () => {
    await using _held = await fs.promises.open(device, fs.constants.O_EXCL);
    expect(await failureOf(addDisk(host(), device))).to.include("is in use");
    for (const word of [`${state}/disk`, `${state}/missing`, state, ""])
      expect(await failureOf(addDisk(host(), word))).to.include("is not a disk");
  });

  it("marks only earlier file systems for erasure, and only after confirmation", async () => {
    const [fsid, old] = ["1", "2"].map((digit) => `${digit.repeat(8)}-2222-4333-8444-555555555555`);
    sh(`mkdir -p ceph/${fsid} ceph/${old}`);
    expect(await failureOf(eraseOld(host()))).to.include("does not know");
    const node = { name: "n1", address: "127.0.0.11" };
    const desired = { version: 1, fsid, node, monitors: [node], clientKey: `${"S".repeat(38)}==` };
    fs.writeFileSync(`${state}/desired.json`, JSON.stringify(desired));
    expect(await failureOf(eraseOld(host(() => false)))).to.include("nothing was erased");
    expect(sh("find ceph -type f")).to.equal("");
    expect(await failureOf(eraseOld(host()))).to.include("storage-agent is not reporting");
    expect(sh("find ceph -type f")).to.equal(`ceph/${old}/discard`);
  });
});
