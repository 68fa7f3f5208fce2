import { expect } from "chai";
import { kubectl } from "../../support/cluster-os.ts";
import { eventually, timed } from "../../support/scenario.ts";
import { jobState, submit } from "../../support/slurm.ts";
import { addUser, runAs, uniqueName } from "../../support/users.ts";
import type { StorageCluster } from "./cluster.ts";
import { apply, PROBE, runningOn } from "./pods.ts";

export function jobs(cluster: StorageCluster): void {
  it("a job has a private TMPDIR on the node's disk, which is removed when it ends", async () => {
    const [login, compute] = cluster.three();
    const user = uniqueName("scratch");
    await addUser(cluster.lab, user, [login.machine, compute.machine]);
    const script = 'cd "$TMPDIR" && touch file && pwd && stat -c "%U %a" . && stat -f -c %T .';
    const job = await runAs(login.machine, user, `srun --nodelist=${compute.name} sh -c '${script}'`);
    expect(job.exitCode, job.stderr).to.equal(0);
    const [directory = "", owner, type] = job.stdout.split("\n");
    expect(owner).to.equal(`${user} 700`);
    expect(type).not.to.match(/fuse|ceph|tmpfs/);
    await eventually("it is removed", () => compute.machine.run(["test", "!", "-e", directory]));
  });

  it("a pod that requests 500m and 1 GiB is scheduled while a job runs on every node", async () => {
    const [{ machine }] = cluster.three();
    const job = await submit(machine, `--nodes=${cluster.nodes.length}`, "--exclusive", "--wrap=sleep 900");
    const name = uniqueName("notebook");
    try {
      await timed("the job runs", async () => (await jobState(machine, job)) === "RUNNING");
      const containers = [{ ...PROBE, resources: { requests: { cpu: "500m", memory: "1Gi" } } }];
      await apply({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec: { containers } });
      await runningOn(name);
      expect(await jobState(machine, job)).to.equal("RUNNING");
    } finally {
      await machine.run(["scancel", job]);
      await kubectl("delete", "pod", name, "--ignore-not-found");
    }
  });
}
