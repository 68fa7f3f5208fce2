import { mkdirSync, mkdtempDisposableSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { delay, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { execa } from "execa";

const PROGRAM = join(import.meta.dirname, "../../../infra/systemd/libexec/storage-disk-watch");
const DAEMONS = [
  "kubepods.slice",
  "system.slice/kubelet.service",
  "system.slice/cluster-os-node-agent.service",
  "system.slice/cluster-os-ceph-osd.service",
  "system.slice/system-cluster\\x2dos\\x2dceph\\x2dosd.slice",
];
const OTHERS = [
  "system.slice/cluster-os-storage-disk-watch.service",
  "system.slice/cluster-os-wireguard.service",
  "system.slice/cluster-os-ceph-fuse@shared.service",
  "system.slice/slurmstepd.scope",
  "system.slice/ssh.service",
];

describe("storage-disk-watch", () => {
  it("freezes the daemons only while a read hangs", async function () {
    this.timeout(120_000);
    using directory = mkdtempDisposableSync(join(tmpdir(), "disk-watch-"));
    const at = (...names: string[]): string => join(directory.path, ...names);
    const groups = [...DAEMONS, ...OTHERS];
    for (const group of groups) {
      mkdirSync(at(group), { recursive: true });
      writeFileSync(at(group, "cgroup.freeze"), "0");
    }
    const frozen = (): string[] =>
      groups.filter((group) => readFileSync(at(group, "cgroup.freeze"), "utf8") === "1");
    const until = (what: string, check: () => boolean) => waitFor(check, { what, timeoutMs: 50_000 });
    const watch = execa(PROGRAM, [at("probe"), directory.path, "3"], { reject: false });
    try {
      await delay(4000);
      expect(frozen()).to.deep.equal([]);
      // Opening a pipe blocks until it has a writer.
      await execa("mkfifo", [at("pipe")]);
      renameSync(at("pipe"), at("probe"));
      await until("the freeze", () => frozen().join() === DAEMONS.join());
      renameSync(at("probe"), at("pipe"));
      await (await open(at("pipe"), "r+")).close();
      await until("the thaw", () => frozen().length === 0);
    } finally {
      watch.kill();
      await watch;
    }

    writeFileSync(at("kubepods.slice/cgroup.freeze"), "1");
    await execa(PROGRAM, [at("probe"), directory.path, "0"]);
    expect(frozen()).to.deep.equal([]);
  });
});
