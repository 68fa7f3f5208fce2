/** Debian updates from a mirror on the router. Each test can run alone. */
import { findCondition } from "@cluster-os/api";
import { LAN } from "@cluster-os/lab";
import { expect } from "chai";
import { patch } from "../../support/cluster-os.ts";
import { versionFileOf } from "../../support/repack.ts";
import { eventually, MINUTE_MS, scenario, SLOW_NODES, tearDownLab, timed } from "../../support/scenario.ts";
import { storageStatus } from "../../support/storage.ts";
import { ATTEMPT, printAttempts } from "../compat/rollout.ts";
import { STORAGE_NODES } from "../storage/cluster.ts";
import { COMMAND_MINUTES, DebianCluster } from "./debian-cluster.ts";

const UPDATED = "/var/lib/cluster-os/debian-updated";
const DAY_MS = 24 * 60 * MINUTE_MS;
/** Nothing listens on this port of the router. */
const DEAD_MIRROR = `http://${LAN.router}:81/debian`;
/** The daemons whose restart interrupts /home, in the order of their restarts. Each type adds about four minutes. */
const CEPH_DAEMONS = ["osd", "mds"];
/** An update of D-Bus needs a reboot. This package of it is small, and has no maintainer scripts. */
const REBOOT_PACKAGE = "dbus-session-bus-common";

const cluster = scenario(
  { ...STORAGE_NODES, ...SLOW_NODES, capabilities: ["host-files"], minutes: 40, diskGib: 18 },
  DebianCluster,
);

