import type { Lab } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { kubectl } from "../../support/cluster-os.ts";
import { etcdLeader } from "../../support/health.ts";
import { readySince } from "../../support/machines.ts";
import { MINUTE_MS, timed } from "../../support/scenario.ts";
import { jobState, submit } from "../../support/slurm.ts";

const LEASES =
  '{range .items[*]}{.metadata.name} {.spec.holderIdentity} {.spec.leaseTransitions}{"\\n"}{end}';

export function busyCores(lab: Lab): void {
  const leadersAndReadiness = async () => ({
    leases: await kubectl("get", "leases", "--all-namespaces", `--output=jsonpath=${LEASES}`),
    etcd: (await etcdLeader(lab)).name,
    ready: await readySince(),
  });

  it("for ten minutes, no leader changes, every node stays Ready and /home responds", async () => {
    const [first, machines] = [await lab.machine(1), await lab.machines()];
    const cpus = Number(await first.run(["nproc"]));
    const size = [`--nodes=${machines.length}`, `--ntasks-per-node=${cpus}`, "--time=15"];
    const before = await leadersAndReadiness();
    const job = await submit(first, ...size, "--wrap=srun sh -c 'while :; do :; done'");
    try {
      await timed("the job runs", async () => (await jobState(first, job)) === "RUNNING");
      for (const end = performance.now() + 10 * MINUTE_MS; performance.now() < end; await delay(15_000))
        for (const machine of machines)
          await machine.run([
            "timeout",
            String(30 * machine.slowness),
            "dd",
            "if=/dev/zero",
            "of=/home/ada/busy",
            "count=8",
            "conv=fsync",
          ]);
      expect(await jobState(first, job)).to.equal("RUNNING");
      expect(await leadersAndReadiness()).to.deep.equal(before);
    } finally {
      await first.run(["scancel", job]);
    }
  });
}
