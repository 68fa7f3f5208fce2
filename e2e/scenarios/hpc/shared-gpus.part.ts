/** Shards and GPU accounting, on a node with the dummy GPUs and four shards per GPU that is not the controller. */
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { SHOW_GPUS } from "../../support/dummy-gpus.ts";
import { outputOf, waitForState } from "../../support/job-limits.ts";
import type { LabNode } from "../../support/machines.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { awaitSave, isReplicated, otherReplicas } from "../../support/slurm-state.ts";
import { slurmCluster } from "../../support/slurm.ts";
import { addUser, runAs, uniqueName } from "../../support/users.ts";
import type { StorageCluster } from "../storage/cluster.ts";

const SHOW_VARIABLES = 'echo "$TF_FORCE_GPU_ALLOW_GROWTH/$XLA_PYTHON_CLIENT_PREALLOCATE"';
const DATABASE = "cluster-os-slurm-database.service";
const DROP_IN = `/run/systemd/system/${DATABASE}.d`;
const RESTART = `systemctl daemon-reload; systemctl try-restart --no-block ${DATABASE}`;
/** The unit then waits forever, as it does without shared storage. */
const BLOCK_DATABASE = `mkdir -p ${DROP_IN}; printf '[Service]\\nExecStart=\\nExecStart=/bin/sleep infinity\\n' >${DROP_IN}/blocked.conf; ${RESTART}`;
const UNBLOCK_DATABASE = `rm -f ${DROP_IN}/blocked.conf; ${RESTART}`;

/** sreport covers only hours that have ended, so this moves the records of a user's jobs into the past. */
const backdate = (user: string): string => `
setpriv --reuid=slurm --regid=slurm --clear-groups mariadb --no-defaults --skip-ssl \
  --socket=/run/cluster-os-slurm-database/socket slurm_acct_db --execute="
  UPDATE cluster_event_table SET time_start = time_start - 9000;
  UPDATE cluster_job_table SET time_eligible = time_eligible - 7200, time_start = time_start - 7200, time_end = time_start + 600
    WHERE id_user = $(id -u ${user}) AND time_start > 0"
sacctmgr --immediate rollup "$(date --date='-3 hours' +%FT%H:00)" "$(date +%FT%H:00)"`;

const soon = (what: string, check: () => Promise<unknown>): Promise<void> =>
  eventually(what, check, 3 * MINUTE_MS);

export function itSharesGpus(cluster: StorageCluster, node: () => LabNode): void {
  const user = uniqueName("gpu");

  async function shell(script: string): Promise<string> {
    const { exitCode, stdout, stderr } = await runAs(node().machine, user, script);
    expect(exitCode, `${script}\n${stdout}\n${stderr}`).to.equal(0);
    return stdout.trim();
  }

  async function controller(): Promise<LabNode> {
    const active = (await slurmCluster()).status?.activeController?.node;
    return cluster.nodes.find(({ name }) => name === active) ?? expect.fail("there is no controller");
  }

  before("a user has an association", async () => {
    await addUser(cluster.lab, user, cluster.machines);
    await soon("the association", () => shell(`sshare --Users --parsable2 | grep ${user}`));
  });

  after("the user is removed", async () => {
    await node().machine.exec(["scancel", `--user=${user}`]);
    await must(["user", "remove", user]).catch(() => undefined);
  });

  it("lets a job with a shard open only that GPU", async () => {
    const seen = await outputOf(node(), `${SHOW_GPUS}; ${SHOW_VARIABLES}`, "--gres=shard:1");
    expect(seen).to.deep.equal(["cuda=0 rocr=", "/dev/nvidia0", "true/false"]);
  });

  it("shares a GPU while a job for all of it waits, and reports both in sreport", async () => {
    const submit = (gres: string): Promise<string> =>
      shell(`sbatch --parsable --mem=20M --time=9 --output=/dev/null --gres=${gres} --wrap='sleep 500'`);
    // Each job needs a core, and the lab's host may have fewer than four.
    const [cpus = 0, threads = 1] =
      (await shell(`scontrol show node ${node().name}`))
        .match(/(?<=CPUEfctv=|ThreadsPerCore=)\d+/g)
        ?.map(Number) ?? [];
    const shards: string[] = [];
    while (shards.length < Math.min(4, cpus / threads)) shards.push(await submit("shard:1"));
    for (const job of shards) await waitForState(node(), job, "RUNNING");
    const [first = "", ...others] = shards;
    const whole = await submit("gpu:t4:1");
    // This frees cores, so that only the GPU is missing.
    if (others.length > 0) await shell(`scancel ${others.join(" ")}`);
    await soon("only the GPU is in use", async () => {
      expect(await shell(`squeue --me --noheader --sort=i --format='%i %T %r'`)).to.equal(
        `${first} RUNNING None\n${whole} PENDING Resources`,
      );
    });
    await shell(`scancel ${first}`);
    await waitForState(node(), whole, "RUNNING");
    await shell(`scancel ${whole}`);
    await soon("the record", async () => {
      expect(await shell(`sacct -X -n -P -o State,AllocTRES -j ${whole}`)).to.match(
        /^CANCELLED.*gres\/gpu=1/,
      );
    });
    await (await controller()).machine.run(["sh", "-ec", backdate(user)]);
    const report = await shell(
      "sreport -n -P --tres=gres/gpu,gres/shard cluster UserUtilizationByAccount start=now-4hours end=now format=login,tresname,used",
    );
    expect(report.split("\n")).to.include.members([
      `${user}|gres/gpu|10`,
      `${user}|gres/shard|${10 * shards.length}`,
    ]);
  });

  it("runs a job with a shard after a failover without the database, and records it later", async function () {
    this.timeout(12 * MINUTE_MS);
    const failed = await controller();
    expect(failed.name, "the controller has moved to the node with the GPUs").to.not.equal(node().name);
    const survivors = cluster.nodes.filter((one) => one !== failed);
    await node().machine.run(["scancel", await awaitSave(failed.machine, node().machine)]);
    for (const replica of await otherReplicas(cluster.lab, failed.machine))
      await soon("the replica", async () =>
        expect(await isReplicated(failed.machine, replica)).to.equal(true),
      );
    for (const { machine } of survivors) await machine.run(["sh", "-ec", BLOCK_DATABASE]);
    await failed.machine.kill();
    let job = "";
    try {
      // As root, whose home is local: /home may still be stalled.
      await soon("a job after the failover", async () => {
        const srun = ["srun", "--mem=20M", "--gres=shard:1", "printenv", "SLURM_JOB_ID"];
        job = (await node().machine.run(["timeout", "30", ...srun])).trim();
      });
      expect((await node().machine.exec(["sacct", "-X"])).exitCode, "the database is down").to.not.equal(0);
    } finally {
      for (const { machine } of survivors) await machine.run(["sh", "-ec", UNBLOCK_DATABASE]);
      await failed.machine.start();
      await cluster.becomeHealthy();
    }
    await soon("the record", async () => {
      const record = await node().machine.run(["sacct", "-X", "-n", "-P", "-o", "AllocTRES", "-j", job]);
      expect(record).to.include("gres/shard=1");
    });
  });
}
