import {
  confinesJobs,
  renderConfig,
  shareOf,
  slurmdVariables,
  type SlurmGpu,
  type SlurmNode,
} from "@cluster-os/slurm";
import { expect } from "chai";
import { node } from "./fixtures.ts";

const RTX: SlurmGpu = {
  address: "0000:01:00.0",
  vendor: "NVIDIA",
  model: "GeForce RTX 3090",
  file: "/dev/nvidia0",
};
const RADEON: SlurmGpu = {
  address: "0000:00:03.0",
  vendor: "AMD",
  device: "0x744c",
  file: "/dev/dri/renderD128",
};
const RYZEN: SlurmGpu = { ...RADEON, model: "Raphael", integrated: true };

function render(hardware: Partial<SlurmNode>, spec: object = {}) {
  const known = [node("n-a", { cpus: 8, topology: { sockets: 1, cores: 4 }, ...hardware })];
  const { files, nodes } = renderConfig("default", { jobConfinement: "Enabled", ...spec }, known);
  const settings = nodes["n-a"] ?? expect.fail("no settings");
  return { files, settings, variables: slurmdVariables("n-a", settings).join("\n") };
}

describe("job confinement", () => {
  it("uses the cgroup plugins, and registers the topology", () => {
    const { files, settings, variables } = render({});
    expect(confinesJobs(files)).to.equal(true);
    expect(files["slurm.conf"]).to.contain("=proctrack/cgroup\n").and.contain("=task/cgroup,task/affinity\n");
    expect(variables).to.contain(
      "CPUs=8 Boards=1 SocketsPerBoard=1 CoresPerSocket=4 ThreadsPerCore=2 CoreSpecCount=2 ",
    );
    expect(variables).to.contain(`JOBS_MEMORY_MIB=${settings.memoryMib}`);
  });

  it("keeps the CPUs and GPUs of an upgraded cluster while it is disabled", () => {
    const intel: SlurmGpu = { ...RYZEN, vendor: "Intel" };
    const { files, variables } = render({ gpus: [RTX, RYZEN, intel] }, { jobConfinement: "Disabled" });
    expect(confinesJobs(files)).to.equal(false);
    expect(variables).to.match(/'CPUs=5 RealMemory=\d+ Feature=x86_64 Gres=gpu:2'"$/);
  });

  it("drops OverMemoryKill, with which slurmd would not start", () => {
    const extraConfiguration = [{ name: "JobAcctGatherParams", value: "UsePss,OverMemoryKill" }];
    expect(render({}, { extraConfiguration }).files["slurm.conf"]).to.contain("JobAcctGatherParams=UsePss\n");
  });
});

describe("the share in whole cores", () => {
  const cases = [
    {
      name: "one core with two threads",
      cpus: 2,
      sockets: 1,
      cores: 1,
      jobs: 2,
      withheld: 0,
      milliCpus: 400,
    },
    {
      name: "four cores with two threads",
      cpus: 8,
      sockets: 1,
      cores: 4,
      jobs: 4,
      withheld: 2,
      milliCpus: 4400,
    },
    { name: "two sockets", cpus: 64, sockets: 2, cores: 32, jobs: 46, withheld: 9, milliCpus: 46_400 },
    {
      name: "six fast and eight slow cores",
      cpus: 20,
      sockets: 1,
      cores: 14,
      jobs: 8,
      withheld: 6,
      milliCpus: 14_400,
    },
  ];
  for (const { name, cpus, sockets, cores, ...expected } of cases)
    it(name, () => {
      const share = shareOf({ cpus, memoryMib: 8192, topology: { sockets, cores } }, {});
      expect({
        jobs: share.jobs.cpus,
        withheld: share.cores?.withheld,
        milliCpus: share.reserved?.milliCpus,
      }).to.deep.equal(expected);
    });
});

describe("the GPUs of confined jobs", () => {
  const cases: readonly [string, readonly SlurmGpu[], object, string | undefined][] = [
    ["exclude integrated graphics", [RYZEN], {}, undefined],
    ["include them on request", [RYZEN], { integratedGpus: true }, "gpu:raphael:1"],
    ["never include them beside a card", [RYZEN, RTX], { integratedGpus: true }, "gpu:rtx_3090:1"],
    ["are of one vendor", [RADEON, RTX], {}, "gpu:rtx_3090:1"],
    ["have the device ID as the type of an unknown model", [RADEON], {}, "gpu:amd_744c:1"],
    ["have a type of one word", [{ ...RTX, model: "4 x'\nFile=y" }], {}, "gpu:nvidia_4_x_file_y:1"],
    ["leave the type to NVML", [RTX], { gpuDetection: "NVML" }, "gpu:1"],
    ["list the pods' cards, to deny them", [RTX], { resources: { gpuPercent: 0 } }, "withheld:1"],
  ];
  for (const [name, gpus, spec, gres] of cases)
    it(name, () => expect(render({ gpus }, spec).settings.gres).to.equal(gres));

  it("get their vendor's variable, and are opened to users", () => {
    const { files, variables } = render({ gpus: [RADEON] });
    expect(files["gres.conf"]).to.contain("File=/dev/dri/renderD128 Type=amd_744c Flags=amd_gpu_env\n");
    expect(variables).to.contain('JOBS_RENDER_DEVICES="/dev/dri/renderD128"');
  });
});
