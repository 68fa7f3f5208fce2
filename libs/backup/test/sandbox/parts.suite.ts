/** Backups in parts of ten files: interruptions, damage, restores and the repair. */
import { randomUUID } from "node:crypto";
import { describeBackups, isBackupDue, type RestoreJob } from "@cluster-os/api";
import { systemClock } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { execa } from "execa";
import { removeCorruptSnapshots } from "../../src/drivers/repair.ts";
import { BACKUP_LAYOUT, openRepository, type Repository } from "../../src/drivers/repository.ts";
import { runRestoreJob } from "../../src/drivers/restore/job.ts";
import type { Restic } from "../../src/drivers/restore/session.ts";
import type { RunMode, Runner } from "../../src/drivers/run.ts";
import type { Source } from "../../src/drivers/source.ts";
import { changeRecord } from "../../src/drivers/store.ts";
import type { ListedBackup } from "../../src/parts.ts";
import { failureOf, LIBEXEC, openSite, setUpSftp, SFTP_TARGET, sh, sourceAt, type Site } from "./site.ts";

const HOME = "/srv/cluster-os/home";
const PACKS = "/nas/my*/data/*";
const FILL = String.raw`mkdir -p ${HOME}/ada/{conda/{envs,pkgs},flat,odd,work}; cd ${HOME}/ada
  for n in {1..22}; do echo "flat $n" >flat/$n; done
  for n in {1..4}; do echo "lib $n" >conda/pkgs/$n; ln conda/pkgs/$n conda/envs/$n; ln conda/pkgs/$n work/lib$n; done
  for name in '*' '[a]' 'a\b' $'new\nline' $'not\xffutf8' '$HOME ' '...' '..a' '-' '^' é 😀; do echo "$name" >"odd/$name"; done
  ln -s flat link; chown -Rh 10000:10000 .; setfacl -dm u:10001:rx flat`;

function listing(path: string): Promise<string> {
  return sh(
    `cd ${path}; { find . -printf '%p %U %m %n %l %T@\\n'; find . -type f -exec sha256sum {} +; } | sort | cat -v; getfacl -n flat/*`,
  );
}

