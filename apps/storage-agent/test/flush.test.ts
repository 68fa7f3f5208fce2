/** The kernel client's counters and settings are files in a temporary directory, and a script stands in for `sync`. */
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { DIRTY_LIMIT_BYTES, limitDirtyPages } from "../src/mount/dirty-limit.ts";

const PROGRAM = join(import.meta.dirname, "../../../infra/systemd/libexec/storage-flush");
const STATS = "sys/kernel/debug/bdi/ceph-1/stats";

describe("unwritten data", function () {
  this.timeout(60_000);
  let prefix: string;
  const put = (path: string, text: string): void => {
    mkdirSync(dirname(join(prefix, path)), { recursive: true });
    writeFileSync(join(prefix, path), text, { mode: 0o755 });
  };
  const flush = (sync: string, ...args: string[]) => {
    put("bin/sync", `#!/bin/sh\n${sync}\n`);
    return execa(PROGRAM, ["--prefix", prefix, ...args], {
      cwd: prefix,
      env: { PATH: `${prefix}/bin:/usr/bin:/bin` },
      reject: false,
    });
  };

  beforeEach(() => {
    prefix = mkdtempSync(`${tmpdir()}/storage-flush-`);
    put("proc/self/mountinfo", `2 1 0:2 / ${prefix}/srv/cluster-os rw shared:1 - ceph x rw\n`);
    put(STATS, "BdiWriteback:   3 kB\nBdiReclaimable:   1 kB\nBdiWritten:   0 kB\n");
  });
  afterEach(() => rmSync(prefix, { recursive: true }));

  it("is awaited beyond the stall limit while it is being written", async () => {
    // Each read of this FIFO returns a higher count.
    rmSync(join(prefix, STATS));
    await execa("mkfifo", [join(prefix, STATS)]);
    const counts = `n=0; while n=$((n+1)); do
      { echo "BdiWritten: $n kB"; mkfifo next; mv next ${STATS}; } >${STATS}; [ $n != 5 ] || touch written; done`;
    const kernel = execa("sh", ["-c", counts], { cwd: prefix, reject: false });
    const result = await flush("until [ -e written ]; do sleep 0.1; done", "--stall=0", "--wait-for-others");
    kernel.kill();
    await kernel;
    expect(result).to.include({ exitCode: 0, stderr: "" });
  });

  for (const [sync, stall, message] of [
    ["exec sleep 60", 0, "4096 bytes are unwritten"],
    ["exit 1", 90, "reports an error"],
  ] as const)
    it(`is reported when the flush fails: ${message}`, async () => {
      const { exitCode, stderr } = await flush(sync, `--stall=${stall}`);
      expect(stderr).to.include(message);
      expect(exitCode).to.equal(1);
    });

  it("may be only a file's size, so a slow metadata server is awaited while the monitors have a quorum", async () => {
    put(STATS, "BdiWriteback:   0 kB\nBdiWritten:   0 kB\n");
    const monitor = createServer((socket) => socket.end()).listen(0, "127.0.0.1");
    await once(monitor, "listening");
    const { port } = monitor.address() as AddressInfo;
    put("var/lib/cluster-os-storage/ceph.conf", `mon_host = [v2:127.0.0.1:${port}]\n`);
    // The idle limit is a sixth of --stall.
    const withQuorum = await flush("exec sleep 3", "--stall=12").finally(() => monitor.close());
    expect(withQuorum).to.include({ exitCode: 0, stderr: "" });
    expect((await flush("exec sleep 11", "--stall=12")).stderr).to.include("Ceph does not respond");
  });

  it("is limited strictly on CephFS only, with a minimum, and by a ratio where Linux accepts no size", async () => {
    const expected = {
      "ceph-1/max_bytes": DIRTY_LIMIT_BYTES,
      "ceph-1/strict_limit": 1,
      "ceph-1/min_ratio": 0,
      "ceph-1/min_bytes": DIRTY_LIMIT_BYTES / 2,
      "ceph-2/min_ratio": 0,
      "ceph-2/max_ratio": 10,
      "ceph-2/strict_limit": 1,
      "8:0/strict_limit": 0,
    };
    for (const path of Object.keys(expected)) put(`bdi/${path}`, "0");
    await limitDirtyPages(`${prefix}/bdi`);
    for (const [path, value] of Object.entries(expected))
      expect(readFileSync(`${prefix}/bdi/${path}`, "utf8"), path).to.equal(String(value));
  });
});
