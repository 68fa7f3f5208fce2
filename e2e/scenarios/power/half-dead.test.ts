/** A node whose programs hang, while its kernel keeps its locks, does not hold up the others. */
import { readFile } from "node:fs/promises";
import { STORAGE_FILES_LOST_PATH } from "@cluster-os/api";
import type { LabNode } from "@cluster-os/lab-cluster";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { FLUSHED_WRITE } from "../../support/flushed-write.ts";
import { addHubUser, reachHub } from "../../support/jupyter.ts";
import { MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { ssh, uniqueName } from "../../support/users.ts";
import { HalfDeadCluster, type Fault } from "./half-dead.ts";

const cluster = scenario(
  { nodes: 3, features: "all", capabilities: ["own-kernel"], minutes: 60, diskGib: 16, ...SLOW_NODES },
  HalfDeadCluster,
);

const FAULTS: Readonly<Record<Fault, string>> = {
  frozen: "frozen daemons",
  "stalled-disk": "a stalled disk",
  thrashing: "thrashing memory",
};
const WATCHDOG = new URL(
  "../../../infra/deb/cluster-os-image/root/usr/lib/cluster-os/watchdog.conf",
  import.meta.url,
);
const DROP_INS = "/run/systemd/system.conf.d";
/** Shorter than the shipped period, which saves time and is the stricter test of a stall. */
const PERIOD_S = 90;

function lastLoss({ machine }: LabNode): Promise<string> {
  return machine.exec(["cat", STORAGE_FILES_LOST_PATH]).then(({ stdout }) => stdout);
}

function bootId({ machine }: LabNode): Promise<string> {
  return machine.run(["cat", "/proc/sys/kernel/random/boot_id"]);
}

async function expectRecorded({ machine }: LabNode, job: string): Promise<void> {
  const sacct = ["sacct", "--noheader", "--parsable2", "--allocations", `--jobs=${job}`, "--format=State"];
  expect(await machine.run(["timeout", "60", ...sacct])).to.equal("COMPLETED\n");
}

async function signalMds(signal: "STOP" | "CONT"): Promise<void> {
  for (const machine of await cluster.running())
    await machine.exec(["systemctl", "kill", `--signal=SIG${signal}`, "cluster-os-ceph-mds.service"]);
}

/** Arms the watchdog until the next boot, with the shipped settings and a shorter period. */
async function armWatchdog({ machine }: LabNode): Promise<void> {
  const settings = `${await readFile(WATCHDOG, "utf8")}RuntimeWatchdogSec=${PERIOD_S}\n`;
  // QEMU's chipset has a watchdog too, whose reset leaves nothing on the console.
  await machine.run(["sh", "-c", "[ ! -d /sys/module/iTCO_wdt ] || modprobe --remove iTCO_wdt"]);
  const script = `[ -e /dev/watchdog ] || modprobe softdog; mkdir -p ${DROP_INS}; cat >${DROP_INS}/watchdog.conf`;
  await machine.run(["sh", "-ec", `${script}; systemctl daemon-reload`], { stdin: Buffer.from(settings) });
  await cluster.eventually("systemd holds the watchdog", async () =>
    expect(await machine.run(["ls", "-l", "/proc/1/fd"])).to.include("/dev/watchdog"),
  );
}

describe("a half-dead node", function () {
  this.timeout(40 * MINUTE_MS);
  before(() => cluster.form());
  afterEach(() => cluster.recover());
  after(tearDownLab);

  for (const [fault, title] of Object.entries(FAULTS) as [Fault, string][])
    it(`with ${title}: the hub, accounting, SLURM and /home continue, and both databases stay intact`, async () => {
      const [victim, survivor, third] = cluster.three(await cluster.gatherDatabases());
      const name = uniqueName("half");
      const hub = await reachHub(cluster.lab, survivor.machine, 8 * MINUTE_MS);
      const user = await addHubUser(hub, name);
      const losses = [await lastLoss(survivor), await lastLoss(third)];
      // The victim has capabilities on the directory that the others will write to.
      await cluster.asUser(victim, "touch", `${name}.before`);

      let job = "";
      await cluster.startFault(victim, fault);
      const started = performance.now();
      const report = (what: string): void =>
        console.log(
          `        (${what}, ${((performance.now() - started) / 1000).toFixed(0)} s after the fault)`,
        );
      try {
        const hasMoved = async (): Promise<boolean> =>
          (await cluster.runsHub(survivor)) || cluster.runsHub(third);
        await cluster.timed("another hub has started", hasMoved, 8 * MINUTE_MS);
        await reachHub(cluster.lab, survivor.machine, 8 * MINUTE_MS);
        await cluster.eventually("the hub's page, and a write to its database", async () => {
          expect((await user.page("/hub/home")).status).to.equal(200);
          const { status, text } = await user.request(`/hub/api/users/${name}/tokens`, "POST", {
            note: name,
          });
          expect(status, text).to.be.oneOf([200, 201]);
        });
        report("FAILOVER: the hub works again");

        await cluster.asUser(
          survivor,
          "timeout",
          "300",
          "sh",
          "-c",
          `${FLUSHED_WRITE}\nflushed_write . ${name}`,
        );
        const submit = async (): Promise<string> => cluster.submit(third, `cp ${name} ${name}.job`);
        job = await cluster.waitForValue("a submission", submit, 5 * MINUTE_MS);
        await cluster.eventually("sacct shows the job", () => expectRecorded(survivor, job), 8 * MINUTE_MS);
        report("SLURM and accounting work again");
      } finally {
        await cluster.wake(victim, survivor);
      }

      const hasGone = async (): Promise<boolean> =>
        !(await cluster.runsHub(victim)) && !(await cluster.runsMariaDb(victim));
      await cluster.timed("the old hub and database have exited", hasGone, 5 * MINUTE_MS);
      await cluster.recover();
      await cluster.eventually("the hub's database", () => cluster.expectIntactHub(survivor, name));
      await cluster.eventually("the accounting database", () => cluster.expectIntactAccounting());
      await cluster.eventually("the job's record", () => expectRecorded(victim, job));
      expect(await cluster.asUser(victim, "cat", `${name}.job`)).to.equal(name);
      expect([await lastLoss(survivor), await lastLoss(third)], "evictions of others").to.deep.equal(losses);
    });

  it("is reset by the watchdog when it hangs, and status names the unclean boot", async () => {
    const [, , victim] = cluster.three();
    const { machine } = victim;
    const log = (await machine.places()).find(({ name }) => name === "console")?.value ?? "";
    await armWatchdog(victim);
    try {
      await machine.run(["sh", "-c", "echo 1 >/sys/fs/cgroup/init.scope/cgroup.freeze"]);
      const hasFired = async (): Promise<boolean> =>
        (await readFile(log, "utf8")).includes("softdog: Initiating system reboot");
      await cluster.timed("the watchdog has fired", hasFired, 2 * PERIOD_S * 1000);
    } finally {
      // A guest has no firmware that would boot it again.
      await machine.kill();
      await machine.start();
    }
    const check = async (): Promise<unknown> =>
      expect((await machine.exec(["cluster-os", "status"])).stdout).to.include("without a clean shutdown");
    await cluster.eventually("status names the unclean boot", check, 5 * MINUTE_MS);
    await machine.run(["rm", "/run/cluster-os-unclean-boot"]);
  });

  it("control: a stalled /home causes no reset and no eviction", async () => {
    const [, , node] = cluster.three();
    const { machine } = node;
    const [boot, loss] = [await bootId(node), await lastLoss(node)];
    await armWatchdog(node);
    const logins: Promise<unknown>[] = [];
    try {
      await cluster.ceph("osd", "pause");
      // A stopped MDS also blocks lookups, which the pause alone does not.
      await signalMds("STOP");
      for (const until = performance.now() + 1.5 * PERIOD_S * 1000; performance.now() < until;) {
        logins.push(ssh(cluster.lab, cluster.user, machine, `sync . && ls ${uniqueName("x")}`).catch(String));
        await machine.run(["systemd-run", "--no-block", "--collect", "--property=ProtectHome=yes", "true"]);
        await machine.run(["systemctl", "daemon-reload"]);
        await delay(20_000);
      }
      const mkdir = `mkdir ${cluster.home}/${uniqueName("stalled")} </dev/null >/dev/null 2>&1`;
      const { exitCode } = await machine.exec(["sh", "-c", `${mkdir} & sleep 5; kill -0 $!`]);
      expect(exitCode, "whether /home blocks").to.equal(0);
      expect(await bootId(node)).to.equal(boot);
    } finally {
      await signalMds("CONT");
      await cluster.ceph("osd", "unpause");
      await machine.run(["sh", "-c", `rm ${DROP_INS}/watchdog.conf; systemctl daemon-reload`]);
    }
    await cluster.recover();
    await Promise.all(logins);
    expect([await bootId(node), await lastLoss(node)]).to.deep.equal([boot, loss]);
  });
});
