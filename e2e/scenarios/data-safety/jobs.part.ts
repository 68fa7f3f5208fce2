import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { kubectl, must } from "../../support/cluster-os.ts";
import { waitUntilHealthy } from "../../support/health.ts";
import { machineOf } from "../../support/machines.ts";
import { eventually, MINUTE_MS, timed, waitForValue } from "../../support/scenario.ts";
import { isFailoverReady, isReplicated, isSaved, SAVED_JOBS } from "../../support/slurm-state.ts";
import { slurmCluster, waitForIdle } from "../../support/slurm.ts";
import { uniqueName } from "../../support/users.ts";

const FAILOVER_MS = 4 * MINUTE_MS;
const SBATCH = "sbatch --parsable --hold --mem=10M --chdir=/tmp --output=/dev/null --wrap=true";

/** Touches no home directory, because storage pauses after a power cut. */
function commandOf(user: string, script: string): readonly string[] {
  return [
    "setpriv",
    `--reuid=${user}`,
    `--regid=${user}`,
    "--init-groups",
    "--reset-env",
    "env",
    "--chdir=/",
    "HOME=/",
    "sh",
    "-c",
    script,
  ];
}

const numbersIn = (text: string, pattern = /^\d+$/gm): number[] =>
  [...(text.match(pattern) ?? [])].map(Number);

/** A user's loop of submissions. It stops after 300 jobs at the latest. */
async function startLoop(machine: Machine, user: string, options = "") {
  const name = uniqueName("loop");
  const output = `/var/tmp/${name}`;
  const script = `for i in $(seq 300); do [ -e /run/${name} ] && exit; ${SBATCH} --job-name=${name} ${options}; sleep 0.3; done`;
  const streams = [`--property=StandardOutput=append:${output}`, "--property=StandardError=journal"];
  await machine.run([
    "systemd-run",
    "--quiet",
    "--collect",
    `--unit=${name}`,
    ...streams,
    "--",
    ...commandOf(user, script),
  ]);
  const printed = async (): Promise<number[]> => numbersIn((await machine.exec(["cat", output])).stdout);
  return {
    name,
    printed,
    async awaitMore(count: number): Promise<void> {
      const goal = (await printed()).length + count;
      await timed(`${count} more IDs for ${user}`, async () => (await printed()).length >= goal);
      // The test reads them after a power cut.
      await machine.run(["sync", output]);
    },
    /** Lets the current sbatch finish, and returns all printed IDs. */
    async stop(): Promise<number[]> {
      await machine.run(["touch", `/run/${name}`]);
      const hasEnded = async () => (await machine.exec(["systemctl", "is-active", name])).exitCode !== 0;
      await timed(`the last sbatch of ${user}`, hasEnded, FAILOVER_MS);
      const ids = await printed();
      await machine.run(["rm", "--force", output, `/run/${name}`]);
      return ids;
    },
  };
}

async function findRoles(lab: Lab): Promise<Record<"controller" | "login" | "third", Machine>> {
  await waitUntilHealthy(lab);
  await waitForIdle(await lab.machines());
  await timed("SLURM can fail over", isFailoverReady, FAILOVER_MS);
  const node = await waitForValue(
    "the controller",
    async () => (await slurmCluster()).status?.activeController?.node,
  );
  const controller = await machineOf(lab, node);
  const [login, third] = (await lab.machines()).filter(({ number }) => number !== controller.number);
  return login && third ? { controller, login, third } : expect.fail("the lab needs three machines");
}

async function awaitTakeover(login: Machine): Promise<void> {
  await eventually("the next controller", () => login.run(["timeout", "10", "squeue"]), FAILOVER_MS);
}

/** Cancels the loops' jobs, and returns the IDs that they had. */
async function takeQueued(login: Machine, loops: readonly { readonly name: string }[]): Promise<number[]> {
  const names = loops.map(({ name }) => name);
  const queue = await waitForValue("the queue", () =>
    login.run(["squeue", "--noheader", "--format=%F", `--name=${names.join()}`]),
  );
  for (const name of names) await login.exec(["scancel", `--name=${name}`]);
  return numbersIn(queue);
}

