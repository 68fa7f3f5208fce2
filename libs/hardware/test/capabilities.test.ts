import { mkdir, mkdtemp, rm, statfs, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { NodeCapabilities } from "@cluster-os/api";
import { expect } from "chai";
import { countCpus, hostArchitecture, readCapabilities, readVersions } from "../src/index.ts";

const MIB = 2 ** 20;

/** A host's kernel files, by path. "-> x" is a symbolic link. */
type Tree = Readonly<Record<string, string>>;

const pci = (address: string, vendor: string, device: string, pciClass: string): Tree => ({
  [`sys/bus/pci/devices/${address}/vendor`]: `${vendor}\n`,
  [`sys/bus/pci/devices/${address}/device`]: `${device}\n`,
  [`sys/bus/pci/devices/${address}/class`]: `${pciClass}\n`,
});
const disk = (name: string, sectors: number, rotational: 0 | 1, model?: string): Tree => ({
  [`sys/block/${name}/size`]: `${sectors}\n`,
  [`sys/block/${name}/queue/rotational`]: `${rotational}\n`,
  ...(model !== undefined && { [`sys/block/${name}/device/model`]: `${model}   \n` }),
});
const link = (name: string, mtu: number, speed?: string): Tree => ({
  [`sys/class/net/${name}/mtu`]: `${mtu}\n`,
  [`sys/class/net/${name}/address`]: "52:54:00:12:34:56\n",
  ...(speed !== undefined && { [`sys/class/net/${name}/speed`]: `${speed}\n` }),
});

const SERVER: Tree = {
  "sys/devices/system/cpu/online": "0-15\n",
  "proc/meminfo": "MemTotal:       65863240 kB\nMemFree:          100000 kB\n",
  "proc/sys/kernel/osrelease": "6.12.41+deb13-amd64\n",
  "etc/os-release": 'NAME="Debian GNU/Linux"\nPRETTY_NAME="Debian GNU/Linux 13 (trixie)"\n',
  ...pci("0000:00:02.0", "0x8086", "0x4680", "0x030000"),
  ...pci("0000:00:1f.0", "0x8086", "0x7a84", "0x060100"),
  ...pci("0000:04:00.0", "0x1a03", "0x2000", "0x030000"),
  ...pci("0000:41:00.0", "0x1002", "0x740f", "0x038000"),
  ...pci("0000:65:00.0", "0x10de", "0x2330", "0x030200"),
  ...pci("0000:65:00.1", "0x10de", "0x22ba", "0x040300"),
  ...pci("0000:ca:00.0", "0x8086", "0x0bda", "0x038000"),
  "sys/bus/pci/devices/0000:65:00.0/driver": "-> ../../../../bus/pci/drivers/nvidia",
  // The driver numbers devices in discovery order, not in address order.
  "proc/driver/nvidia/gpus/0000:65:00.0/information": "Model: \t\t H100\nDevice Minor: \t 3\n",
  "dev/nvidia3": "",
  "sys/bus/pci/devices/0000:41:00.0/driver": "-> ../../../../bus/pci/drivers/amdgpu",
  // card0 is the integrated GPU.
  "sys/bus/pci/devices/0000:41:00.0/drm/card1/dev": "226:1\n",
  "sys/bus/pci/devices/0000:41:00.0/drm/renderD129/dev": "226:129\n",
  "dev/dri/renderD129": "",
  ...disk("nvme0n1", 2_000_000, 0, "Fast Disk 9000"),
  ...disk("sda", 4_000_000, 1),
  ...disk("sdb", 0, 1, "Card Reader"),
  ...disk("loop0", 100, 0),
  ...disk("zram0", 100, 0),
  ...disk("ram0", 100, 0),
  ...disk("dm-0", 100, 0),
  ...disk("md127", 100, 0),
  ...link("eth0", 1500, "10000"),
  ...link("enp2s0", 9000, "-1"),
  ...link("wlan0", 1500),
  ...link("lo", 65536),
  ...link("cos0", 1420),
  ...link("cni0", 1420),
  ...link("veth12ab", 1420, "10000"),
  "sys/class/net/bonding_masters": "\n",
};

describe("a host's hardware", () => {
  let root: string;

  beforeEach(async () => (root = await mkdtemp(join(tmpdir(), "host-"))));
  afterEach(() => rm(root, { recursive: true }));

  async function writeTree(tree: Tree): Promise<void> {
    for (const [path, content] of Object.entries(tree)) {
      await mkdir(dirname(join(root, path)), { recursive: true });
      if (content.startsWith("-> ")) await symlink(content.slice(3), join(root, path));
      else await writeFile(join(root, path), content);
    }
  }

  it("includes the size of the jobs' temporary disk, in whole GiB", async () => {
    await writeTree({ ...SERVER, "var/lib/slurm-tmp/file": "" });
    const { blocks, bsize } = await statfs(root);
    const { tmpDiskMib = 0 } = await readCapabilities(root);
    expect((blocks * bsize) / MIB - tmpDiskMib).to.be.within(0, 1024);
    expect(tmpDiskMib % 1024).to.equal(0);
  });

  it("is read from /proc and /sys", async () => {
    await writeTree(SERVER);
    expect(await readCapabilities(root)).to.deep.equal({
      architecture: hostArchitecture(),
      cpu: 16,
      cpuTopology: { sockets: 1, cores: 16 },
      memory: `${Math.floor(65863240 / 1024)}Mi`,
      gpus: 3,
      gpuDevices: [
        { address: "0000:00:02.0", vendor: "Intel", device: "0x4680", integrated: true },
        {
          address: "0000:41:00.0",
          vendor: "AMD",
          device: "0x740f",
          driver: "amdgpu",
          file: "/dev/dri/renderD129",
        },
        {
          address: "0000:65:00.0",
          vendor: "NVIDIA",
          device: "0x2330",
          driver: "nvidia",
          file: "/dev/nvidia3",
        },
        { address: "0000:ca:00.0", vendor: "Intel", device: "0x0bda" },
      ],
      disks: [
        { name: "nvme0n1", sizeBytes: 2_000_000 * 512, rotational: false, model: "Fast Disk 9000" },
        { name: "sda", sizeBytes: 4_000_000 * 512, rotational: true },
      ],
      links: [
        { name: "enp2s0", mtu: 9000, mac: "52:54:00:12:34:56" },
        { name: "eth0", mtu: 1500, mac: "52:54:00:12:34:56", speedMbps: 10_000 },
        { name: "wlan0", mtu: 1500, mac: "52:54:00:12:34:56" },
      ],
    });
    expect(await readVersions(root)).to.deep.equal({
      kernel: "6.12.41+deb13-amd64",
      os: "Debian GNU/Linux 13 (trixie)",
    });
  });

  for (const missing of ["proc/driver/nvidia/gpus/0000:65:00.0/information", "dev/nvidia3"])
    it(`has a GPU without a device while there is no ${missing}`, async () => {
      await writeTree(SERVER);
      await rm(join(root, missing));
      const { gpuDevices = [] } = await readCapabilities(root);
      const found = gpuDevices.find(({ vendor }) => vendor === "NVIDIA");
      expect(found).to.include({ driver: "nvidia" }).and.not.have.property("file");
    });

  it("falls back to defaults if all of these files are missing", async () => {
    const nothing = { cpu: 1, memory: "0Mi", gpus: 0, gpuDevices: [], disks: [], links: [] };
    expect(await readCapabilities(root)).to.deep.equal({
      ...nothing,
      architecture: hostArchitecture(),
      cpuTopology: { sockets: 1, cores: 1 },
    });
    expect(await readVersions(root)).to.deep.equal({ kernel: "unknown", os: "Linux" });
  });

  it("counts an ARM64 board whose firmware numbers no socket, or numbers it arbitrarily", async () => {
    for (const socket of [-1, 36]) {
      for (const cpu of [0, 1, 2, 3])
        await writeTree({
          [`sys/devices/system/cpu/cpu${cpu}/topology/physical_package_id`]: `${socket}\n`,
          [`sys/devices/system/cpu/cpu${cpu}/topology/thread_siblings_list`]: `${cpu}\n`,
        });
      expect((await readCapabilities(root)).cpuTopology).to.deep.equal({ sockets: 1, cores: 4 });
    }
  });

  it("counts sockets and cores, without the CPUs that are offline", async () => {
    for (const cpu of [0, 1, 2, 3, 4, 5, 6, 7])
      await writeTree({
        [`sys/devices/system/cpu/cpu${cpu}/topology/physical_package_id`]: `${cpu % 2}\n`,
        [`sys/devices/system/cpu/cpu${cpu}/topology/thread_siblings_list`]: `${cpu % 4},${(cpu % 4) + 4}\n`,
      });
    await writeTree({ "sys/devices/system/cpu/cpu8/online": "0\n" });
    expect((await readCapabilities(root)).cpuTopology).to.deep.equal({ sockets: 2, cores: 4 });
  });

  it("names GPUs, and distinguishes a Ryzen's integrated graphics from discrete cards", async () => {
    await writeTree({
      "usr/share/misc/pci.ids":
        "# IDs\n1002  AMD\n\t164e  Raphael\n\t2204  Other\n10de  NVIDIA\n\t2204  GA102 [GeForce RTX 3090]\n",
      ...pci("0000:01:00.0", "0x10de", "0x2204", "0x030000"),
      ...pci("0000:03:00.0", "0x8086", "0x56a0", "0x030000"),
      ...pci("0000:0e:00.0", "0x1002", "0x164e", "0x030000"),
    });
    const { gpus, gpuDevices = [] } = await readCapabilities(root);
    expect(gpus).to.equal(2);
    expect(gpuDevices.map(({ model }) => model)).to.deep.equal(["GeForce RTX 3090", undefined, "Raphael"]);
    expect(gpuDevices.map(({ integrated }) => integrated)).to.deep.equal([undefined, undefined, true]);
  });

  const cpuLists: readonly [string, number][] = [
    ["0", 1],
    ["0-3", 4],
    ["0-3,8-11", 8],
    ["0,2,4-5", 4],
    ["", 1],
    ["garbage", 1],
  ];
  for (const [online, count] of cpuLists) {
    it(`counts ${count} for the CPU list "${online}"`, async () => {
      await writeTree({ "sys/devices/system/cpu/online": `${online}\n` });
      expect(await countCpus(root)).to.equal(count);
    });
  }

  it("includes CPUs and memory on the real host, and matches the schema", async () => {
    const capabilities = NodeCapabilities.parse(await readCapabilities("/"));
    expect(capabilities.cpu).to.be.greaterThan(0);
    expect(Number.parseInt(capabilities.memory, 10) * MIB).to.be.greaterThan(64 * MIB);
  });
});
