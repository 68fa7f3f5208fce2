import { execFileSync } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";

/** Makes socket(2) fail as it does on a kernel that was booted with ipv6.disable=1. */
const NO_IPV6 = `
#include <errno.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
int socket(int family, int type, int protocol) {
  if (family != AF_INET6) return syscall(SYS_socket, family, type, protocol);
  errno = EAFNOSUPPORT;
  return -1;
}`;

describe("the gossip port on a kernel without IPv6", () => {
  let directory = "";
  before(async () => void (directory = await mkdtemp(join(tmpdir(), "no-ipv6-"))));
  after(() => rm(directory, { recursive: true }));

  it("delivers datagrams and streams over IPv4, and drops messages to IPv6 addresses", function () {
    if (process.getuid?.() !== 0) return this.skip();
    this.timeout(120_000);
    const library = join(directory, "no-ipv6.so");
    execFileSync("gcc", ["-shared", "-fPIC", "-x", "c", "-o", library, "-"], { input: NO_IPV6 });
    const node = [
      process.execPath,
      "--conditions=@cluster-os/source",
      join(import.meta.dirname, "without-ipv6.ts"),
    ];
    const script = 'ip link set lo up && LD_PRELOAD="$0" exec "$@"';
    const printed = execFileSync("unshare", ["--net", "sh", "-c", script, library, ...node], {
      encoding: "utf8",
      timeout: 60_000,
    });
    expect(printed).to.equal("datagram from 127.0.0.1:7946\nstream from 127.0.0.1:7946");
  });
});
