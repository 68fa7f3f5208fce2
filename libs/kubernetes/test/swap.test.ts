import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "chai";

const UNITS = join(import.meta.dirname, "../../../infra/systemd");
const OWN = ["balancer", "bootstrap", "node-agent", "slurmctld", "slurmdbd", "slurmrestd", "wireguard"];
const DEBIAN = ["chrony", "containerd", "munge", "sackd", "slurmd"];

describe("jobs and the cluster's daemons", () => {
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
