import type { Lab } from "@cluster-os/lab";
import type { HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { addHubUser, reachHub } from "../../support/jupyter.ts";
import { labNodes } from "../../support/machines.ts";
import { poolMib } from "../../support/pool.ts";
import { eventually } from "../../support/scenario.ts";
import { uniqueName } from "../../support/users.ts";

const STUDENTS = 20;
/** The lab's nodes share the host's cores. */
const AT_ONCE = 4;

export function schoolClass(lab: Lab): void {
  const students: HubUser[] = [];
  after(() => Promise.all(students.map((student) => student.stop())));

  it(`up to ${STUDENTS} notebooks of 512 MiB run a cell, each on its owner's loan, and a job still runs`, async () => {
    const machine = await lab.machine(1);
    const hub = await reachHub(lab, machine);
    const seat = async (): Promise<void> => {
      const student = await addHubUser(hub, uniqueName("student"));
      students.push(student);
      await student.start("pod", { memory: "512Mi" });
      expect(await student.runCell("print(6 * 7)")).to.equal("42\n");
    };
    // Each node keeps room for the job.
    const pools = await Promise.all((await labNodes(lab)).map(poolMib));
    const seats = Math.min(
      STUDENTS,
      // The control plane requests most of a server's first CPU, and a notebook a twentieth.
      pools.length * (20 * Number(await machine.run(["nproc"])) - 17),
      pools.reduce((sum, mib) => sum + Math.floor((mib - 1024) / 512), 0),
    );
    expect(seats, "the notebooks that fit").to.be.at.least(AT_ONCE);
    while (students.length < seats)
      await Promise.all(Array.from({ length: Math.min(AT_ONCE, seats - students.length) }, seat));
    await eventually("the loans", async () => {
      const loans = await machine.run([
        "squeue",
        "--noheader",
        "--states=RUNNING,SUSPENDED",
        "--format=%u %m",
      ]);
      expect(loans.split("\n")).to.include.members(students.map(({ name }) => `${name} 512M`));
    });
    expect(await machine.run(["srun", "--chdir=/", "--immediate=60", "--mem=1G", "echo", "ran"])).to.equal(
      "ran\n",
    );
  });
}
