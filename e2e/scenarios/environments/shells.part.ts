import { quoteForShell } from "@cluster-os/lab";
import { expect } from "chai";
import { waitForVersion } from "../../support/environments.ts";
import type { EnvironmentsCluster } from "./cluster.ts";
import { applyEnvironment, TinyEnvironment } from "./tiny-environment.ts";

const TEXT = "a \"b\" 'c' $(id) `id` $HOME ]] \\n; ü";

const COMPILE = `cd "$(mktemp -d -p ~)"
cat >ranks.c <<'END'
#include <mpi.h>
#include <stdio.h>
int main(void) {
  int one = 1, sum;
  MPI_Init(NULL, NULL);
  MPI_Allreduce(&one, &sum, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
  printf("%d\\n", sum);
  return MPI_Finalize();
}
END
printf '#include <cstdio>\\nint main() { std::puts("C++"); }\\n' >plus.cc
printf 'print "(a)", "Fortran"\\nend\\n' >formula.f90
make --silent CC=mpicc ranks plus
gfortran -o formula formula.f90
git init --quiet
python3 -m venv "/tmp/venv-$USER"
test -x "/tmp/venv-$USER/bin/pip"
./plus
./formula
srun --nodes=3 --mpi=pmix ./ranks`;

export function shells(cluster: EnvironmentsCluster): void {
  it("job scripts get an environment with module load or conda activate, and variables stay text", async () => {
    const tiny = new TinyEnvironment(cluster);
    const { name } = tiny;
    await tiny.publish({ version: 1 });
    await applyEnvironment(name, `${tiny.file(1)}variables:\n  NOTE: ${JSON.stringify(TEXT)}\n`);
    await waitForVersion(name);
    for (const [options, activate] of [
      ["", `module load ${name}`],
      ["--export=NONE", `conda activate ${name}`],
      ["", `eval "$(conda shell.bash hook)"; conda activate ${name}`],
      ["", `source activate ${name}`],
    ]) {
      const script = quoteForShell([`#!/bin/bash\n${activate}\ngreet\nprintenv NOTE\ntrue`]);
      const sbatch = `sbatch --wait --output=job.out --nodelist=${cluster.last.name} ${options}`;
      const printed = await cluster.shell(`${sbatch} <<<${script} >/dev/null; cat job.out`);
      expect(printed, activate).to.equal(`${tiny.greeting(1)}${TEXT}\n`);
    }
    expect(await cluster.shell("conda activate absent 2>&1 || echo failed")).to.match(
      /module load[^]*failed/,
    );
  });

  it("nodes have compilers, make, git, mpicc and venv", async () => {
    expect(await cluster.shell(COMPILE)).to.equal("C++\nFortran\n3\n3\n3\n");
  });
}