describe("backups in parts", function () {
  this.timeout(900_000);
  let site: Site;
  let repository: Repository;
  let password: string;
  const source = (name: string = randomUUID()): Source => ({
    ...sourceAt("/srv/cluster-os"),
    name,
    smallestPart: 10,
  });
  const backUp = (mode: RunMode = "now", overrides: Partial<Runner> = {}) =>
    site.backUp(mode, { takeSnapshot: async (name) => source(name), ...overrides });
  const newest = async (): Promise<ListedBackup> => (await repository.list()).at(-1) ?? expect.fail();
  const report = (): Promise<string> => sh("cat /new/system/restore/report");

  /** Stops the run after it has saved that many parts. The last of them is not recorded. */
  function interrupt(parts: number): Promise<string> {
    const stop = new AbortController();
    const exists = async (): Promise<boolean> => {
      if (--parts === 0) stop.abort(new Error("power cut"));
      return true;
    };
    const api: Runner["api"] = {
      call: (what, call) =>
        stop.signal.aborted && parts-- === 0
          ? Promise.reject(new Error("power cut"))
          : site.api.call(what, call),
    };
    return failureOf(
      backUp("now", {
        api,
        signal: stop.signal,
        takeSnapshot: async (name) => ({ ...source(name), exists }),
      }),
    );
  }

  async function runJob(
    node = "n-a",
    restic: Restic = repository.run,
    stop = new AbortController(),
  ): Promise<RestoreJob> {
    const session = {
      restic,
      layout: BACKUP_LAYOUT,
      root: "/new",
      imageStaging: "",
      libexec: LIBEXEC,
      call: site.api.call.bind(site.api),
      retryMs: 200,
    };
    const open = async () => ({
      session,
      backups: await repository.list(),
      [Symbol.asyncDispose]: async () => {},
    });
    await runRestoreJob({ api: site.api, node, clock: systemClock }, open, stop.signal);
    return (await site.record()).restore ?? expect.fail();
  }

  async function request(backup: string, path = "home/ada", at = new Date()): Promise<void> {
    await sh("rm -rf /new/home; mkdir -p /new/{home,system}");
    const progress = {
      runs: 0,
      failures: 0,
      step: "",
      steps: [],
      stepCount: 0,
      renewedAt: at.toISOString(),
    };
    const restore = { id: randomUUID(), node: "n-a", request: { backup, path, to: "home/ada" }, ...progress };
    await changeRecord(site.api, (live) => live && { ...live, restore });
  }

  /** Overwrites 16 bytes of each blob. */
  async function damage(...wanted: readonly string[]): Promise<void> {
    const restic = `RESTIC_PASSWORD=${password} restic --no-cache --no-lock -r '/nas/my backups'`;
    const indexes = await sh(`for id in $(${restic} list index); do ${restic} cat index $id; echo; done`);
    type Index = { packs: { id: string; blobs: { id: string; offset: number }[] }[] };
    for (const { id, blobs } of indexes
      .split("\n")
      .filter(Boolean)
      .flatMap((line) => (JSON.parse(line) as Index).packs))
      for (const { offset } of blobs.filter((one) => wanted.includes(one.id)))
        await sh(
          `pack=$(ls ${PACKS}/${id}); dd if=/dev/zero of="$pack" bs=1 count=16 seek=${offset + 16} conv=notrunc; rm -rf /var/cache/cluster-os-backup/*`,
        );
  }
  const blobOf = (path: string): Promise<string> => sh(`sha256sum <${path} | cut -c-64`);

  before(async () => {
    site = await openSite();
    password = (await setUpSftp(site)).recoveryPassword;
    await sh(`mount -o remount,size=200m /nas; ${FILL}`);
    repository = await openRepository(site.api);
  });

  it("do not count while unfinished, and continue without reading a finished part again", async () => {
    expect(await interrupt(3)).to.include("power cut");
    const record = await site.record();
    expect(record.unfinished?.parts).to.have.length(2);
    expect(record.lastSuccess).to.equal(undefined);
    expect(await repository.list()).to.deep.equal([]);
    expect(isBackupDue({ target: SFTP_TARGET, schedule: "02:00" }, record, "n-b", Date.now())).to.equal(true);

    const files = Number(await sh(`find ${HOME} -type f -printf x | wc -c`));
    const { lastSuccess, unfinished } = await backUp("due", { node: "n-b" });
    const { parts, isComplete } = await newest();
    expect(parts.slice(0, 2).map(({ id }) => id.slice(0, 12))).to.deep.equal(record.unfinished?.parts);
    // Each part also holds its list of hard links, and the last snapshot the state.
    expect(lastSuccess).to.include({ files: files + parts.length + 1, filesRead: files + parts.length + 1 });
    expect([isComplete, unfinished]).to.deep.equal([true, undefined]);
    expect(Math.max(...parts.map((part) => part.files))).to.be.below(16);
    expect((await repository.snapshots()).snapshots).to.have.length(parts.length + 1);
  });

  it("read no unchanged file, also if the snapshot of an interrupted one is gone", async () => {
    await sh(`echo new >${HOME}/ada/conda/a`);
    await interrupt(2);
    const { lastSuccess } = await backUp("now", { takeSnapshot: async () => source() });
    expect(lastSuccess?.filesRead).to.equal((await newest()).parts.length + 1);
  });

  it("can be read by plain restic, which does not take a part for the whole", async () => {
    const { time } = await newest();
    const restic = `RESTIC_PASSWORD=${password} restic --no-cache --no-lock -r '/nas/my backups'`;
    await sh(`for id in $(${restic} snapshots --compact --tag backup-${time.replace(".000", "")} | grep -oE '^[0-9a-f]{8}'); do
      ${restic} restore $id --include ${HOME}/ada --target /out; done; diff -r --no-dereference /out${HOME}/ada ${HOME}/ada`);
    expect(await sh(`${restic} dump latest /var/lib/cluster-os-backup/state/state.json`)).to.equal("{}");
    expect(await failureOf(sh(`${restic} restore latest:${HOME} --target /none`))).to.include("not found");
  });

  it("are restored with their hard links, by another server after a shutdown, without a finished part's download", async () => {
    const { id, parts } = await newest();
    await request(id);
    const [stop, fetched] = [new AbortController(), [] as string[]];
    const restic: Restic = (args, ...rest) => {
      if (fetched.length === 2 && !stop.signal.aborted) {
        stop.abort();
        return Promise.reject(new Error("stopped"));
      }
      fetched.push(args[3] ?? "");
      return repository.run(args, ...rest);
    };
    expect(await runJob("n-a", restic, stop))
      .to.include({ stepCount: 2 })
      .and.not.have.property("result");
    expect(await runJob("n-b", restic), "while the first server may be alive").to.include({ node: "n-a" });
    await changeRecord(
      site.api,
      (live) =>
        live?.restore && {
          ...live,
          restore: { ...live.restore, renewedAt: new Date(Date.now() - 600_000).toISOString() },
        },
    );
    expect((await runJob("n-b", restic)).result).to.deep.equal({ damaged: 0, problems: 0 });
    expect(fetched).to.deep.equal(parts.map((part) => part.id).slice(0, fetched.length));
    expect(await listing("/new/home/ada")).to.equal(await listing(`${HOME}/ada`));
  });

  it("are restored once a check that holds the lock has been killed", async () => {
    const { args, env } = repository.connection;
    const check = execa("restic", [...args, "check", "--read-data", "--limit-download=1"], {
      env,
      reject: false,
    });
    await sh("until ls /nas/my*/locks | grep -qxE '[0-9a-f]{64}'; do sleep 0.1; done");
    await request((await newest()).id, "home/ada/work");
    const restic: Restic = async (words, ...rest) => {
      if (words[0] === "unlock" && check.kill("SIGKILL")) await check;
      return repository.run(words, ...rest);
    };
    expect((await runJob("n-a", restic)).result).to.deep.equal({ damaged: 0, problems: 0 });
    expect((await check).signal).to.equal("SIGKILL");
  });

  it("are not restored unasked days after an interruption", async () => {
    await request((await newest()).id, "home/ada/work", new Date(Date.now() - 4 * 86_400_000));
    expect((await runJob()).result?.error).to.include("repeat the command");
    expect(await sh("ls /new/home")).to.equal("");
  });

  it("are not put in place after a cancellation", async () => {
    await request((await newest()).id, "home/ada/flat/7");
    const result = { error: "cancelled" };
    const restic: Restic = async (...call) => {
      await repository.run(...call);
      await changeRecord(
        site.api,
        (live) => live?.restore && { ...live, restore: { ...live.restore, result } },
      );
      // The unit reads the record every three seconds.
      await sh("sleep 8");
    };
    expect((await runJob("n-a", restic)).result).to.deep.equal(result);
    expect(await sh("ls /new/home")).to.equal("");
  });

  it("are restored although an index file and another snapshot are damaged", async () => {
    const { id } = await newest();
    await request(id, "home/ada/flat/8");
    await sh(`cd /nas/my*; echo bad >snapshots/${"0".repeat(64)}; rm -rf /var/cache/cluster-os-backup/*
      dd if=/dev/zero of=index/$(ls index | head -1) bs=1 count=16 seek=40 conv=notrunc`);
    expect((await runJob()).result).to.deep.equal({ damaged: 0, problems: 0 });
    expect(await sh("cat /new/home/ada; rm /nas/my*/snapshots/00000000*")).to.equal("flat 8");
  });

  it("withhold and list damaged files under all their names, with the backup that has them whole", async () => {
    const older = await newest();
    const odd = [String.raw`$'not\xffutf8'`, String.raw`$'new\nline'`, "'$HOME '", "'*'"].map(
      (name) => `${HOME}/ada/odd/${name}`,
    );
    const changed = [...odd, `${HOME}/ada/work/lib1`];
    for (const path of changed) await sh(`head -c 100 /dev/urandom >${path}`);
    await backUp();
    await damage(...(await Promise.all([...changed, `${HOME}/ada/flat/7`].map(blobOf))));
    await request((await newest()).id);
    expect((await runJob()).result).to.deep.equal({ damaged: 8, problems: 0 });
    const lines = (await report()).split("\n");
    expect(lines.filter((line) => line.includes(`backup ${older.id.slice(0, 8)} of`))).to.have.length(7);
    expect(lines).to.include(`"${HOME}/ada/flat/7" is damaged, and no older backup has it whole`);
    expect(lines.join())
      .to.include(String.raw`odd/new\nline"`)
      .and.include("conda/envs/1");
    const differences = (await sh(`diff -rq --no-dereference ${HOME}/ada /new/home/ada | cat -v`)).split(
      "\n",
    );
    expect(differences.filter((line) => line !== "line").map((line) => line.slice(0, 12))).to.deep.equal(
      Array(8).fill("Only in /srv"),
    );
    expect(describeBackups(await site.record(), Date.now())).to.include(
      "is damaged; run `cluster-os backup repair`",
    );
    // The repair cannot save these again.
    await sh(`rm ${odd.join(" ")}`);
  });

  it("restore the rest if a directory is damaged and a pack is missing", async () => {
    await sh(`cd ${HOME}; mkdir -p zoe/{intact,tree}; echo a >zoe/intact/a; echo b >zoe/tree/b`);
    await backUp();
    await sh(`head -c 1M /dev/urandom >${HOME}/zoe/large`);
    await backUp();
    const { id, parts } = await newest();
    await sh(`rm "$(ls -S ${PACKS}/* | head -1)"`);
    const lines: string[] = [];
    for (const part of parts)
      await repository
        .run(["cat", "tree", `${part.id}:${HOME}/zoe`], (line) => void lines.push(line))
        .catch(() => undefined);
    await damage(/"name":"tree".*?"subtree":"(\w+)"/.exec(lines.join())?.[1] ?? "");
    await request(id, "home/zoe");
    expect((await runJob()).result).to.deep.equal({ damaged: 2, problems: 0 });
    expect(await report()).to.match(/zoe\/large" is damaged.*\n.*zoe\/tree" is damaged/);
    expect(await sh("cd /new/home/ada; find . | sort")).to.equal(".\n./intact\n./intact/a");
  });

  it("restore the same from a full target once an unfinished repair has dropped that pack", async () => {
    await repository.run(["repair", "index"]);
    await sh("cat /dev/zero >/nas/filler || true");
    await request((await newest()).id, "home/zoe");
    expect((await runJob()).result).to.deep.equal({ damaged: 2, problems: 0 });
    expect(await report()).to.match(/zoe\/large" is damaged.*\n.*zoe\/tree" is damaged/);
    expect(await sh("rm /nas/filler; cd /new/home/ada; find . | sort")).to.equal(".\n./intact\n./intact/a");
  });

  it("are repaired, and no backup keeps a file with a hole", async () => {
    const before = await repository.list();
    const record = await backUp("repair");
    expect(describeBackups(record, Date.now())).to.not.include("damaged");
    expect(record.warnings.join()).to.include("lost-files");
    expect(await sh("cat /var/lib/cluster-os-backup/lost-files")).to.include(String.raw`odd/not\xffutf8`);
    const after = await repository.list();
    expect(after.slice(0, before.length).map(({ isComplete }) => isComplete)).to.deep.equal([
      true,
      true,
      false,
      true,
      true,
    ]);
    await request(after[2]?.id ?? "");
    expect((await runJob()).result).to.deep.equal({ damaged: 0, problems: 0 });
    await sh(`diff -r --no-dereference ${HOME}/ada /new/home/ada`);
    await request((await newest()).id, "home/zoe");
    await runJob();
    await sh(`diff -r ${HOME}/zoe /new/home/ada`);
    expect((await backUp("check")).damage).to.equal(undefined);
  });

  it("are incomplete without one of their parts, and are then kept apart from complete ones", async () => {
    const { id, time, parts } = await newest();
    await repository.run(["forget", parts[1]?.id ?? ""]);
    await request(id);
    expect((await runJob()).result).to.include({ damaged: 1 });
    expect(await report()).to.include("has lost its part from");
    await backUp("check");
    const { snapshots, backups } = await repository.snapshots();
    const marked = backups.find((one) => one.time === time);
    expect(snapshots.find((one) => one.id === marked?.id)?.tags).to.include("incomplete");
  });

  it("keep a snapshot that cannot be read, or is read wrongly once", async () => {
    const file = `'/nas/my backups/snapshots/${(await newest()).id}'`;
    await sh(`cp -p ${file} /intact; chmod 0 ${file}; rm -rf /var/cache/cluster-os-backup/*`);
    await removeCorruptSnapshots(repository).catch(() => undefined);
    await sh(`cmp /intact ${file}; chmod 600 ${file}; echo bad >${file}`);
    const snapshots: Repository["snapshots"] = (...flags) =>
      repository.snapshots(...flags).finally(() => sh(`cat /intact >${file}`));
    expect(await removeCorruptSnapshots({ ...repository, snapshots })).to.deep.equal([]);
    await sh(`cmp /intact ${file}`);
  });

  it("are repaired if snapshots are corrupt, and count as complete only if the cache had those", async () => {
    const { time, parts } = await newest();
    const other =
      (await repository.list()).findLast((one) => one.isComplete && one.time !== time) ?? expect.fail();
    const [lost, cached] = [parts.at(-1)?.id ?? "", other.parts[0]?.id ?? ""];
    await sh(
      `cd /nas/my*/snapshots; echo bad | tee ${lost} ${cached}; rm /var/cache/cluster-os-backup/*/snapshots/*/${lost}`,
    );
    const { warnings, damage } = await backUp("repair");
    expect([warnings.length, damage]).to.deep.equal([1, undefined]);
    expect(warnings[0]).to.include(`deleted the corrupt snapshot ${lost.slice(0, 8)}`);
    const { backups, isWhole } = await repository.snapshots("--no-cache");
    const isComplete = (at: string) => backups.find((one) => one.time === at)?.isComplete;
    expect([isWhole, isComplete(time), isComplete(other.time)]).to.deep.equal([true, false, true]);
  });

  it("continue an interrupted weekly check, and prune once no restore is unfinished", async () => {
    await request((await newest()).id);
    const interrupted = { lastCheck: undefined, checking: { done: 2, of: 3 } };
    await changeRecord(site.api, (live) => live && { ...live, ...interrupted });
    await sh(
      `cp /usr/bin/restic /restic; printf '#!/bin/sh\\necho "$*" >>/calls; exec /restic "$@"' >/usr/bin/restic`,
    );
    expect(await backUp()).to.include({ isPruneDue: true });
    expect(await sh("cat /calls")).to.not.include(" forget ");
    await changeRecord(site.api, (live) => live && { ...live, restore: undefined });
    expect(await backUp()).to.not.have.any.keys("checking", "isPruneDue");
    expect(await sh("grep -oE 'subset=.*| prune$' /calls")).to.equal("subset=25/36\n prune");
  });
});
