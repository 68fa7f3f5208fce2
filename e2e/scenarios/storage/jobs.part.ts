import { expect } from "chai";
import { eventually } from "../../support/scenario.ts";
import { addUser, runAs, uniqueName } from "../../support/users.ts";
import type { StorageCluster } from "./cluster.ts";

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
}
