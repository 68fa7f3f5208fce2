import { createHash } from "node:crypto";
import { join } from "node:path";
import { backupProblems, type BackupReason } from "@cluster-os/api";
import { waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { execa } from "execa";
import { formatDisk } from "../../src/drivers/format-disk.ts";
import { openRepository } from "../../src/drivers/repository.ts";
import type { RunMode } from "../../src/drivers/run.ts";
import { storeSecret } from "../../src/drivers/store.ts";
import { failureOf, openSite, setUpSftp, sh, sourceAt, type Site } from "./site.ts";

const SERVE = join(import.meta.dirname, "../../../../infra/systemd/libexec/backup-disk");
const DISK = { node: "n-c", url: "http://127.0.0.1:295/", password: "secret" };
const HOME = "/srv/cluster-os/home";

describe("backups under faults", function () {
  this.timeout(900_000);
  let site: Site;
  let password: string;
  const open = () => openRepository(site.api, { openDisk: async () => DISK });

  async function expectFailure(reason: BackupReason, mode?: RunMode): Promise<void> {
    const message = await failureOf(site.backUp(mode));
    expect(
      backupProblems(await site.record()).map((one) => one.reason),
      message,
    ).to.deep.equal([reason]);
  }

  async function expectReadable(): Promise<void> {
    await using repository = await open();
    const lines: string[] = [];
    await repository.run(["dump", "latest", `${HOME}/thesis`], (line) => void lines.push(line));
    expect(lines).to.deep.equal(["thesis"]);
  }

  before(async () => {
    site = await openSite(async () => DISK);
    password = (await setUpSftp(site)).recoveryPassword;
    await site.backUp();
  });

  it("creates no repository where one has disappeared", async () => {
    await sh("mv /nas/my* /nas/away");
    await expectFailure("TargetMissing");
    await sh("mv -T /nas/away '/nas/my backups'");
  });

  it("reports a wrong password, and setup accepts only the right one", async () => {
    await storeSecret(site.api, { password: "other" });
    await expectFailure("WrongPassword");
    expect(await failureOf(site.setUp({}))).to.include("password is wrong");
    expect((await site.setUp({}, password)).backups).to.have.length(1);
  });

  it("rejects a new host key until its fingerprint is given", async () => {
    const hostKey =
      await sh(`rm /host-key*; ssh-keygen -q -t ed25519 -N '' -f /host-key; kill -HUP $(cat /run/sshd.pid)
      until ssh-keyscan -t ed25519 -p 2222 127.0.0.1 | grep -qF $(cut -d' ' -f2 /host-key.pub); do sleep 1; done
      ssh-keygen -lf /host-key | cut -d' ' -f2`);
    await expectFailure("AccessDenied");
    expect(await failureOf(site.setUp({}))).to.include("not the pinned one");
    expect(await failureOf(site.setUp({ hostKey: "SHA256:x" }))).to.include(hostKey);
    await site.setUp({ hostKey });
  });

  it("reports a full server, which stays readable", async () => {
    await sh(`head -c 12M /dev/urandom >${HOME}/large`);
    await expectFailure("TargetFull");
    await sh(`rm ${HOME}/large; cat /dev/zero >/nas/filler || true`);
    await expectFailure("TargetFull");
    await expectReadable();
    await sh("rm /nas/filler");
    expect((await site.backUp("check")).failures).to.deep.equal([]);
  });

  it("blames a full system disk on the server, and keeps the uploads", async () => {
    const before = await sh("ls /nas/my*/data/*/");
    await sh("mount -t tmpfs -o size=4M tmpfs /var/cache/cluster-os-backup");
    expect(await failureOf(site.backUp())).to.include("system disk has only");
    await sh(
      "umount /var/cache/cluster-os-backup; mount -t tmpfs -o size=300M tmpfs /var/cache/cluster-os-backup",
    );
    const exportState = async () => {
      await sh(
        `head -c 4M /dev/urandom >${HOME}/large; fallocate -l 298M /var/cache/cluster-os-backup/filler`,
      );
      return { warnings: [] };
    };
    expect(await failureOf(site.backUp("now", { exportState }))).to.include("system disk is full");
    await sh(`umount /var/cache/cluster-os-backup; rm ${HOME}/large`);
    expect(backupProblems(await site.record()).map(({ reason }) => reason)).to.deep.equal(["Failed"]);
    expect(await sh("ls /nas/my*/data/*/")).to.equal(before);
  });

  it("expires only the backups of this cluster and file system, despite a stale lock", async () => {
    await using repository = await open();
    const { host, connection, run, list } = repository;
    for (const [day, name, tag] of [
      [1, "cluster-os-old", "fs-a"],
      [2, host, "fs-old"],
      [3, host, "fs-a"],
    ] as const)
      for (const hour of [10, 11, 12])
        await run(["backup", `--host=${name}`, `--tag=${tag}`, `--time=2020-01-0${day} ${hour}:00:00`, HOME]);
    const holder = execa("restic", [...connection.args, "backup", "--stdin"], {
      env: connection.env,
      reject: false,
    });
    await sh("until ls /nas/my*/locks | grep -qxE '[0-9a-f]{64}'; do sleep 0.1; done");
    expect((await site.backUp()).warnings.join()).to.include("in use");
    holder.kill("SIGKILL");
    await holder;
    expect((await site.backUp()).warnings).to.deep.equal([]);
    const days = (await list()).filter(({ time }) => time < "2021").map(({ time }) => time[9]);
    expect(days.join("")).to.equal("11122233");
  });

  it("finds a change that keeps size and mtime, and reads nothing where a client renumbers inodes", async () => {
    const write = (text: string) => sh(`echo ${text} >${HOME}/same; touch -d 2020-01-01 ${HOME}/same`);
    await write("a").then(() => site.backUp());
    expect((await write("b").then(() => site.backUp())).lastSuccess?.filesRead).to.equal(2);
    await sh("cp -a /srv/cluster-os /snap/copy");
    const takeSnapshot = async () => ({ ...sourceAt("/snap/copy"), hasStableInodes: false });
    expect((await site.backUp("now", { takeSnapshot })).lastSuccess?.filesRead).to.equal(1);
  });

  it("marks a backup that lacks a file", async () => {
    await sh(`mkdir -p ${HOME}/deep/${`${"x".repeat(250)}/`.repeat(17)}`);
    await expectFailure("Incomplete");
    await sh(`rm -r ${HOME}/deep`);
    await using repository = await open();
    expect((await repository.list()).at(-1)).to.include({ isComplete: false });
  });

  it("reports damage until a full check passes", async () => {
    const pack = await sh("ls -tr /nas/my*/data/*/* | head -1");
    await sh(`cp '${pack}' /intact; echo damaged | dd of='${pack}' bs=1 seek=20 conv=notrunc`);
    await expectFailure("Damaged", "check");
    expect((await site.backUp()).damage).to.include({ reason: "Damaged" });
    await sh(`cp /intact '${pack}'`);
    expect(backupProblems(await site.backUp("check"))).to.deep.equal([]);
  });

  it("formats a disk after confirmation, serves it with a login, and reports when it is full or gone", async () => {
    const device = await sh(
      "for n in {0..255}; do mknod /dev/loop$n b 7 $n; done; echo data >/disk; truncate -s 2G /disk; losetup --find --show /disk",
    );
    try {
      expect(await failureOf(formatDisk(device, async () => false))).to.include("nothing was erased");
      expect([
        await formatDisk(device, async () => true),
        await formatDisk(device, async () => true),
      ]).to.deep.equal([true, false]);
      // A lab on this host would find the label.
      await sh(`e2label ${device} test; mkdir /serve; touch -d tomorrow /serve/request
        echo 'backup:{SHA}${createHash("sha1").update(DISK.password).digest("base64")}' >/serve/htpasswd`);
      const server = execa("setpriv", ["--no-new-privs", SERVE, "/serve", device, "127.0.0.1:295"]);
      const response = await waitFor(() => fetch(DISK.url, { method: "HEAD" }).catch(() => undefined), {
        what: "rest-server",
        timeoutMs: 120_000,
      });
      expect(response.status).to.equal(401);
      expect(await site.setUp({ target: "disk" })).to.include({ recoveryPassword: password });
      expect(await sh("cat /serve/used")).to.match(/^\d$/);
      const { warnings } = await site.backUp("now", { openDisk: async () => ({ ...DISK, usedPercent: 90 }) });
      expect(warnings.join()).to.include("the backup disk is 90% full");
      await sh(`cd /serve/disk/restic/snapshots; cp -p $(ls | head -1) ${"0".repeat(64)}`);
      expect((await site.backUp("repair")).warnings.join()).to.include(
        "deleted the corrupt snapshot 00000000",
      );
      await sh(
        `head -c 12M /dev/urandom >${HOME}/large; fallocate -l $(($(df --output=avail /serve/disk | tail -1) - 4000))K /serve/disk/filler`,
      );
      await expectFailure("TargetFull");
      await expectReadable();
      await sh("touch -d yesterday /serve/request");
      await server;
      await expectFailure("TargetMissing");
    } finally {
      await sh(`losetup --detach ${device}`);
    }
  });
});