/** The loop's jobs that a command reports as lost. */
async function reported(
  machine: Machine,
  user: string,
  name: string,
  command = "slurm-lost-jobs",
): Promise<number[]> {
  const text = await machine.run(commandOf(user, `${command} 2>&1`));
  return numbersIn(text, new RegExp(`\\d+(?= of ${user}, "${name}")`, "g"));
}

/** Cuts the power of the controller's node, and starts it again. */
export function lostJobs(lab: Lab): void {
  it("reports to the owners and the administrator which jobs a failover lost", async function () {
    this.timeout(12 * MINUTE_MS);
    const { controller, login, third } = await findRoles(lab);
    const [ada, grace] = [await startLoop(login, "ada"), await startLoop(controller, "grace")];
    await timed("a save", () => isSaved(controller, ada.name));
    // This directory blocks the next save, so that the power cut always falls between two saves.
    await eventually("the last save", () => controller.run(["mkdir", `${SAVED_JOBS}.new`]));
    let queued: number[];
    try {
      await timed("its replica", () => isReplicated(controller, login));
      await Promise.all([ada.awaitMore(10), grace.awaitMore(10)]);
      await controller.kill();
      const [printed] = await Promise.all([ada.stop(), awaitTakeover(login)]);
      queued = await takeQueued(login, [ada, grace]);
      const lost = printed.filter((id) => !queued.includes(id));
      expect(lost, `lost among ${printed.join()}`).not.to.have.length(0);
      await eventually(
        "the reports on a third node",
        async () => {
          expect(await reported(third, "ada", ada.name)).to.have.members(lost);
          expect(await reported(third, "grace", grace.name), "jobs from the dead node").not.to.have.length(0);
        },
        2 * MINUTE_MS,
      );
      for (const command of [
        "setsid --wait bash --login -i -c true </dev/null",
        `{ ${SBATCH} --test-only || true; }`,
      ])
        expect(await reported(third, "ada", ada.name, command), command).to.have.members(lost);
      await eventually("the event", async () => {
        const notes = await kubectl("get", "events", "--field-selector=reason=JobsLost");
        expect(notes).to.match(new RegExp(`of ada .*\\b${Math.min(...lost)}\\b`));
      });
    } finally {
      if (!(await controller.status()).isRunning) await must(["start", String(controller.number)]);
      await controller.exec(["rmdir", `${SAVED_JOBS}.new`]);
    }
    await eventually("the node's return", () => controller.run(["systemctl", "is-active", "basic.target"]));
    const lost = (await grace.stop()).filter((id) => !queued.includes(id));
    await eventually(
      "all jobs from the node that was dead",
      async () => {
        const named = await reported(third, "grace", grace.name);
        // The power cut can fall between a job's receipt and the printing of its ID.
        expect(named).to.include.members(lost);
        expect(named.filter((id) => queued.includes(id))).to.deep.equal([]);
      },
      FAILOVER_MS,
    );
  });
}

/** Cuts the power of the controller's node, and leaves it off. */
export function durableSubmissions(lab: Lab): void {
  const setMode = (submissions: "Durable" | null): Promise<void> =>
    eventually("the setting", () =>
      kubectl(
        "patch",
        "slurmcluster",
        "default",
        "--type=merge",
        `--patch=${JSON.stringify({ spec: { controller: { submissions } } })}`,
      ),
    );

  it("loses no job whose ID sbatch printed under Durable", async function () {
    this.timeout(12 * MINUTE_MS);
    const { controller, login, third } = await findRoles(lab);
    await setMode("Durable");
    try {
      for (const machine of [login, third])
        await eventually(
          `Durable on ${machine.name}`,
          () => machine.run(["grep", 'MODE = "Durable"', "/run/slurm/conf/cli_filter.lua"]),
          FAILOVER_MS,
        );
      const loops = [
        await startLoop(login, "ada"),
        await startLoop(login, "ada", "--array=1-3"),
        await startLoop(third, "grace"),
      ];
      await Promise.all(loops.map((loop) => loop.awaitMore(3)));
      await controller.kill();
      await awaitTakeover(login);
      await Promise.all(loops.map((loop) => loop.awaitMore(1)));
      const printed = (await Promise.all(loops.map((loop) => loop.stop()))).flat();
      expect(await takeQueued(login, loops)).to.include.members(printed);
    } finally {
      await setMode(null);
    }
  });
}
