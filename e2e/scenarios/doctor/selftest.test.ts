/** `cluster-os selftest` on a healthy lab, and with one fault at a time. */
import { NAMESPACE, SelftestReport, type SelftestResult } from "@cluster-os/api";
import { expect } from "chai";
import { clusterOs, kubectl } from "../../support/cluster-os.ts";
import { addMissingUsers, bootWithHub } from "../../support/full-lab.ts";
import { limitBandwidth } from "../../support/links.ts";
import type { LabNode } from "../../support/machines.ts";
import { createPod, loansOn, podPhase, waitForPod } from "../../support/pool.ts";
import { eventually, MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { runAs } from "../../support/users.ts";

const NAME = "cluster-os-selftest";
const UNIT = "selftest-run";
const USER = "grace";

const cluster = scenario({
  nodes: 3,
  features: "all",
  ...SLOW_NODES,
  up: ["--mpi"],
  minutes: 12,
  diskGib: 16,
  group: "cluster",
});

describe("the self-test", function () {
  this.timeout(8 * MINUTE_MS);
  const { lab } = cluster;
  let [a, b, c] = [] as unknown as readonly [LabNode, LabNode, LabNode];

  const shell = async ({ machine }: LabNode, script: string) =>
    (await machine.run(["sh", "-ec", script])).trim();

  /** Runs it from the lab's host. */
  async function selftest(expectedExitCode: number, ...args: string[]): Promise<readonly SelftestResult[]> {
    const { exitCode, stdout, stderr } = await clusterOs(["selftest", "--output=json", ...args]);
    expect(exitCode, stdout + stderr).to.equal(expectedExitCode);
    expect(stdout).not.to.contain(USER);
    return SelftestReport.parse(JSON.parse(stdout)).results;
  }

  function having(results: readonly SelftestResult[], wanted: SelftestResult["result"]): readonly string[] {
    return results
      .filter(({ result }) => result === wanted)
      .map(({ check, nodes }) => `${check} ${nodes.toSorted().join()}`);
  }

  async function leftovers(): Promise<readonly string[]> {
    const objects = await kubectl(
      "get",
      "jobs,pods,services,pvc,pv",
      `--namespace=${NAMESPACE}`,
      "--no-headers",
    );
    const jobs = await shell(a, "squeue --noheader --format=%j; pgrep --list-full --exact srun || true");
    return `${objects}\n${jobs}`.split("\n").filter((line) => line.includes("selftest"));
  }

  const files = () => shell(a, "ls -A /shared /home /srv/cluster-os/volumes");
  let filesBefore: string;
  const expectNothingLeft = () =>
    eventually(
      "nothing is left",
      async () => expect([await leftovers(), await files()]).to.deep.equal([[], filesBefore]),
      3 * MINUTE_MS,
    );

  before("three nodes with every feature, and a user", async function () {
    this.timeout(20 * MINUTE_MS);
    await bootWithHub(cluster);
    await addMissingUsers(lab, USER);
    await cluster.findNodes();
    [a, b, c] = cluster.three();
    await eventually("no earlier test is left", async () => expect(await leftovers()).to.deep.equal([]));
    filesBefore = await files();
  });

  after(tearDownLab);

  it("passes every check on every node, beside a pod that borrows memory, and leaves nothing", async () => {
    await createPod("borrower", b, 200);
    try {
      await waitForPod("borrower");
      await eventually("the loan holds no CPU", async () =>
        expect(await loansOn(b, "%T")).to.equal("SUSPENDED"),
      );
      const results = await selftest(0);
      expect(having(results, "not-tested")).to.deep.equal([]);
      for (const check of ["link", "pod", "dns", "service", "volume", "file", "job", "disk", "home", "mpi"])
        expect(
          results.filter((one) => one.check === check),
          check,
        ).to.have.length(3);
      expect(having(results, "passed")).to.contain("hub ");
      expect(await podPhase("borrower")).to.equal("Running");
    } finally {
      await kubectl("delete", "pod", "borrower");
    }
    await expectNothingLeft();
  });

  it("is in the support bundle, with its date", async () => {
    const bundle =
      'd=$(mktemp -d); cluster-os support-bundle $d/b.tgz >&2; tar -xOf $d/b.tgz --wildcards "*/selftest.txt"; rm -r $d';
    expect(await shell(a, bundle))
      .to.match(/^Self-test of Cluster-OS \S+, \d{4}-\d\d-\d\dT/m)
      .and.match(/^mpi .* Mbit\/s/m);
  });

  it("does not test a busy node or disturb its job", async () => {
    const sbatch = `sbatch --parsable --nodelist=${a.name} --mem=64M --time=10 --output=/dev/null --wrap='sleep 600'`;
    const job = (await runAs(a.machine, USER, sbatch)).stdout.trim();
    const state = () => shell(a, `squeue --noheader --jobs=${job} --Format=State,StartTime,RestartCnt`);
    try {
      await eventually("the job runs", async () => expect(await state()).to.match(/^RUNNING/));
      const before = await state();
      const results = await selftest(0);
      expect(results.filter(({ check, nodes }) => check !== "port" && nodes.includes(a.name))).to.deep.equal([
        { check: "node", nodes: [a.name], result: "not-tested", detail: "busy with jobs or pods" },
      ]);
      expect(await state()).to.equal(before);
    } finally {
      await shell(a, `scancel ${job}`);
    }
    await eventually("the job has ended", async () =>
      expect(await shell(a, `squeue --noheader --user=${USER}`)).to.equal(""),
    );
  });

  for (const signal of ["INT", "HUP", "KILL"])
    it(`leaves nothing after SIG${signal}`, async () => {
      await shell(
        a,
        `systemctl reset-failed ${UNIT} || true; systemd-run --unit=${UNIT} --property=KillMode=process cluster-os selftest`,
      );
      const started =
        signal === "HUP"
          ? "kubectl get pods -n cluster-os | grep -q selftest"
          : `squeue -h -t R --name=${NAME} | grep -q .`;
      await shell(
        a,
        `timeout 300 sh -c 'until ${started}; do sleep 0.3; done'; systemctl kill --kill-whom=main --signal=${signal} ${UNIT}`,
      );
      await eventually("the command exits", async () =>
        expect(await shell(a, `systemctl show --value --property=MainPID ${UNIT}`)).to.equal("0"),
      );
      // Only a test that was killed waits for its deadline.
      if (signal !== "KILL") expect((await leftovers()).join()).not.to.contain(`job.batch/${NAME}`);
      await expectNothingLeft();
    });

  it("finds a link on which MPI hangs", async () => {
    const rules = `table inet blocked { chain in { type filter hook input priority -10; ip saddr ${c.meshAddress} tcp dport 1024-1100 drop; }; }`;
    await shell(b, `nft '${rules}'`);
    try {
      expect(having(await selftest(1), "failed")).to.deep.equal([
        `mpi ${[b.name, c.name].toSorted().join()}`,
      ]);
    } finally {
      await shell(b, "nft delete table inet blocked");
    }
    await expectNothingLeft();
  });

  it("warns about a node with a slow link", async () => {
    await using _limit = await limitBandwidth(c.machine.number, "20mbit");
    const links = having(await selftest(0), "warning").filter((line) => line.startsWith("mpi"));
    expect(links).to.deep.equal([`mpi ${c.name}`, `mpi ${c.name}`]);
  });

  it("finds a broken mount", async () => {
    await shell(b, "mount -t tmpfs -o ro broken /shared");
    try {
      expect(having(await selftest(1, b.machine.name), "failed")).to.deep.equal([`home ${b.name}`]);
    } finally {
      await shell(b, 'if [ "$(stat -fc %T /shared)" = tmpfs ]; then umount /shared; fi');
    }
    await expectNothingLeft();
  });

  // Last, because it can stall storage on all nodes.
  it("finds a blocked link, and does not blame the third node", async () => {
    await shell(
      b,
      `nft 'table inet blocked { chain in { type filter hook input priority -10; ip saddr ${c.meshAddress} drop; }; }'`,
    );
    try {
      const results = await selftest(1);
      expect(having(results, "failed").filter((line) => line.startsWith("link"))).to.deep.equal([
        `link ${[b.name, c.name].toSorted().join()}`,
      ]);
      expect(having(results, "failed").filter((line) => line.endsWith(` ${a.name}`))).to.deep.equal([]);
    } finally {
      await shell(b, "nft delete table inet blocked");
    }
    // A volume that was being created during the stall can leave its empty directory.
    await eventually(
      "nothing is left",
      async () => expect(await leftovers()).to.deep.equal([]),
      3 * MINUTE_MS,
    );
    expect(await shell(a, "ls -A /shared")).not.to.match(/^tmp/m);
  });
});
