import { randomBytes } from "node:crypto";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import type { NodeStatus } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { LocalApiClient } from "@cluster-os/api/drivers";
import { waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { addInterface, actAsRouter, isolatePorts } from "../../support/links.ts";
import { clusterOs } from "../../support/cluster-os.ts";
import { examine, waitForFinding } from "../../support/doctor.ts";
import { linkLocalAddressOf } from "../../support/firewall.ts";
import { MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";

const CONFIG = "/etc/cluster-os/cluster-os.yaml";
const BOOTSTRAP = "cluster-os-bootstrap";
const STATE = "/var/lib/cluster-os";
/** The state directories that hold a node's identity and membership. */
const COPIED = ["identity", "state"] as const;
const FAKETIME = "/run/systemd/system/cluster-os-bootstrap.service.d/faketime.conf";

const cluster = scenario({ nodes: 2, capabilities: ["host-files"], minutes: 10, diskGib: 4, group: "lab" });

/**
 * Typical setup mistakes and doctor's findings for them. Most need only two nodes that wait for each other, and no Kubernetes.
 */
describe("doctor names the cause", function () {
  this.timeout(3 * MINUTE_MS);
  const { lab } = cluster;
  const keys = [randomBytes(32).toString("base64"), randomBytes(32).toString("base64")] as const;

  before("two machines boot, with different join keys", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.down();
    // The machines keep running after `up` times out; their state is wiped below. The tests build their own routers and broken
    // networks on the bare link.
    await clusterOs(["up", "--nodes", "2", "--network", "link-local", "--timeout", "1"]);
    await resetWithKey(1, keys[0]);
    await resetWithKey(2, keys[1]);
  });

  after(tearDownLab);

  /** Reboots a machine with this join key and without any cluster state. */
  async function resetWithKey(number: number, key: string): Promise<Machine> {
    const machine = await lab.machine(number);
    await machine.kill();
    await machine.place(CONFIG, `joinKey: ${key}\nexpect: 2\n`, 0o600);
    await machine.start();
    await machine.waitBooted();
    await machine.run(["systemctl", "stop", BOOTSTRAP]);
    await machine.run(["find", "/var/lib/cluster-os", "-mindepth", "1", "-delete"]);
    await machine.run(["systemctl", "start", BOOTSTRAP]);
    return machine;
  }

  async function status(machine: Machine): Promise<NodeStatus> {
    return new LocalApiClient({ socketPath: await machine.localApi() }).status();
  }

  /** The first machine with that role. */
  async function firstWithRole(role: NodeStatus["role"]): Promise<Machine | undefined> {
    const machines = await lab.machines();
    const roles = await Promise.all(machines.map(async (one) => (await status(one)).role));
    return machines[roles.indexOf(role)];
  }

  it("another join key", async () => {
    expect(await waitForFinding("m1", "other-join-key")).to.include({ severity: "error" });
    expect(await waitForFinding("m2", "other-join-key")).to.include({ severity: "error" });
  });

  it("an unplugged cable, without the findings that follow from it", async () => {
    await lab.unplug(1);
    expect((await waitForFinding("m1", "link-down")).what).to.equal("eth0 has no link");
    expect((await examine("m1")).map(({ kind }) => kind)).not.to.include("nobody-heard");
    await lab.heal();
    await waitFor(async () => !(await examine("m1")).some(({ kind }) => kind === "link-down"), {
      what: "the finding clears",
      timeoutMs: 10_000,
    });
  });

  it("a stopped service, with the last line of its log", async () => {
    const machine = await lab.machine(2);
    await machine.run(["systemctl", "stop", BOOTSTRAP]);
    expect((await waitForFinding("m2", "unit-down")).what).to.equal(`${BOOTSTRAP}.service is inactive`);
    expect((await waitForFinding("m2", "bootstrap-silent")).what).to.include("not running");
    await machine.run(["systemctl", "start", BOOTSTRAP]);
  });

  it("filtered multicast", async () => {
    const machine = await lab.machine(1);
    await machine.run(["nft", "add", "table", "inet", "filtered"]);
    await machine.run([
      "nft",
      "add",
      "chain",
      "inet",
      "filtered",
      "in",
      "{ type filter hook input priority 0; }",
    ]);
    for (const [family, group] of [
      ["ip6", "ff00::/8"],
      ["ip", "224.0.0.0/4"],
    ] as const)
      await machine.run(["nft", "add", "rule", "inet", "filtered", "in", family, "daddr", group, "drop"]);
    await machine.run(["systemctl", "restart", BOOTSTRAP]);
    expect((await waitForFinding("m1", "nobody-heard", MINUTE_MS)).what).to.include("on eth0");
    const named = await waitForFinding("m1", "foreign-firewall");
    expect(named).to.include({ severity: "error" });
    expect(named.what).to.include('the table "inet filtered"').and.include("announcements of other nodes");
    await machine.run(["nft", "delete", "table", "inet", "filtered"]);
  });

  it("client isolation, as on access points and guest networks", async () => {
    const machine = await lab.machine(1);
    await actAsRouter("br0");
    await machine.run(["systemctl", "stop", BOOTSTRAP]);
    const other = await linkLocalAddressOf("m2");
    await machine.run(["ping", "-c", "1", "-W", "5", `${other}%eth0`]);
    await isolatePorts([1, 2], true);
    await machine.run(["systemctl", "start", BOOTSTRAP]);
    const isolated = await waitForFinding("m1", "client-isolation", MINUTE_MS);
    expect(isolated).to.include({ severity: "error" });
    expect(isolated.what)
      .to.match(/^on eth0 the router fe80::\S+ responds, and not /)
      .and.include(other);
    await isolatePorts([1, 2], false);
    await waitForFinding("m1", "other-join-key");
  });

  it("a cable in the wrong network, while the interface for the right one is down", async () => {
    const machine = await lab.machine(1);
    await lab.partition([[1]]);
    await actAsRouter("br1");
    await addInterface(1, "eth1");
    await machine.run(["systemctl", "restart", BOOTSTRAP]);
    expect((await waitForFinding("m1", "wrong-interface", MINUTE_MS)).what).to.equal(
      "no node was discovered on eth0, and eth1 is switched off",
    );
    await machine.run(["ip", "link", "set", "eth1", "up"]);
    await waitForFinding("m1", "other-join-key", MINUTE_MS);
    await machine.run(["ip", "link", "delete", "eth1"]);
    await lab.heal();
  });

  it("a clock that is an hour off: the nodes form a cluster and a mesh, but issue no certificates until it is corrected", async function () {
    this.timeout(9 * MINUTE_MS);
    const skewedMachine = await lab.machine(2);
    // Otherwise the first node would remember this node's different join key as a problem.
    await skewedMachine.run(["systemctl", "stop", BOOTSTRAP]);
    const machine = await resetWithKey(1, keys[0]);
    await skewedMachine.run(["mkdir", "-p", FAKETIME.slice(0, FAKETIME.lastIndexOf("/"))]);
    const settings = [
      "LD_PRELOAD=/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1",
      "FAKETIME=+1h",
      "DONT_FAKE_MONOTONIC=1",
    ];
    const dropIn = ["[Service]", ...settings.map((one) => `Environment=${one}`), ""].join("\n");
    await skewedMachine.run(["find", "/var/lib/cluster-os", "-mindepth", "1", "-delete"]);
    await skewedMachine.run(["tee", FAKETIME], { stdin: Buffer.from(dropIn) });
    await skewedMachine.run(["tee", CONFIG], { stdin: Buffer.from(`joinKey: ${keys[0]}\nexpect: 2\n`) });
    await skewedMachine.run(["systemctl", "daemon-reload"]);
    await skewedMachine.run(["systemctl", "start", BOOTSTRAP]);

    for (const one of [machine, skewedMachine]) {
      await waitFor(async () => (await status(one)).members.alive === 2 || undefined, {
        what: "two live members",
        timeoutMs: MINUTE_MS,
      });
    }
    // One of the two nodes is the server, and the worker's clock is compared with the server's.
    const worker = await waitFor(() => firstWithRole("worker"), { what: "a worker", timeoutMs: MINUTE_MS });
    const skewed = await waitForFinding(worker.name, "clock-skew", MINUTE_MS);
    expect(skewed).to.include({ severity: "error" });
    expect(skewed.what).to.match(/^this clock is 60 min (ahead of|behind) n-/);
    await waitFor(async () => (await status(worker)).problems.find(({ kind }) => kind === "clock-skew"), {
      what: "the worker postpones its join",
      timeoutMs: 4 * MINUTE_MS,
      everyMs: 1000,
    });
    expect((await status(worker)).kubernetes.state).to.equal("waiting");

    await skewedMachine.run(["rm", FAKETIME]);
    await skewedMachine.run(["systemctl", "daemon-reload"]);
    await skewedMachine.run(["systemctl", "restart", BOOTSTRAP]);
    await waitFor(async () => (await status(worker)).kubernetes.state === "ready" || undefined, {
      what: "the worker in Kubernetes",
      timeoutMs: 3 * MINUTE_MS,
      everyMs: 1000,
    });
    expect((await status(worker)).problems).to.deep.equal([]);
  });

  it("an MTU above the path's, for which the mesh then lowers its own", async () => {
    // If all full-size frames are dropped, each path MTU probe waits two seconds.
    const setFrames = async (bytes: number): Promise<void> => {
      for (const number of [1, 2])
        await (await lab.machine(number)).run(["ip", "link", "set", "eth0", "mtu", String(bytes)]);
    };
    const narrowPaths = async () => (await examine("m1")).filter(({ kind }) => kind === "path-too-narrow");
    expect(await narrowPaths(), "before the change").to.deep.equal([]);
    await setFrames(9000);
    const finding = await waitFor(
      async () => (await narrowPaths()).find(({ what }) => what.includes("is limited to 1420 bytes")),
      { what: "the lowered mesh MTU", timeoutMs: 2 * MINUTE_MS, everyMs: 500 },
    );
    expect(finding).to.include({ severity: "warning" });
    expect(finding.what).to.match(/^packets of 8920 bytes do not reach n-[a-z2-7]{10} /);
    expect(await (await lab.machine(1)).run(["cat", "/sys/class/net/cos0/mtu"])).to.equal("1420\n");
    await setFrames(1500);
    await waitFor(async () => (await narrowPaths()).length === 0, {
      what: "the finding clears",
      timeoutMs: MINUTE_MS,
    });
  });

  it("a cloned disk: both hosts report it, the one that started last stays, and the other members see no failure", async () => {
    const [server, original] = [await firstWithRole("server"), await firstWithRole("worker")];
    if (!server || !original) throw new Error("the two nodes have not formed a cluster");
    const clone = await lab.add(`joinKey: ${keys[1]}\nexpect: 2\n`);
    await clone.waitBooted();
    await clone.run(["systemctl", "stop", BOOTSTRAP]);
    await clone.run(["find", STATE, "-mindepth", "1", "-delete"]);
    for (const directory of COPIED)
      await cp(join(await original.path(STATE), directory), join(await clone.path(STATE), directory), {
        recursive: true,
      });
    await clone.run(["systemctl", "start", BOOTSTRAP]);

    expect((await waitForFinding(original.name, "identity-yielded", MINUTE_MS)).severity).to.equal("error");
    expect((await waitForFinding(original.name, "duplicate-identity")).severity).to.equal("error");
    // The host that has yielded announces itself only rarely.
    expect((await waitForFinding(clone.name, "duplicate-identity", 2 * MINUTE_MS)).severity).to.equal(
      "error",
    );
    expect((await examine(clone.name)).map(({ kind }) => kind)).to.not.include("identity-yielded");
    const { members } = await status(server);
    expect(members).to.include({ alive: 2, failed: 0 });
  });
});
