import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { staticFilesOf } from "../deb/static-files.ts";

const SYSCTL = "/usr/lib/systemd/systemd-sysctl";
const FILE = join(staticFilesOf("cluster-os"), "usr/lib/sysctl.d/zz-cluster-os-loopback.conf");

describe("a node on which IPv6 is disabled", () => {
  it("keeps ::1 for sshd's X11 forwarding, and nothing else", async function () {
    if (process.getuid?.() !== 0 || !existsSync(SYSCTL)) return this.skip();
    const site = ["all", "default", "lo"].map((name) => `net.ipv6.conf.${name}.disable_ipv6=1\n`).join("");
    const script = `ip link set lo up; ip link add name lan up type veth; ip link set veth0 up
      cat | "$0" /dev/stdin "$@"; cut -c-32 /proc/net/if_inet6`;
    const addresses = async (...files: string[]): Promise<string> =>
      (await execa("unshare", ["--net", "sh", "-ec", script, SYSCTL, ...files], { input: site })).stdout;
    expect([await addresses(), await addresses(FILE)]).to.deep.equal(["", "1".padStart(32, "0")]);
  });
});
