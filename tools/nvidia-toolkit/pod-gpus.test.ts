import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";

const SCRIPT = join(import.meta.dirname, "../../infra/systemd/libexec/nvidia-pod-gpus");
const JOBS = "run/cluster-os-gpus/jobs";
const RESTART = ["stop", "daemon-reload", "start"];

describe("the GPUs of NVIDIA's device plugin", () => {
  let root: string;

  async function writeBelowRoot(path: string, text = ""): Promise<void> {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text, { mode: 0o755 });
  }
  async function choose() {
    const { stdout } = await execa(SCRIPT, [root], {
      env: { PATH: `${root}/bin:/usr/bin:/bin` },
      lines: true,
    });
    const dropIn = join(root, "run/systemd/system/nvidia-device-plugin.service.d/gpus.conf");
    return {
      calls: stdout,
      gpus: (await readFile(dropIn, "utf8").catch(() => "")).match(/nvidia\w+/g) ?? [],
    };
  }

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), "pod-gpus-"));
    await writeBelowRoot("bin/systemctl", '#!/bin/sh\necho "$1"\n');
    for (const name of ["nvidia1", "nvidia10", "nvidiactl"]) await writeBelowRoot(`dev/${name}`);
  });
  afterEach(() => rm(root, { recursive: true }));

  it("are all of them without SLURM", async () => {
    expect(await choose()).to.deep.equal({ calls: RESTART, gpus: ["nvidia1", "nvidia10"] });
  });

  it("are those that SLURM does not have, and none while that is unknown", async () => {
    await writeBelowRoot("usr/sbin/slurmd");
    expect(await choose()).to.deep.equal({ calls: [], gpus: [] });
    await writeBelowRoot(JOBS, "/dev/nvidia10\n");
    expect(await choose()).to.deep.equal({ calls: RESTART, gpus: ["nvidia1"] });
    expect(await choose()).to.deep.equal({ calls: [], gpus: ["nvidia1"] });
    await writeBelowRoot(JOBS, "/dev/nvidia1\n/dev/nvidia10\n");
    expect(await choose()).to.deep.equal({ calls: ["stop"], gpus: [] });
  });
});
