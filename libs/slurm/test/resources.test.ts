import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { renderConfig } from "@cluster-os/slurm";
import { expect } from "chai";
import { execa } from "execa";
import { node } from "./fixtures.ts";
import { findTree } from "./tree.ts";

const GPUS = ["01", "41", "81"].map((bus, at) => ({ address: `0000:${bus}:00.0`, file: `/dev/nvidia${at}` }));
/** The settings that the guide recommends. */
const MEMORY_ENFORCEMENT = [
  { name: "JobAcctGatherParams", value: "OverMemoryKill" },
  { name: "JobAcctGatherFrequency", value: "task=5" },
];
const DETECTIONS = { first: "Reported", nvml: "NVML" } as const;

/** The GPU devices are placeholders, but SLURM's handling of them is real. */
describe("the real slurmd on a node with three GPUs", function () {
  this.timeout(120_000);
  let directory = "";
  const result = (name: string): Promise<string> => readFile(join(directory, "seen", name), "utf8");
  /** Returns the device, cores and links of each GPU that slurmd would offer. */
  const offered = async (name: string): Promise<readonly string[]> =>
    [...(await result(name)).matchAll(/Gres Name=gpu .*File=(\S+)(?: Cores=(\S+))?.* Links=(\S+)/g)].map(
      ([, device, cores, links]) => [device, cores, links].join(" "),
    );

  before(async function () {
    const found = await findTree();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    directory = await mkdtemp(join(tmpdir(), "slurm-resources-"));
    for (const [name, gpuDetection] of Object.entries(DETECTIONS)) {
      await mkdir(join(directory, name));
      const spec = { gpuDetection, resources: { gpuPercent: 50 }, extraConfiguration: MEMORY_ENFORCEMENT };
      const { files } = renderConfig("default", spec, [node("n-gpu", { gpus: GPUS })]);
      for (const [file, text] of Object.entries(files)) await writeFile(join(directory, name, file), text);
    }
    await execa(join(import.meta.dirname, "resources.sh"), [found.tree, directory], {
      timeout: 100_000,
      killSignal: "SIGKILL",
    });
  });

  after(async () => {
    if (directory !== "") await rm(directory, { recursive: true, force: true });
  });

  it("gives concurrent jobs one GPU each, and none of them the pods' GPU", async () => {
    expect((await result("jobs")).trim().split("\n").toSorted()).to.deep.equal(["0", "1"]);
    expect(await result("too-many")).to.contain("Requested node configuration is not available");
  });

  it("adds cores and links from NVML to the jobs' GPUs", async () => {
    expect(await offered("library")).to.deep.equal(["/dev/nvidia0 0 -1,4,0", "/dev/nvidia1 1 4,-1,0"]);
  });

  it("still offers the GPUs if NVML is missing", async () => {
    expect(await result("no-library")).to.match(
      /configured with nvml functionality, but that lib wasn't found/,
    );
    expect(await offered("no-library")).to.deep.equal(["/dev/nvidia0  (null)", "/dev/nvidia1  (null)"]);
  });

  it("kills a job that exceeds its memory if the site enables that", async () => {
    expect(await result("greedy")).to.match(/exceeded memory limit \(\d+ > 52428800\), being killed/);
  });
});
