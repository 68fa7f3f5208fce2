import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "chai";
import { clusterOs, kubectlJson, must } from "../../support/cluster-os.ts";
import {
  bootOf,
  eventually,
  handshakesOf,
  kindOfLink,
  lab,
  nameOf,
  on,
  runContract,
  SELDOM_MS,
  statusOf,
  succeedsOn,
} from "../../support/emulated.ts";
import { hostState, type HostState } from "../../support/host-state.ts";
import { clusterNodes, isReady } from "../../support/nodes.ts";
import { endLab, MINUTE_MS } from "../../support/scenario.ts";

/** How many machines; the loss of one can be told from the loss of all only among three. */
const NODES = Number(process.env["CLUSTER_OS_VM_NODES"] ?? 3);
const MACHINES = Array.from({ length: NODES }, (_, index) => index + 1);
/** How many run the control plane: a control plane of three in emulation wants more than two cores. */
const SERVERS = process.env["CLUSTER_OS_VM_SERVERS"] ?? "1";
/** Two cores do not carry three that become all of this at the same time: the last of three comes later. */
const FOUNDERS = NODES < 3 ? NODES : NODES - 1;
const UP = [
  ...["up", "--driver", "qemu", "--nodes", String(NODES), "--expect", String(FOUNDERS)],
  ...["--max-servers", SERVERS],
];
/**
 * "machines" ends before Kubernetes, which takes most of the time. "whole" waits for the last machine's part in Kubernetes too:
 * on two cores that share is a third of all, and shows nothing that the others have not shown.
 */
const PART = process.env["CLUSTER_OS_VM_PART"] ?? "most";

