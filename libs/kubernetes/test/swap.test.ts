import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";

const UNITS = join(import.meta.dirname, "../../../infra/systemd");
const OWN = ["balancer", "bootstrap", "node-agent", "slurmctld", "slurmdbd", "slurmrestd", "wireguard"];
const DEBIAN = ["chrony", "containerd", "munge", "sackd"];

describe("the cluster's daemons", () => {
  for (const file of [
    ...OWN.map((name) => `cluster-os-${name}.service`),
    ...["k3s", "k3s-agent", "kubelet"].map((name) => `${name}.service`),
    ...DEBIAN.map((name) => `${name}.service.d/cluster-os.conf`),
  ]) {
    it(`use no swap: ${file}`, async () => {
      const sections = (await readFile(join(UNITS, file), "utf8")).split(/^(?=\[)/m);
      expect(sections.find((text) => text.startsWith("[Service]"))).to.match(/^MemorySwapMax=0$/m);
    });
  }
});

describe("jobs", () => {
  /** Runs the swap step of the package's postinst in an empty root, and returns the drop-in that it wrote. */
  async function dropInAfter(...args: string[]) {
    const postinst = await readFile(join(UNITS, "../deb/cluster-os-slurm/postinst"), "utf8");
    const steps = postinst.match(/^ {2}if .*then\n(?: {4}.*\n)+ {2}fi$/gm) ?? [];
    const step = steps.filter((text) => text.includes("MemorySwapMax")).join("\n");
    const root = await mkdtemp(join(tmpdir(), "swap-"));
    try {
      await execa("sh", ["-ec", step, "postinst", ...args], { env: { DPKG_ROOT: root } });
      const file = join(root, "etc/systemd/system/slurmd.service.d/cluster-os-swap.conf");
      return await readFile(file, "utf8").catch(() => undefined);
    } finally {
      await rm(root, { recursive: true });
    }
  }

  it("use no swap on a new installation", async () => {
    expect(await dropInAfter("configure", "")).to.include("\n[Service]\nMemorySwapMax=0\n");
  });

  it("keep their swap on an upgraded node", async () => {
    expect(await dropInAfter("configure", "0.1.0")).to.equal(undefined);
    const shipped = await readFile(join(UNITS, "slurmd.service.d/cluster-os.conf"), "utf8");
    expect(shipped).to.not.include("MemorySwapMax");
  });
});
