import { CLUSTER_CONFIGURATION_NAME, environmentPrefix, environmentStorePath } from "@cluster-os/api";
import { expect } from "chai";
import { patch } from "../../support/cluster-os.ts";
import { environmentStatus } from "../../support/environments.ts";
import { eventually, MINUTE_MS, timed } from "../../support/scenario.ts";
import { jobState } from "../../support/slurm.ts";
import type { EnvironmentsCluster } from "./cluster.ts";
import { TinyEnvironment } from "./tiny-environment.ts";

function keepUnused(keepUnusedFor: string | null): Promise<void> {
  return patch("clusterconfiguration", CLUSTER_CONFIGURATION_NAME, {
    spec: { environments: { keepUnusedFor } },
  });
}

export function updates(cluster: EnvironmentsCluster): void {
  before(() => keepUnused("1s"));
  after(() => keepUnused(null));

  const reaches = (job: string, state: string): Promise<void> =>
    timed(`job ${job} is ${state}`, async () => (await jobState(cluster.login, job)) === state);

  it("a running and a waiting job keep their version, which is retired after them", async () => {
    const tiny = new TinyEnvironment(cluster);
    const { name } = tiny;
    const old = await tiny.deploy(1);
    const submit = async (options: string): Promise<string> =>
      (await cluster.shell(`module load ${name}; sbatch --parsable ${options}`)).trim();
    const running = await submit(`--wrap='until [ -e ${name}.go ]; do sleep 2; done; greet'`);
    const waiting = await submit("--hold --wrap=greet");
    await reaches(running, "RUNNING");

    await tiny.deploy(2);
    await tiny.expectDefault(2);
    expect(await cluster.shell(`module load ${name}/${old}; greet`)).to.equal(tiny.greeting(1));
    await cluster.shell(`touch ${name}.go`);
    await reaches(running, "COMPLETED");
    await eventually("the waiting job keeps the old version", async () => {
      const { versions } = await environmentStatus(name);
      expect(versions?.find(({ id }) => id === old)?.message).to.match(/until the SLURM jobs/);
    });
    await cluster.shell(`scontrol release ${waiting}`);
    await reaches(waiting, "COMPLETED");
    for (const job of [running, waiting])
      expect(await cluster.shell(`cat slurm-${job}.out`)).to.equal(tiny.greeting(1));

    const isRetired = async (): Promise<void> => {
      const { versions } = await environmentStatus(name);
      expect(versions, JSON.stringify(versions)).to.have.length(1);
      for (const machine of cluster.machines) {
        for (const path of [environmentPrefix(old), environmentStorePath(old)])
          await machine.run(["test", "!", "-e", path]);
      }
    };
    await eventually("the old version is gone", isRetired, 6 * MINUTE_MS);
    await tiny.expectDefault(2);
  });
}