describe(`${NODES} machines with kernels of their own`, function () {
  this.timeout(40 * MINUTE_MS);
  // What comes later needs what came before.
  this.bail(true);

  let bare: HostState | undefined;
  // The one without power.
  let lost: number | undefined;
  const withPower = (): readonly number[] => MACHINES.filter((one) => one !== lost);
  /** Whether all that are not lost see a node alive, or all see it gone. */
  const isSeen = async (name: string, alive: boolean): Promise<boolean> => {
    const views = await Promise.all(withPower().map(async (one) => (await statusOf(one)).mesh?.peers ?? []));
    return views.every((peers) => peers.find((peer) => peer.name === name)?.isAlive === alive);
  };

  before("they get their power", async () => {
    if (await areKept()) return;
    await must(["down"]);
    bare = await hostState();
    await must([...UP, "--no-wait"]);
    if (FOUNDERS === NODES) return;
    // Its first boot is cut short.
    lost = NODES;
    await must(["kill", `m${NODES}`]);
  });

  after(endLab);

  it("boot, and open for SSH", async () => {
    await eventually(
      "SSH",
      () => everywhere(withPower(), async (one) => (await on(one, "true")) === ""),
      10 * MINUTE_MS,
    );
  });

  it("have systemd as process 1, which started all it was to start", async () => {
    for (const machine of withPower()) expect(await on(machine, "cat", "/proc/1/comm")).to.equal("systemd");
    const isBooted = async (machine: number): Promise<boolean> =>
      (await on(machine, "systemctl", "is-system-running")) === "running";
    await eventually("booted", () => everywhere(withPower(), isBooted), 10 * MINUTE_MS);
  });

  it("make their identities, and are named after them", async () => {
    const named = async (one: number): Promise<boolean> => /^n-[a-z2-7]{10}$/.test(await on(one, "hostname"));
    await eventually("names", () => everywhere(withPower(), named), 5 * MINUTE_MS);
    const names = await Promise.all(withPower().map(nameOf));
    expect(new Set(names)).to.have.property("size", withPower().length);
    for (const machine of withPower()) {
      const mode = await on(machine, "stat", "--format=%a %U", "/var/lib/cluster-os/identity/ed25519.pem");
      expect(mode).to.equal("600 root");
    }
  });

  it("were given one file and a key, and nothing else", async () => {
    expect(await on(1, "ls", "/etc/cluster-os")).to.equal("cluster-os.yaml");
    expect(await on(1, "stat", "--format=%a %U", "/etc/cluster-os/cluster-os.yaml")).to.equal("600 root");
  });

  it("have a kernel log that pods' node agent can read", async () => {
    for (const machine of withPower()) {
      expect(await on(machine, "stat", "--format=%F", "/dev/kmsg")).to.equal("character special file");
      expect(await on(machine, "dmesg")).to.include("Linux version");
    }
  });

  it("build a mesh in their kernels, through the package's own binding", async () => {
    // Each has a mesh of its own before it has heard of the others.
    const meshed = async (one: number): Promise<boolean> =>
      (await statusOf(one)).mesh?.peers.length === withPower().length - 1;
    await eventually("mesh", () => everywhere(withPower(), meshed), 10 * MINUTE_MS);
    for (const machine of withPower()) {
      expect((await statusOf(machine)).mesh?.implementation).to.equal("kernel");
      expect(await kindOfLink(machine, "cos0")).to.equal("wireguard");
      expect(await succeedsOn(machine, "pidof", "wireguard-go")).to.equal(false);
    }
  });

  it("reach each other over it", async () => {
    for (const from of withPower()) {
      const peers = (await statusOf(from)).mesh?.peers ?? [];
      expect(peers).to.have.length(withPower().length - 1);
      for (const { name, address } of peers) {
        const answers = (): Promise<boolean> => succeedsOn(from, "ping", "-c", "1", "-W", "5", address);
        await eventually(`m${from} to ${name}`, answers, 5 * MINUTE_MS);
      }
      expect((await handshakesOf(from)).filter((at) => at > 0)).to.have.length(withPower().length - 1);
    }
  });

  it("set a clock right that is an hour off", async () => {
    const one = await findWorker(withPower());
    const [other = one] = withPower().filter((machine) => machine !== one);
    /** Seconds; an emulated machine needs some for an answer. */
    const ahead = async (): Promise<number> => {
      const [its, others] = await Promise.all([one, other].map((machine) => on(machine, "date", "+%s")));
      return Number(its) - Number(others);
    };
    const agree = async (): Promise<boolean> => Math.abs(await ahead()) < 10;
    await eventually("one time", agree, 5 * MINUTE_MS);
    await on(one, "date", "--set=+1 hour");
    expect(await ahead()).to.be.within(3500, 3700);
    await eventually("one time again", agree, 5 * MINUTE_MS);
  });

  it("pass the suite of that binding", async () => {
    expect(await runContract(1)).to.match(/^ +\d+ passing/m);
  });

  (PART === "machines" ? describe.skip : describe)("as a Kubernetes cluster", () => {
    it("form it, and become Ready ClusterNodes", async () => {
      await allReady(withPower(), 20 * MINUTE_MS);
    });

    it("run their node agents", async () => {
      for (const machine of withPower()) {
        const unit = "cluster-os-node-agent.service";
        expect(await on(machine, "systemctl", "is-active", unit)).to.equal("active");
      }
    });

    it("hold a pod to its limits, by version 2 of cgroups", async () => {
      await apply(join(import.meta.dirname, "limits.yaml"));
      const greedy = async () => (await podOf("greedy")).status.containerStatuses?.[0]?.state.terminated;
      await eventually(
        "the end of the greedy one",
        async () => (await greedy()) !== undefined,
        5 * MINUTE_MS,
        SELDOM_MS,
      );
      // The runtime may hear of the end before it hears of the reason, so its word for that is not believed.
      expect((await greedy())?.exitCode).to.equal(128 + 9);
      const its = await machineOf((await podOf("greedy")).spec.nodeName ?? "");
      expect(await on(its, "dmesg")).to.include("Memory cgroup out of memory: Killed process");
      await eventually(
        "modest runs",
        async () => (await podOf("modest")).status.phase === "Running",
        5 * MINUTE_MS,
        SELDOM_MS,
      );
      const { metadata, spec } = await podOf("modest");
      const machine = await machineOf(spec.nodeName ?? "");
      const slice = `*pod${metadata.uid.replaceAll("-", "_")}.slice`;
      const limits = await on(machine, "find", "/sys/fs/cgroup/kubepods.slice", "-name", slice);
      expect(await on(machine, "cat", `${limits}/cpu.max`)).to.equal("20000 100000");
      expect(await on(machine, "cat", `${limits}/memory.max`)).to.equal(String(64 * 2 ** 20));
    });

    it("let a pod ask one on another machine, by a Service's name", async () => {
      await apply(join(import.meta.dirname, "../../../docs/examples/greeter.yaml"));
      const isDone = async (): Promise<boolean> => (await podOf("asker")).status.phase === "Succeeded";
      await eventually("the asker's answer", isDone, 8 * MINUTE_MS, SELDOM_MS);
      const [greeter, asker] = [await podOf("greeter"), await podOf("asker")];
      // The greeter saw the asker itself: pod traffic is not rewritten on its way.
      expect(await must(["kubectl", "logs", "asker"])).to.include(asker.status.podIP);
      expect(asker.spec.nodeName).to.not.equal(greeter.spec.nodeName);
    });
  });

  describe("when one reboots itself", () => {
    it("is the same node again", async () => {
      const one = await findWorker(withPower());
      const [name, boot] = [await nameOf(one), await bootOf(one)];
      // The connection ends with it.
      await on(one, "systemctl", "reboot").catch(() => undefined);
      await eventually("another boot", async () => (await bootOf(one)) !== boot, 10 * MINUTE_MS);
      await eventually("its name", async () => (await nameOf(one)) === name, 5 * MINUTE_MS);
      const isMeshed = async (): Promise<boolean> =>
        (await statusOf(one)).mesh?.peers.some(({ lastHandshakeMs }) => lastHandshakeMs !== undefined) ===
        true;
      await eventually("its mesh", isMeshed, 10 * MINUTE_MS);
      expect(await kindOfLink(one, "cos0")).to.equal("wireguard");
    });

    it("takes work again", async function () {
      if (PART === "machines") this.skip();
      await allReady(withPower(), 10 * MINUTE_MS);
    });
  });

  (FOUNDERS === NODES ? describe.skip : describe)("when the last one gets its power back", () => {
    let name = "";

    it("becomes one of them", async () => {
      await must(["start", `m${NODES}`]);
      const named = async (): Promise<boolean> => /^n-[a-z2-7]{10}$/.test((name = await nameOf(NODES)));
      await eventually("its name", named, 10 * MINUTE_MS);
      await eventually("the others see it", () => isSeen(name, true), 5 * MINUTE_MS);
      lost = undefined;
      const isMeshed = async (): Promise<boolean> => (await statusOf(NODES)).mesh?.peers.length === NODES - 1;
      await eventually("its mesh", isMeshed, 10 * MINUTE_MS);
      expect(await kindOfLink(NODES, "cos0")).to.equal("wireguard");
    });

    it("takes its part of the work", async function () {
      if (PART !== "whole") return this.skip();
      await allReady(MACHINES, 20 * MINUTE_MS);
    });

    it("is missed when it loses it once more, but by nobody's API", async () => {
      await must(["kill", `m${NODES}`]);
      lost = NODES;
      await eventually("its loss is noticed", () => isSeen(name, false), 5 * MINUTE_MS);
      if (PART === "machines") return;
      const write = ["kubectl", "create", "configmap", "from-after", "--request-timeout=20s"];
      await eventually("a write", async () => (await clusterOs(write)).exitCode === 0, 5 * MINUTE_MS);
    });

    it("has its log read from its disk meanwhile", async () => {
      expect(await must(["logs", `m${NODES}`, "-n", "5", "--all"])).to.match(/ n-[a-z2-7]{10} /);
    });

    it("comes back by itself, as who it was", async () => {
      await must(["start", `m${NODES}`]);
      await eventually("its return is noticed", () => isSeen(name, true), 10 * MINUTE_MS);
      lost = undefined;
      expect(await nameOf(NODES)).to.equal(name);
    });

    it("is one with the others after their network was split and healed", async function () {
      if (PART !== "machines") return this.skip();
      const others = MACHINES.filter((one) => one !== NODES);
      lost = NODES;
      await must(["partition", `m${NODES}|${others.map((one) => `m${one}`).join(",")}`]);
      await eventually("the split is noticed", () => isSeen(name, false), 5 * MINUTE_MS);
      await must(["heal"]);
      await eventually("the end of it is noticed", () => isSeen(name, true), 5 * MINUTE_MS);
      lost = undefined;
    });
  });

  // A suite of its own: those come after all tests that are not in one.
  describe("when the lab goes down", () => {
    it("leaves nothing on the host", async () => {
      const statuses = await Promise.all((await lab.machines()).map((machine) => machine.status()));
      const emulators = statuses.flatMap(({ leader }) => leader ?? []);
      expect(emulators).to.have.length(withPower().length);
      await must(["down"]);
      // Process 1 of the host takes a moment to fetch the dead.
      await eventually("the end of QEMU", async () => !emulators.some(isThere), MINUTE_MS);
      // Of machines that were there before there is nothing to compare with.
      if (bare !== undefined) expect(await hostState()).to.deep.equal(bare);
    });
  });
});

