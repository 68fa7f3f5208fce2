import { findCondition, type SlurmClusterSpec } from "@cluster-os/api";
import type { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { labNodes } from "../../support/machines.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { slurmCluster } from "../../support/slurm.ts";

const SBATCH = "sbatch --job-name=fair --chdir=/tmp --output=/dev/null --mem=50M --wrap='sleep 300'";
const SQUEUE = "squeue --noheader --name=fair";

export function fairQueue(lab: Lab): void {
  async function run(user: string, script: string): Promise<string> {
    const { machine } = (await labNodes(lab))[0] ?? expect.fail("the lab has no node");
    const login = ["setpriv", `--reuid=${user}`, `--regid=${user}`, "--init-groups", "--reset-env"];
    return (await machine.run([...login, "sh", "-ec", script])).trim();
  }

  it("a colleague's job is next, with fair share and a default time limit", async () => {
    await eventually("grace in sshare", async () => {
      expect(await run("grace", "sshare --Users")).to.include("grace");
    });
    try {
      const node = await run("ada", "sinfo --noheader --Node --format=%N | head -1");
      await run("ada", `for _ in 1 2 3 4 5 6; do ${SBATCH} --nodelist=${node}; done`);
      await eventually("ada's first job", async () => {
        expect(await run("ada", `${SQUEUE} --format=%T`)).to.include("RUNNING");
      });
      await run("grace", `${SBATCH} --nodelist=${node} --exclusive`);
      expect(await run("grace", `${SQUEUE} --states=PD --sort=-p,i --format='%u %l'`)).to.match(
        /^grace 1-00:00:00\nada /,
      );
      expect(await run("grace", "sprio --weights")).to.include("FAIRSHARE");
    } finally {
      await run("root", "scancel --name=fair");
    }
  }).timeout(3 * MINUTE_MS);

  it("a user's limit also holds back jobs that are already queued", async () => {
    try {
      const id = await run("ada", `${SBATCH} --parsable --hold --array=1-2`);
      await setLimits([{ name: "ada", jobs: 1 }]);
      await run("ada", `scontrol release ${id}`);
      await eventually("one running and one waiting job", async () => {
        expect(await run("ada", `${SQUEUE} --format='%T %r'`))
          .to.include("RUNNING")
          .and.include("PENDING Licenses");
      });
    } finally {
      await setLimits(null);
      await run("root", "scancel --name=fair");
    }
  }).timeout(3 * MINUTE_MS);

  it("scrontab runs a job and queues it again", async () => {
    try {
      await run(
        "ada",
        "printf '%s\\n' '#SCRON --job-name=fair --mem=50M --output=/dev/null' '* * * * * touch recurred' | scrontab -",
      );
      await eventually("the first run", async () => {
        expect(await run("ada", `ls ~/recurred; ${SQUEUE} --format=%r`)).to.include("BeginTime");
      });
    } finally {
      await run("ada", "scrontab -r; rm -f ~/recurred");
    }
  }).timeout(3 * MINUTE_MS);
}

async function setLimits(userLimits: SlurmClusterSpec["userLimits"] | null): Promise<void> {
  const patch = JSON.stringify({ spec: { userLimits } });
  await must(["kubectl", "patch", "slurmcluster", "default", "--type=merge", `--patch=${patch}`]);
  await eventually("the new configuration", async () => {
    const { metadata, status } = await slurmCluster();
    expect(findCondition(status?.conditions, "ConfigApplied")).to.include({
      status: "True",
      observedGeneration: metadata.generation,
    });
  });
}
