/** Run by bench/src/backup-scale.ts, which passes a directory on a disk as /scratch. */
import { readdirSync, readFileSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { BACKUP_LAYOUT, openRepository } from "../../src/drivers/repository.ts";
import { runPathRestore } from "../../src/drivers/restore/path.ts";
import { LIBEXEC, openSite, setUpSftp, sh } from "./site.ts";

/** The resident memory of this process, restic and the helpers, in MiB. */
function residentMib(): number {
  const sizes = readdirSync("/proc").map((pid) => {
    try {
      const status = readFileSync(`/proc/${Number(pid)}/status`, "utf8");
      const counts = Number(pid) === process.pid || /^Name:\t(restic|storage-|sort)/.test(status);
      return counts ? Number(/^VmRSS:\s*(\d+)/m.exec(status)?.[1] ?? 0) : 0;
    } catch {
      return 0;
    }
  });
  return sizes.reduce((sum, size) => sum + size) / 1024;
}

async function measure(work: () => Promise<unknown>): Promise<{ seconds: number; peakMib: number }> {
  await sh("sync --file-system /scratch");
  let peakMib = 0;
  const timer = setInterval(() => (peakMib = Math.max(peakMib, residentMib())), 100);
  const start = performance.now();
  await work().finally(() => clearInterval(timer));
  return { seconds: (performance.now() - start) / 1000, peakMib };
}

it("backs up and restores distinct tiny files in one home", async function () {
  this.timeout(0);
  const files = Number(await readFile("/scratch/count", "utf8"));
  await sh(`mkdir -p /scratch/{old,cache,nas,new/{home,system}} /srv/cluster-os /var/cache/cluster-os-backup
    mount --bind /scratch/old /srv/cluster-os; mount --bind /scratch/cache /var/cache/cluster-os-backup`);
  const site = await openSite();
  await setUpSftp(site);
  await sh(`cp -a /nas/. /scratch/nas; mount --bind /scratch/nas /nas; mkdir /scratch/old/home/ada; cd /scratch/old/home/ada
    seq ${files} | split --lines=500 --suffix-length=5 --filter='mkdir $FILE; split --lines=1 - $FILE/'`);
  const backup = await measure(() => site.backUp());
  const unchanged = await measure(() => site.backUp());
  await using repository = await openRepository(site.api);
  const backups = await repository.list();
  const session = {
    ...{
      restic: repository.run,
      layout: BACKUP_LAYOUT,
      root: "/scratch/new",
      imageStaging: "",
      libexec: LIBEXEC,
    },
    ...{ call: site.api.call.bind(site.api), retryMs: 1000, approve: async () => {} },
    progress: { step: () => {}, statusLines: () => {}, end: () => {} },
  };
  const request = { backup: backups.at(-1)?.id ?? "", path: "home/ada", to: "home/ada" };
  const restore = await measure(() => runPathRestore(session, backups, request));
  await sh("diff --recursive /scratch/{old,new}/home/ada");
  await writeFile("/scratch/result.json", JSON.stringify({ backup, unchanged, restore }));
});