describe("cluster-os upgrade --debian", function () {
  this.timeout((COMMAND_MINUTES + 15) * MINUTE_MS);

  before("three machines boot", () => cluster.boot());
  beforeEach("the cluster is healthy and idle", () => cluster.reset());
  afterEach("show the installation logs after a failure", async function () {
    if (this.currentTest?.isFailed() === true) await printAttempts(cluster.lab).catch(console.log);
  });
  after(tearDownLab);

  async function setAge(days: number): Promise<void> {
    const time = new Date(Date.now() - days * DAY_MS - 60 * MINUTE_MS).toISOString();
    await cluster.onAll("sh", "-c", `echo ${time} >${UPDATED}`);
  }

  const expectStatus = (pattern: RegExp): Promise<void> =>
    eventually("the age in status", async () => expect(await cluster.show("status")).to.match(pattern));

  const invocations = (unit: string): Promise<readonly string[]> =>
    cluster.onAll("systemctl", "show", "--value", "--property=InvocationID", unit);

  it("installs a newer package on every node and holds back unsupported series, while a job and a writer continue", async () => {
    const [, second, third] = cluster.three();
    await setAge(40);
    await expectStatus(/Debian updates: last 40 days ago .*overdue/);
    const offered = await cluster.publish(
      { names: ["openssh-server"] },
      { names: ["sackd"], version: () => "25.05.1-1" },
      { names: ["containerd"], version: () => "2.1.4-1" },
    );
    const names = Object.keys(offered);
    const [before, boots] = [await cluster.versions(...names), await cluster.bootIds()];
    const job = await cluster.startJob(cluster.nodes);
    const writer = await cluster.startWriter(second.machine);

    expect(await cluster.upgrade(0, "--dry-run"))
      .to.contain("(planned, 0 of 3 nodes)")
      .and.contain(`-> ${offered["openssh-server"]}`);
    expect(await cluster.versions(...names)).to.deep.equal(before);

    const output = await cluster.upgrade(0);
    const version = offered["openssh-server"];
    expect(await cluster.versions(...names)).to.deep.equal(
      before.map((old) => ({ ...old, "openssh-server": version })),
    );
    expect(await cluster.onAll("cat", versionFileOf("openssh-server"))).to.deep.equal([
      version,
      version,
      version,
    ]);
    expect(await cluster.bootIds(), "no node has rebooted").to.deep.equal(boots);
    await writer.advance();
    await writer.expectNoneLost(third.machine);
    await job.finish();
    expect(output)
      .to.match(/Held back: .*sackd 25\.05\.1-1/)
      .and.match(/Held back: .*containerd 2\.1\.4-1/);
    expect(await cluster.show("upgrade", "status")).to.contain("Debian update (done, 3 of 3 nodes)");
    await expectStatus(/Debian updates: last 0 days ago/);
    expect(await cluster.show("status")).not.to.contain("overdue");
  });

  it("reports an unreachable mirror, and changes nothing", async () => {
    await cluster.publish({ names: ["less"] });
    await setAge(10);
    const before = await cluster.onAll("sha256sum", "/var/lib/dpkg/status", UPDATED);
    expect(await cluster.upgrade(1, "--mirror", DEAD_MIRROR))
      .to.contain("cannot read the package lists")
      .and.contain(LAN.router);
    expect(await cluster.onAll("sha256sum", "/var/lib/dpkg/status", UPDATED)).to.deep.equal(before);
    await expectStatus(/Debian updates: last 10 days ago/);
    await cluster.becomeHealthy();
  });

  it("rolls back a package that fails to install, and stops at the first node", async () => {
    const marker = `/var/tmp/postinst-${Date.now()}`;
    await cluster.publish(
      { names: ["less"] },
      { names: ["unzip"], postinst: `#!/bin/sh\ntouch ${marker}\nexit 1` },
    );
    const before = await cluster.versions("less", "unzip");
    expect(await cluster.upgrade(1)).to.contain("previous packages again");
    expect(await cluster.versions("less", "unzip")).to.deep.equal(before);
    expect(await cluster.onAll("dpkg", "--audit")).to.deep.equal(["", "", ""]);
    const tried = await cluster.onAll("sh", "-c", `[ ! -e ${marker} ] || cat ${ATTEMPT}/phase`);
    expect(tried, "the phase of each node that ran the script").to.have.members(["failed", "", ""]);
    await cluster.becomeHealthy();
  });

  it("restarts Ceph's daemons in order after their update, while a writer continues", async () => {
    const [, second, third] = cluster.three();
    const units = CEPH_DAEMONS.map((type) => `cluster-os-ceph-${type}.service`);
    const readInvocations = async (): Promise<readonly string[]> =>
      (await Promise.all(units.map(invocations))).flat();
    const readCondition = async () => findCondition((await storageStatus()).conditions, "DaemonsCurrent");
    const expectCurrent = async (): Promise<void> => {
      const condition = await readCondition();
      expect(condition?.status, condition?.message).to.equal("True");
    };
    await eventually("no restarts of an earlier run", expectCurrent, COMMAND_MINUTES * MINUTE_MS);
    const offered = await cluster.publish({ names: CEPH_DAEMONS.map((type) => `ceph-${type}`) });
    const [before, mounts] = [
      await readInvocations(),
      await invocations("cluster-os-ceph-fuse@shared.service"),
    ];
    expect([...before, ...mounts], "every unit runs").not.to.include("");
    const writer = await cluster.startWriter(second.machine);
    const since = Math.floor(Date.now() / 1000);

    await cluster.upgrade(0);
    expect(await cluster.versions(...Object.keys(offered))).to.deep.equal([offered, offered, offered]);
    await eventually(
      "every daemon has restarted",
      async () => {
        const old = (await readInvocations()).filter((id) => before.includes(id));
        expect(old, (await readCondition())?.message).to.deep.equal([]);
      },
      3 * before.length * MINUTE_MS,
    );
    await eventually("the daemons are current", expectCurrent, 5 * MINUTE_MS);

    const journal = `journalctl --unit=cluster-os-storage --since=@${since} --output=short-unix | grep 'restarting a daemon' || true`;
    const restarts = (await cluster.onAll("sh", "-c", journal))
      .flatMap((lines) => lines.split("\n"))
      .toSorted((left, right) => Number.parseFloat(left) - Number.parseFloat(right))
      .map((line) => /cluster-os-ceph-(\w+)/.exec(line)?.[1]);
    expect(restarts).to.deep.equal(CEPH_DAEMONS.flatMap((type) => [type, type, type]));
    expect(await invocations("cluster-os-ceph-fuse@shared.service")).to.deep.equal(mounts);
    await writer.advance();
    await writer.expectNoneLost(third.machine);
  });

  it("starts on its schedule, from the configured mirror", async () => {
    const { machine } = cluster.three()[2];
    const offered = await cluster.publish({ names: ["less"] });
    await cluster.offerOnlyTo(machine, "less");
    await cluster.onAll("rm", "/etc/apt/sources.list.d/debian.sources");
    const [first, second] = await cluster.versions("less");
    // The slot must be later than the start of the previous rollout.
    const schedule = new Date(Date.now() + MINUTE_MS).toISOString().slice(11, 16);
    await patch("clusterconfiguration", "cluster", {
      spec: { debianUpdates: { schedule, mirror: cluster.mirror } },
    });
    await eventually(
      "the update",
      async () => {
        const [versions, status] = [await cluster.versions("less"), await cluster.show("upgrade", "status")];
        expect(versions, status).to.deep.equal([first, second, offered]);
        expect(status).to.contain("Debian update (done, 3 of 3 nodes)");
      },
      8 * MINUTE_MS,
    );
  });

  it("drains a node that needs a reboot, and waits for its job", async () => {
    const [, other, node] = cluster.three();
    const offered = await cluster.publish({ names: [REBOOT_PACKAGE] });
    await cluster.offerOnlyTo(node.machine, REBOOT_PACKAGE);
    const [before, boots] = [await cluster.versions(REBOOT_PACKAGE), await cluster.bootIds()];
    const job = await cluster.startJob([node]);
    const writer = await cluster.startWriter(other.machine);

    let hasExited = false;
    const upgrade = cluster.startUpgrade().finally(() => (hasExited = true));
    const sinfo = ["sinfo", "--noheader", `--nodes=${node.name}`, "--format=%T"];
    const waitsForJob = async (): Promise<boolean> =>
      (await cluster.server.run(sinfo)).includes("draining") &&
      /waiting.*job/.test(await cluster.show("upgrade", "status"));
    await timed("the rollout waits for the job", async () => hasExited || waitsForJob(), 6 * MINUTE_MS);
    expect(hasExited, "the command has exited before the job").to.equal(false);
    expect(await cluster.versions(REBOOT_PACKAGE)).to.deep.equal(before);
    await job.finish();

    expect((await upgrade).exitCode).to.equal(0);
    expect(await cluster.versions(REBOOT_PACKAGE)).to.deep.equal([before[0], before[1], offered]);
    const haveRebooted = (await cluster.bootIds()).map((id, at) => id !== boots[at]);
    expect(haveRebooted).to.deep.equal([false, false, true]);
    await cluster.becomeHealthy();
    await writer.advance();
    await writer.expectNoneLost(node.machine);
  });
});
