import type { BackupRecord } from "@cluster-os/api";
import type { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";

const IMAGE = "/var/tmp/backup-disk.img";
const FILES = "/shared/backup-part";
const DETACH = `losetup --noheadings --output NAME --associated ${IMAGE} | xargs -r losetup --detach`;
const KUBECTL = "kubectl --kubeconfig=/etc/kubernetes/admin.conf --namespace=kube-system";

/** One machine serves the loop device, so at least one of the two servers uses the mesh. */
export function backupToDisk(lab: Lab): void {
  describe("a backup to a disk", function () {
    this.timeout(10 * MINUTE_MS);
    this.bail(true);
    let password = "";
    let first: BackupRecord;

    async function sh(script: string, index = 0): Promise<string> {
      const machine = (await lab.machines())[index] ?? expect.fail("the lab needs three machines");
      return (
        await machine.run(["sh", "-ec", script], {
          signal: AbortSignal.timeout(6 * MINUTE_MS * machine.slowness),
        })
      ).trim();
    }
    const failure = (command: string): Promise<string> => sh(`! cluster-os backup ${command} 2>&1`);
    const backUp = async (index: number): Promise<BackupRecord> =>
      JSON.parse(await sh("cluster-os backup now -o json", index)) as BackupRecord;
    const stopServing = (): Promise<unknown> =>
      Promise.all([0, 1, 2].map((index) => sh("systemctl stop cluster-os-backup-disk", index)));
    const changeDisk = (script: string): Promise<string> =>
      sh(
        `unshare --mount sh -ec 'mount $(losetup --noheadings --output NAME --associated ${IMAGE}) /mnt; cd /mnt; ${script}'`,
      );

    after(async () => {
      await stopServing();
      await sh(`${DETACH}; rm -rf ${IMAGE} ${FILES}
        ${KUBECTL} patch clusterconfiguration cluster --type=merge --patch='{"spec":{"backup":null}}'
        ${KUBECTL} delete --ignore-not-found secret,configmap cluster-os-backup`);
    });

    it("is set up with one command", async () => {
      const device = await sh(`truncate --size 2G ${IMAGE}; losetup --find --show ${IMAGE}`);
      password = /password: (\S+)/.exec(await sh(`cluster-os backup setup ${device}`))?.[1] ?? "";
      await sh(`mkdir -p ${FILES}; cd ${FILES}; seq 200 | split -l 1; sync *`);
      first = await backUp(0);
      expect(first.lastSuccess?.filesRead).to.be.above(200);
    });

    it("reads no unchanged file from another server", async () => {
      const { lastSuccess: second } = await backUp(1);
      expect(second?.node).not.to.equal(first.lastSuccess?.node);
      expect((second?.files ?? 0) - (second?.filesRead ?? 0), JSON.stringify(second)).to.be.at.least(200);
    });

    it("reports a wrong password", async () => {
      await sh(`${KUBECTL} patch secret cluster-os-backup --patch='{"stringData":{"password":"wrong"}}'`);
      expect(await failure("now")).to.include("password is wrong");
      await sh(`echo ${password} | cluster-os backup setup`);
    });

    it("reports a full disk, which stays readable", async () => {
      await changeDisk("fallocate -l 2G filler || cat /dev/zero >rest || true");
      await sh(`head -c 4M /dev/urandom >${FILES}/new; sync ${FILES}/new`);
      expect(await failure("now")).to.include("target is full");
      expect(
        await sh(`cluster-os backup restic -- --no-lock dump latest /srv/cluster-os${FILES}/xab`),
      ).to.equal("2");
    });

    it("reports damage", async () => {
      await changeDisk(
        "rm -f filler rest; echo damaged | dd of=$(ls -S restic/data/*/* | head -1) conv=notrunc",
      );
      expect(await failure("now --check")).to.include("is damaged");
    });

    it("reports a missing disk, also in another server's status and metrics", async () => {
      await stopServing();
      await sh(`wipefs --all --force $(losetup --noheadings --output NAME --associated ${IMAGE})`);
      expect(await failure("now")).to.include("no reachable node has a disk");
      await eventually("status names the problem", async () => {
        expect(await sh("cluster-os status", 2)).to.match(/^Backups: last on .*is missing.*is damaged/m);
      });
      expect(await sh("cat /run/cluster-os-metrics/backup.prom", 2)).to.include('"TargetMissing"} 1');
    });
  });
}
