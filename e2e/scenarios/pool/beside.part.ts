import type { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { kubectl } from "../../support/cluster-os.ts";
import { labNodes, type LabNode } from "../../support/machines.ts";
import { createPod, loansOn, poolMib, waitForPod } from "../../support/pool.ts";
import { eventually } from "../../support/scenario.ts";
import { onMachine } from "../../support/slurm.ts";

/** Pods with a priority and large jobs, beside a lasting pod. */
export function besideAPod(lab: Lab): void {
  let node: LabNode;
  let sizeMib: number;
  const asAda = (command: string) => onMachine(node.machine.number, "su", "--login", "ada", "-c", command);
  const field = (pod: string, path: string) => kubectl("get", "pod", pod, `--output=jsonpath={${path}}`);

  before(async () => {
    node = (await labNodes(lab))[0] ?? expect.fail("the lab has no node");
    sizeMib = Math.floor((await poolMib(node)) * 0.4);
    await kubectl("create", "priorityclass", "high", "--value=1000");
    await createPod("lasting", node, sizeMib);
    await waitForPod("lasting");
    await eventually("the loan", async () =>
      expect(await loansOn(node, "%T %k")).to.equal("SUSPENDED pod default/lasting"),
    );
  });

  after(async () => {
    await kubectl("delete", "pod/lasting", "pod/urgent", "priorityclass/high", "--ignore-not-found");
    await eventually("the loans return", async () => expect(await loansOn(node, "%k")).to.equal(""));
  });

  it("a job on every whole node, and one on every core, start without --mem", async () => {
    const cpus = await asAda("sinfo --noheader --format=%C | cut -d/ -f4");
    const srun = "srun --immediate=90 --time=2";
    expect((await asAda(`${srun} --nodes=3 --exclusive hostname`)).split("\n")).to.have.length(3);
    await asAda(`${srun} --ntasks=${cpus} true`);
  });

  it("a pod with a priority evicts nothing while the pool has room", async () => {
    const gates = await kubectl(
      ...["run", "trial", "--image=none", "--dry-run=server", "--output=jsonpath={.spec.schedulingGates}"],
      '--overrides={"spec":{"priorityClassName":"high"}}',
    );
    expect(gates).to.include("cluster-os.dev/loan");
    await createPod("urgent", node, sizeMib, { priorityClassName: "high" });
    await waitForPod("urgent");
    expect(await field("lasting", ".metadata.deletionTimestamp")).to.equal("");
  });

  it("sbatch --tmp=1G runs, and TmpDisk is the size of the file system of TMPDIR", async () => {
    await asAda(
      `sbatch --wait --nodelist=${node.name} --tmp=1G --mem=64M --output=tmp.out --wrap='df -BM --output=size $TMPDIR'`,
    );
    const dfMib = Number.parseInt(await asAda("tail -n 1 tmp.out"));
    const tmpDiskMib = Number(await asAda(`sinfo --noheader --nodes=${node.name} --format=%d`));
    expect(dfMib - tmpDiskMib).to.be.within(0, 1024);
  });
}
