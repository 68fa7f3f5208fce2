import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { kubectl, must } from "../../support/cluster-os.ts";
import { waitForVersion } from "../../support/environments.ts";
import { MINUTE_MS } from "../../support/scenario.ts";
import { SMALL_WHEEL, WRITE_SMALL_WHEEL } from "../../support/small-wheel.ts";
import { runAs, uniqueName } from "../../support/users.ts";
import { writeGitProject } from "./git-project.ts";

/** The lab has no pip index, so the build requirement setuptools comes from its conda mirror. */
const FILE = `channels: [conda-forge]
dependencies:
  - python=3.12
  - setuptools
  - pip:
      - -r requirements.txt
`;

const SRUN = "srun --nodes=2 --mem=200M --time=2 --immediate=60";

export function sources(lab: Lab): void {
  describe("an environment with a git dependency in a requirements file", () => {
    const name = uniqueName("git");
    let commit: string;

    async function withModule(script: string): Promise<string> {
      const result = await runAs(await lab.machine(1), "ada", `module load ${name} && ${script}`);
      expect(result.exitCode, `${script}\n${result.stdout}${result.stderr}`).to.equal(0);
      return result.stdout;
    }

    before("it builds", async function () {
      this.timeout(6 * MINUTE_MS);
      await using directory = await mkdtempDisposable(join(tmpdir(), "cluster-os-git-"));
      commit = await writeGitProject(directory.path);
      const url = await lab.router().serve("git", directory.path);
      await writeFile(join(directory.path, "requirements.txt"), `-e git+${url}/tool.git@v1#egg=tool\n`);
      await writeFile(join(directory.path, "environment.yml"), FILE);
      await must(["env", "create", name, "-f", join(directory.path, "environment.yml"), "--no-wait"]);
      await waitForVersion(name, 5 * MINUTE_MS);
    });
    after(async () => {
      await runAs(await lab.machine(1), "ada", `rm -rf ${name} .local/share/cluster-os/python/${name}`);
      await kubectl("delete", "--ignore-not-found", "--wait=false", `softwareenvironment/${name}`);
    });

    it("has the commit in its lock, and runs that commit in a job", async () => {
      const lock: unknown = JSON.parse(await must(["env", "lock", name, "-o", "json"]));
      expect(lock).to.nested.include({ "sources[0].name": "tool", "sources[0].commit": commit });
      expect(await withModule(`${SRUN} python -m tool`)).to.equal("tagged\ntagged\n");
    });

    it("lets a user install a wheel after module load, which the next job finds", async () => {
      const write = `mkdir ${name} && cd ${name} && python -c '${WRITE_SMALL_WHEEL}'`;
      expect(await withModule(`${write} && pip install ./${SMALL_WHEEL}`)).to.include("installed small-1.0");
      expect(await withModule(`small && ${SRUN} python -c 'import small; small.main()'`)).to.equal(
        "42\n42\n42\n",
      );
    });
  });
}
