import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { eventually, MINUTE_MS, timed } from "../../support/scenario.ts";
import { isRedundant, storageReport } from "../../support/storage.ts";

const IMAGE = "/var/tmp/added-disk.img";
const FILE = "/shared/added-disk";
/** The lab has no udev, which would give the device to the group. */
const ATTACH = `device=$(losetup --find --show ${IMAGE}); chgrp disk $device; chmod 660 $device; echo $device`;
const DETACH = `losetup --noheadings --output NAME --associated ${IMAGE} | xargs -r losetup --detach`;

export function addedDisk(lab: Lab): void {
  it("uses an added disk, works without it, finds it again, and releases it", async function () {
    this.timeout(10 * MINUTE_MS);
    const [reader, , machine] = await lab.machines();
    if (!reader || !machine) return expect.fail("the lab needs three machines");
    const sh = async (script: string): Promise<string> => (await machine.run(["sh", "-ec", script])).trim();
    try {
      const device = await sh(`truncate --size 3G ${IMAGE}; ${ATTACH}`);
      await sh(`echo thesis | dd of=${device} conv=fsync`);
      const rejected = await machine.exec(["cluster-os", "storage", "add-disk", device]);
      expect(rejected.stderr).to.include("nothing was erased");
      expect(await sh(`cluster-os storage add-disk ${device} --yes`)).to.include("now uses");
      const checksum = await sh(`head -c 24M /dev/urandom >${FILE}; sync ${FILE}; sha256sum ${FILE}`);

      await sh(`systemctl stop cluster-os-storage; systemctl stop 'cluster-os-ceph-osd@*'; ${DETACH}`);
      await sh("systemctl start cluster-os-storage");
      await diskBecomes(machine, "Missing");
      expect((await reader.run(["sha256sum", FILE])).trim()).to.equal(checksum);

      const returned = await sh(ATTACH);
      await diskBecomes(machine, "Up");
      expect(await sh(`cluster-os storage remove-disk ${returned}`)).to.include("Removed");
      await timed("every file has three replicas", isRedundant);
    } finally {
      await sh(`${DETACH}; rm -f ${IMAGE} ${FILE}`);
    }
  });
}

function diskBecomes(machine: Machine, state: string): Promise<void> {
  return eventually(`the added disk is ${state}`, async () => {
    const { disks = [], message } = await storageReport(machine);
    expect(
      disks.map((disk) => disk.state),
      message,
    ).to.deep.equal([state]);
  });
}
