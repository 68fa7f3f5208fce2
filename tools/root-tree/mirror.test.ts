import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";

/** The mirrors of the archive and of its security updates, on a host whose apt reports these targets. */
async function mirrorsWith(targets: readonly string[], CLUSTER_OS_DEBIAN_MIRROR = "") {
  const script = 'apt-get() { echo "$TARGETS"; }; . "$0"; debian_sources';
  const env = { TARGETS: targets.join("\n"), CLUSTER_OS_DEBIAN_MIRROR };
  const { stdout } = await execa(
    "bash",
    ["-euo", "pipefail", "-c", script, join(import.meta.dirname, "lib.sh")],
    { env, lines: true },
  );
  return [...new Set(stdout.map((line) => line.split(" ")[1]))];
}

describe("the Debian mirror of a build", () => {
  const HOST = [
    "Debian|cdrom://[Debian 13]/",
    "Debian Backports|http://a.example/",
    "Debian|https://b.example/",
    "Debian-Security|http://c.example/",
  ];

  it("is the host's, unless the environment names one", async () => {
    expect(await mirrorsWith(HOST)).to.deep.equal(["https://b.example/", "http://c.example/"]);
    expect(await mirrorsWith(HOST, "http://d.example/")).to.deep.equal([
      "http://d.example/",
      "http://c.example/",
    ]);
  });

  it("is Debian's default if the host has none that works in a chroot", async () => {
    const defaults = await mirrorsWith([]);
    expect(defaults.join(" ")).to.match(/^http:\S+\/debian http:\S+\/debian-security$/);
    const cloud = ["Debian", "Debian-Security"].map(
      (label) => `${label}|mirror+file:/etc/apt/mirrors/debian.list/`,
    );
    for (const targets of [cloud, ["Ubuntu|http://a.example/"]])
      expect(await mirrorsWith(targets)).to.deep.equal(defaults);
  });
});
