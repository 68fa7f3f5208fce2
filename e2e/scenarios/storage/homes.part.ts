import { expect } from "chai";
import { clusterOs, must } from "../../support/cluster-os.ts";
import { eventually } from "../../support/scenario.ts";
import { expectQuotaStops } from "../../support/storage.ts";
import { addUser, expectJobFromNewDirectory, runAs, ssh, uniqueName } from "../../support/users.ts";
import type { StorageCluster } from "./cluster.ts";

export function homes(cluster: StorageCluster): void {
  const { lab } = cluster;

  it("a job's output appears where it was submitted", async () => {
    const [login, compute] = cluster.three();
    await expectJobFromNewDirectory(lab, login, compute);
  });

  it("status shows capacity, usage and redundancy", async () => {
    expect(await must(["status"])).to.match(
      /^Storage: available, \S+ of \S+ used, 3 copies on \d nodes, redundant$/m,
    );
  });

  it("a home's quota stops a writer, and its owner cannot lift it", async () => {
    const [{ machine }] = cluster.three();
    const user = uniqueName("quota");
    await addUser(lab, user, [machine], "--home-quota", "20Mi");
    await expectQuotaStops("big", (script) => runAs(machine, user, script));
    const lift = await runAs(machine, user, "setfattr --name=ceph.quota.max_bytes --value=0 .");
    expect(lift.stderr).to.match(/Permission denied|not permitted/);
    await eventually("room after rm", async () => {
      expect(await runAs(machine, user, "rm -f big && echo text >small")).to.include({ exitCode: 0 });
    });
  });

  it("removing a user denies logins, keeps the files and does not free the UID", async () => {
    const [{ machine }, other] = cluster.three();
    const [leaver, newcomer] = [uniqueName("leaver"), uniqueName("newcomer")];
    await addUser(lab, leaver, [machine]);
    const uid = Number(await ssh(lab, leaver, machine, "echo kept >notes && id -u"));
    expect(uid).to.be.at.least(10_000);
    await must(["user", "remove", leaver]);
    await eventually("no login", async () => {
      expect(await ssh(lab, leaver, machine, "true").then(() => "", String)).to.include("exited with");
    });
    await addUser(lab, newcomer, [machine]);
    expect(Number(await ssh(lab, newcomer, machine, "id -u"))).to.be.above(uid);
    expect(await other.machine.run(["cat", `/home/${leaver}/notes`])).to.equal("kept\n");
  });

  it("the schema rejects invalid names and those of system accounts", async () => {
    for (const name of ["root", "slurm", "ceph", "systemd-network", "9lives", "ada.", "a".repeat(32)]) {
      const user = {
        apiVersion: "cluster-os.dev/v1alpha1",
        kind: "ClusterUser",
        metadata: { name },
        spec: {},
      };
      const { exitCode, stderr } = await clusterOs(["kubectl", "create", "--filename=-"], {
        input: JSON.stringify(user),
      });
      expect(exitCode, name).to.equal(1);
      expect(stderr, name).to.include("is invalid");
    }
  });
}
