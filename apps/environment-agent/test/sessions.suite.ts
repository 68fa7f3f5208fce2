import { readFile, writeFile } from "node:fs/promises";
import { JOB_IDS_ARGUMENTS, jobFiles, parseUnfinishedJobIds } from "@cluster-os/slurm";
import { expect } from "chai";
import { asUser, desire, makeVersion, NEW, newNode, settle } from "./node.ts";

const bash = (script: string) => asUser("bash", "-c", script);
const batch = (options: string) => bash(`sbatch --quiet --wait --output=out ${options}; cat out`);

describe("SSH commands and jobs", () => {
  before(async () => {
    await newNode();
    await desire([await makeVersion(NEW)]);
    await settle();
    await bash(
      "mkdir .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; cp .ssh/*.pub .ssh/authorized_keys",
    );
  });

  for (const command of ["module load science", "conda activate science"]) {
    it(`ssh NODE '${command}'`, async () => {
      expect(
        await asUser("ssh", "-q", "-oStrictHostKeyChecking=no", "localhost", `${command} && which-version`),
      ).to.equal(NEW);
    });
  }

  it("a bash script with a bare environment", async () => {
    await writeFile(
      "/tmp/job",
      "#!/bin/bash\nset -eu\nmodule purge\nconda activate science\nsrun which-version\n",
    );
    expect(await batch("/tmp/job")).to.equal(NEW);
  });

  it("a /bin/sh script runs in bash only if it needs our functions", async () => {
    expect(await batch("--wrap 'cd /tmp && module load science && which-version'")).to.equal(NEW);
    expect(await batch("--wrap 'echo no module ${BASH_VERSION-in dash}'")).to.equal("no module in dash");
  });

  it("the controller's files name the version that a waiting array inherited", async () => {
    const id = Number(
      await asUser(
        "bash",
        "-lc",
        "module load science; sbatch --parsable --hold --array=1-3 --wrap which-version",
      ),
    );
    expect(parseUnfinishedJobIds(await asUser("squeue", ...JOB_IDS_ARGUMENTS)))
      .to.contain(id)
      .and.not.contain(1);
    const [variables, script] = await Promise.all(
      jobFiles(id).map((path) => readFile(`/var/lib/slurm/slurmctld/${path}`, "utf8")),
    );
    expect(variables).to.contain(NEW);
    expect(script).to.contain("which-version");
  });

  it("compilers, MPI and venv work", async () => {
    await writeFile(
      "/tmp/hello.c",
      '#include <mpi.h>\n#include <stdio.h>\nint main(void) { MPI_Init(0, 0); puts("hello"); return MPI_Finalize(); }\n',
    );
    await writeFile("/tmp/hello.f90", "use mpi\nend\n");
    const script =
      "mpicc /tmp/hello.c && srun --quiet -n2 ./a.out && mpicxx /tmp/hello.c && mpifort /tmp/hello.f90 && python3 -m venv env && ls env/bin/pip";
    expect(await bash(script)).to.equal("hello\nhello\nenv/bin/pip");
  });
});
