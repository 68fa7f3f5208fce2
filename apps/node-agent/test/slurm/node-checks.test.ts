import { chmod, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  MPI_NETWORK_PATH,
  MPI_PEERS_PATH,
  SLURM_HEALTH_PATH,
  slurmConfigObject,
  type SlurmClusterObject,
} from "@cluster-os/api";
import { expect } from "chai";
import { diskProblem } from "../../src/roles/slurm/checks/health.ts";
import { CheckedHost } from "../../src/roles/slurm/checks/host.ts";
import { NodeChecks } from "../../src/roles/slurm/checks/node-checks.ts";
import type { SlurmObjects } from "../../src/roles/slurm/objects.ts";
import { NEVER } from "../triggers.ts";

const ADDRESS = "0000:01:00.0";
const DEVICE = `sys/bus/pci/devices/${ADDRESS}`;
const withGres = (text: string) => ({
  config: slurmConfigObject("default", { hash: "", files: { "gres.conf": text }, nodes: {} }),
});
const FOR_JOBS = withGres("NodeName=n-a Name=gpu File=/dev/nvidia0 Type=t4\n");

describe("slurm: node checks", () => {
  let root: string;
  let host: CheckedHost;

  /** One pass of a node-agent that has just started. */
  async function check(objects: SlurmObjects) {
    const checks = new NodeChecks({
      host,
      kube: { seen: () => objects, changed: NEVER },
      reportChanged: NEVER,
      self: async () => ({ name: "n-a" }),
      report: () => undefined,
    });
    for (const { round } of checks.loops()) await round(new AbortController().signal);
    return checks.status();
  }

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), "node-checks-"));
    host = new CheckedHost(root);
    await host.write(`${DEVICE}/vendor`, "0x10de");
    await host.write(`${DEVICE}/class`, "0x030200");
    await symlink("../nvidia", join(root, DEVICE, "driver"));
    await host.write(`proc/driver/nvidia/gpus/${ADDRESS}/information`, "Device Minor: 0\n");
    await host.write("dev/nvidia0", "");
  });
  afterEach(() => rm(root, { recursive: true }));

  it("report a missing GPU that gres.conf has since dropped, until it returns", async () => {
    expect(await check(FOR_JOBS)).to.deep.equal({});
    await rm(join(root, "dev/nvidia0"));
    expect((await check(withGres(""))).healthProblem).to.include("has lost its driver");
    expect(await host.read(SLURM_HEALTH_PATH)).to.include(ADDRESS);
    await host.write("dev/nvidia0", "");
    expect(await check(withGres(""))).to.deep.equal({});
  });

  it("find a GPU that has fallen off the bus, unless it is the pods'", async () => {
    await writeFile(join(root, DEVICE, "config"), Buffer.alloc(64, 0xff));
    expect((await check(FOR_JOBS)).healthProblem).to.include("PCI bus");
    expect(await check(withGres("NodeName=n-a Name=withheld File=/dev/nvidia0\n"))).to.deep.equal({});
  });

  for (const [script, fault] of [
    ["echo 41", undefined],
    ["exit 15", "makes nvidia-smi fail with exit code 15"],
    ["echo '[GPU requires reset]'", "needs a reset"],
  ] as const)
    it(`evaluate the result of nvidia-smi: ${script}`, async () => {
      await host.write("usr/bin/nvidia-smi", `#!/bin/sh\n${script}\n`);
      await chmod(join(root, "usr/bin/nvidia-smi"), 0o755);
      expect((await check(FOR_JOBS)).healthProblem).to.equal(
        fault && `GPU ${ADDRESS} (/dev/nvidia0) ${fault}`,
      );
    });

  it("need more room to resume than to stay in service, and count inodes", () => {
    const disk = { sizeBytes: 2 ** 35, freeBytes: 100 * 2 ** 20, freeInodes: undefined };
    expect(diskProblem("/spool", disk, false)).to.equal(undefined);
    expect(diskProblem("/spool", disk, true)).to.equal("the disk of /spool is full");
    expect(diskProblem("/spool", { ...disk, freeInodes: 0 }, false)).to.include("inodes");
  });

  it("apply Direct, and revert as soon as the spec does", async () => {
    const lan = { address: "192.0.2.1", subnet: "192.0.2.0/24" };
    host.lans = async () => [{ name: "eno1", ...lan }];
    const status = { mpiNetwork: { subnet: lan.subnet, addresses: ["192.0.2.2"] } };
    const using = (mpiNetwork: string) =>
      check({ cluster: { spec: { mpiNetwork }, status } as SlurmClusterObject });
    const files = () => Promise.all([MPI_NETWORK_PATH, MPI_PEERS_PATH].map((path) => host.read(path)));
    expect(await using("Direct")).to.deep.equal({ lanAddresses: [lan] });
    expect(await files()).to.deep.equal(["eno1 192.0.2.0/24 61000 61999\n", "192.0.2.2\n"]);
    expect(await using("Mesh")).to.deep.equal({});
    expect(await files()).to.deep.equal(["", ""]);
  });
});
