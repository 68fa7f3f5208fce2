import { readFile } from "node:fs/promises";
import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { labNodes, type LabNode } from "../../support/machines.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { laptopKey, runAs, ssh } from "../../support/users.ts";

/** Not an administrator. */
const USER = "grace";
const BIND = `python3 -c 'import socket
for port in 6817, 6819, 6820, 8888, 29500:
    try: socket.socket().bind(("", port))
    except OSError as error: print(port, error.strerror)'`;
const DENIED = [6817, 6819, 6820].map((port) => `${port} Permission denied\n`).join("");
const SLICE = `user.slice/user-$(id -u ${USER}).slice`;
const LIMIT_FILE = `$(ls /sys/fs/cgroup/${SLICE}/memory.max /sys/fs/cgroup/memory/${SLICE}/memory.limit_in_bytes 2>/dev/null)`;
const SCRATCH = "pool-scratch";

async function outputOf(machine: Machine, script: string): Promise<string> {
  const { exitCode, stdout, stderr } = await runAs(machine, USER, script);
  expect(exitCode, stderr).to.equal(0);
  return stdout;
}

export function hostLimits(lab: Lab): void {
  describe("sessions, ports and temporary files", function () {
    this.timeout(2 * MINUTE_MS);
    let node: LabNode;
    const session = (script: string): Promise<string> => ssh(lab, USER, node.machine, script);
    const placement = (): string => `--nodelist=${node.name} --mem=100M --time=3`;

    before(async () => {
      node = (await labNodes(lab)).at(-1) ?? expect.fail("no node");
      const key = (await readFile(`${await laptopKey(lab)}.pub`, "utf8")).trim();
      await outputOf(
        node.machine,
        `umask 077; mkdir -p .ssh; echo '${key} host-part' >>.ssh/authorized_keys`,
      );
    });

    after(() => outputOf(node.machine, "sed -i '/ host-part$/d' .ssh/authorized_keys"));

    it("denies users SLURM's ports on every node, in sessions and in jobs", async () => {
      for (const machine of await lab.machines())
        expect(await outputOf(machine, BIND), machine.name).to.equal(DENIED);
      expect(await session(`${BIND}; srun ${placement()} ${BIND}`)).to.equal(DENIED + DENIED);
    });

    it("makes a session the first choice of the OOM killer, but not its job", async () => {
      const score = "cat /proc/self/oom_score_adj";
      expect(await session(`${score}; srun ${placement()} ${score}`)).to.equal("1000\n0\n");
    });

    it("kills a program that exceeds the session's quarter of the memory, and suggests srun", async () => {
      const share = `echo $(($(getconf _PHYS_PAGES) * $(getconf PAGESIZE) / $(cat ${LIMIT_FILE})))`;
      expect(await session(share)).to.equal("4\n");
      // The lab's nodes share one host's memory, so the test lowers the limit. The next login restores it.
      const [ready, lowered] = ["/tmp/pool-session-ready", "/tmp/pool-session-lowered"];
      const until = (file: string): string =>
        `timeout ${60 * node.machine.slowness} sh -c 'until [ -e ${file} ]; do sleep 0.2; done'`;
      const greedy = `echo 'python3 -c "bytes([1]) * (600 << 20)"; echo status $?' | bash --login -i 2>&1`;
      try {
        const [output] = await Promise.all([
          session(`touch ${ready}; ${until(lowered)}; ${greedy}`),
          node.machine.run(["sh", "-ec", `${until(ready)}; echo 200M >${LIMIT_FILE}; touch ${lowered}`]),
        ]);
        expect(output).to.include("status 137").and.include("Run it as a job: srun");
      } finally {
        await node.machine.run(["rm", "--force", ready, lowered]);
        await session("true");
      }
    });

    it("keeps a job's temporary files after a logout, and removes them when it is cancelled", async () => {
      const { machine } = node;
      const count = async (): Promise<number> =>
        (await machine.exec(["find", "/tmp", "/var/tmp", "/dev/shm", "-name", SCRATCH, "-printf", "x"]))
          .stdout.length;
      const script = `head -c 8M /dev/zero | tee /tmp/${SCRATCH} /var/tmp/${SCRATCH} >/dev/shm/${SCRATCH}; sleep 170`;
      const job = (
        await session(`sbatch --parsable ${placement()} --output=/dev/null --wrap='${script}'`)
      ).trim();
      try {
        await eventually("the job's files", async () => void expect(await count()).to.equal(3));
        const logind = [
          "org.freedesktop.login1",
          "/org/freedesktop/login1",
          "org.freedesktop.login1.Manager",
        ];
        expect(await machine.run(["busctl", "get-property", ...logind, "RemoveIPC"])).to.equal("b false\n");
      } finally {
        await machine.run(["scancel", job]);
      }
      await eventually("their removal", async () => void expect(await count()).to.equal(0));
    });
  });
}