/** Whether the machines of an earlier run are to be taken: CLUSTER_OS_KEEP_LAB leaves them, and finds them again. */
async function areKept(): Promise<boolean> {
  if (process.env["CLUSTER_OS_KEEP_LAB"] === undefined) return false;
  const statuses = await Promise.all((await lab.machines()).map((machine) => machine.status()));
  return statuses.length === NODES && statuses.every(({ isRunning }) => isRunning);
}

function isThere(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** A machine without which the only server goes on, if there is one. */
async function findWorker(machines: readonly number[]): Promise<number> {
  for (const machine of machines) if ((await statusOf(machine)).role === "worker") return machine;
  return NODES;
}

/** Waits until the nodes that these machines are, are Ready. While no API answers, none is. */
async function allReady(machines: readonly number[], timeoutMs: number): Promise<void> {
  const names = await Promise.all(machines.map(nameOf));
  const areReady = async (): Promise<boolean> => {
    const nodes = await clusterNodes().catch(() => []);
    return names.every((name) => nodes.some((node) => node.metadata.name === name && isReady(node)));
  };
  await eventually("all Ready", areReady, timeoutMs, SELDOM_MS);
}

/** Whether it holds on each of these. One that does not answer yet is one on which it does not hold. */
async function everywhere(
  machines: readonly number[],
  condition: (machine: number) => Promise<boolean>,
): Promise<boolean> {
  const held = await Promise.all(machines.map((machine) => condition(machine).catch(() => false)));
  return held.every(Boolean);
}

interface Pod {
  readonly metadata: { readonly uid: string };
  readonly spec: { readonly nodeName?: string };
  readonly status: {
    readonly phase?: string;
    readonly podIP?: string;
    readonly containerStatuses?: readonly {
      readonly state: { readonly terminated?: { readonly exitCode: number } };
    }[];
  };
}

function podOf(name: string): Promise<Pod> {
  return kubectlJson("get", "pod", name);
}

async function apply(file: string): Promise<void> {
  await must(["kubectl", "apply", "--filename=-"], { input: await readFile(file, "utf8") });
}

async function machineOf(node: string): Promise<number> {
  for (const machine of MACHINES) if ((await nameOf(machine)) === node) return machine;
  throw new Error(`no machine is ${node}`);
}
