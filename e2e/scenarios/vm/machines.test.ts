import { readFile } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { machineSizeFrom } from "@cluster-os/lab";
import { expect } from "chai";
import { execa } from "execa";
import { applyExample, clusterOs, kubectlJson, must } from "../../support/cluster-os.ts";
import {
  bootOf,
  eventually,
  findPanic,
  handshakesOf,
  kindOfLink,
  lab,
  nameOf,
  on,
  runContract,
  setNice,
  SLOW_POLL_MS,
  statusOf,
  succeedsOn,
} from "../../support/emulated.ts";
import { hostState, type HostState } from "../../support/host-state.ts";
import { clusterNodes, isReady } from "../../support/nodes.ts";
import { MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";

/** The number of machines. It takes three to distinguish the failure of one node from the failure of all. */
const NODES = Number(process.env["CLUSTER_OS_VM_NODES"] ?? 3);
const MACHINES = Array.from({ length: NODES }, (_, index) => index + 1);
/** The number of control-plane nodes. Three emulated servers need more than two cores. */
const SERVERS = process.env["CLUSTER_OS_VM_SERVERS"] ?? "1";
/** Two cores cannot bring up three emulated nodes at once, so the third joins later. */
const INITIAL_MEMBERS = NODES < 3 ? NODES : NODES - 1;
/**
 * "machines" stops before Kubernetes, which takes most of the time. "whole" also waits for the last node to join Kubernetes,
 * which on two cores takes a third of the run and tests nothing new.
 */
const PART = process.env["CLUSTER_OS_VM_PART"] ?? "most";
/** Two emulated Kubernetes nodes nearly fill two cores. If a third machine boots beside them, the server stops responding. */
const REPLACES_WORKER = PART === "most" && availableParallelism() <= 2;
/** Gives a worker a third of the server's weight on the host. */
const WORKER_NICE = 5;
/** The name prefixes of the pods that every cluster runs. */
const SYSTEM_PODS = [
  "cluster-os-metrics-server",
  "cluster-os-network-policy",
  "clusternode-operator",
  "coredns",
  "kube-proxy",
  "slurm-operator",
  "workspace-operator",
];

const cluster = scenario({
  nodes: NODES,
  capabilities: ["shipped-kernel"],
  up: ["--expect", String(INITIAL_MEMBERS), "--max-servers", SERVERS],
  // While the add-ons start, an emulated server can miss kubectl's fixed limit of 10 s for the TLS handshake.
  waits: { outageMs: 5 * MINUTE_MS },
  minutes: 60,
  diskGib: 4,
});

describe(`${NODES} virtual machines with their own kernels`, function () {
  this.timeout(40 * MINUTE_MS);
  // Each test builds on the ones before it.
  this.bail(true);

  let bare: HostState | undefined;
  let poweredOff: number | undefined;
  let replacedWorker: number | undefined;
  const withPower = (): readonly number[] =>
    MACHINES.filter((one) => one !== poweredOff && one !== replacedWorker);
  /** Whether all powered-on nodes see this node as alive, or all see it as failed. */
  const isSeen = async (name: string, alive: boolean): Promise<boolean> => {
    const views = await Promise.all(withPower().map(async (one) => (await statusOf(one)).mesh?.peers ?? []));
    return views.every((peers) => peers.find((peer) => peer.name === name)?.isAlive === alive);
  };

  before("the machines are powered on", async () => {
    if (!cluster.spec.reuse) {
      await cluster.down();
      bare = await hostState();
      await cluster.up("--no-wait");
    }
    if (INITIAL_MEMBERS === NODES) return;
    // In a new lab, this interrupts its first boot.
    poweredOff = NODES;
    await must(["kill", `m${NODES}`]);
  });

  after(tearDownLab);

  it("boot, and accept SSH", async () => {
    await eventually(
      "SSH",
      () => everywhere(withPower(), async (one) => (await on(one, "true")) === ""),
      10 * MINUTE_MS,
    );
  });

  it("have systemd as process 1, and no failed unit", async () => {
    for (const machine of withPower()) expect(await on(machine, "cat", "/proc/1/comm")).to.equal("systemd");
    const isBooted = async (machine: number): Promise<boolean> =>
      (await on(machine, "systemctl", "is-system-running")) === "running";
    await eventually("booted", () => everywhere(withPower(), isBooted), 10 * MINUTE_MS);
  });

  it("use the scheduler settings for an emulated CPU, unless they run with KVM", async () => {
    const isEmulated = machineSizeFrom(process.env).accelerator === "tcg";
    for (const machine of withPower()) {
      const features = await on(machine, "cat", "/sys/kernel/debug/sched/features");
      expect(features.includes("NO_WAKEUP_PREEMPTION"), features).to.equal(isEmulated);
      const { leader } = await (await lab.machine(machine)).status();
      const { stdout: policy } = await execa("chrt", ["--pid", String(leader)]);
      expect(policy.includes("SCHED_BATCH"), policy).to.equal(isEmulated);
    }
  });

  it("generate their identities, and are named after them", async () => {
    const named = async (one: number): Promise<boolean> => /^n-[a-z2-7]{10}$/.test(await on(one, "hostname"));
    await eventually("names", () => everywhere(withPower(), named), 5 * MINUTE_MS);
    const names = await Promise.all(withPower().map(nameOf));
    expect(new Set(names)).to.have.property("size", withPower().length);
    for (const machine of withPower()) {
      const mode = await on(machine, "stat", "--format=%a %U", "/var/lib/cluster-os/identity/ed25519.pem");
      expect(mode).to.equal("600 root");
    }
  });

  it("are provisioned with only one config file", async () => {
    expect(await on(1, "ls", "/etc/cluster-os")).to.equal("cluster-os.yaml");
    expect(await on(1, "stat", "--format=%a %U", "/etc/cluster-os/cluster-os.yaml")).to.equal("600 root");
  });

  it("have a kernel log that the kubelet can read", async () => {
    for (const machine of withPower()) {
      expect(await on(machine, "stat", "--format=%F", "/dev/kmsg")).to.equal("character special file");
      expect(await on(machine, "dmesg")).to.include("Linux version");
    }
  });

  it("build a mesh with kernel WireGuard, through the package's own binding", async () => {
    // Each node has a mesh interface before it has discovered the others.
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
        const isReachable = (): Promise<boolean> => succeedsOn(from, "ping", "-c", "1", "-W", "5", address);
        await eventually(`m${from} to ${name}`, isReachable, 5 * MINUTE_MS);
      }
      expect((await handshakesOf(from)).filter((at) => at > 0)).to.have.length(withPower().length - 1);
    }
  });

  it("correct a clock that is an hour off", async () => {
    const one = await findWorker(withPower());
    const [other = one] = withPower().filter((machine) => machine !== one);
    /** The clock offset in seconds. An emulated machine takes a few seconds to respond. */
    const ahead = async (): Promise<number> => {
      const [own, others] = await Promise.all([one, other].map((machine) => on(machine, "date", "+%s")));
      return Number(own) - Number(others);
    };
    const agree = async (): Promise<boolean> => Math.abs(await ahead()) < 10;
    await eventually("synchronized clocks", agree, 5 * MINUTE_MS);
    await on(one, "date", "--set=+1 hour");
    expect(await ahead()).to.be.within(3500, 3700);
    await eventually("synchronized clocks again", agree, 5 * MINUTE_MS);
  });

  it("pass the contract suite of the WireGuard binding", async () => {
    expect(await runContract(await findWorker(withPower()))).to.match(/^ +\d+ passing/m);
  });

  (PART === "machines" ? describe.skip : describe)("as a Kubernetes cluster", () => {
    describe("at startup", () => {
      // With only half of a two-core host, a starting server falls so far behind that its controllers exit.
      before(async () => {
        for (const one of withPower())
          if ((await statusOf(one)).role === "worker") await setNice(one, WORKER_NICE);
      });
      // A worker needs its full share to start a pod in time.
      after(async () => {
        for (const one of withPower()) await setNice(one, 0);
      });

      it("become Ready ClusterNodes", async () => {
        // Emulation keeps both host cores busy until then, so the time depends on their speed.
        await allReady(withPower(), 35 * MINUTE_MS);
      });

      it("run their node agents", async () => {
        for (const machine of withPower()) {
          const unit = "cluster-os-node-agent.service";
          expect(await on(machine, "systemctl", "is-active", unit)).to.equal("active");
        }
      });

      it("run the add-ons and the operators", untilSystemPodsReady);
    });

    describe("with a user's pods", () => {
      it("enforce a pod's limits with cgroup v2", async () => {
        const input = await readFile(join(import.meta.dirname, "limits.yaml"), "utf8");
        await must(["kubectl", "apply", "--filename=-"], { input });
        const greedy = await untilPhase("greedy", "Failed", 5);
        // The runtime may see the exit before the OOM event, so its termination reason is unreliable.
        expect(greedy.status.containerStatuses?.[0]?.state.terminated?.exitCode).to.equal(128 + 9);
        const onNode = await machineOf(greedy.spec.nodeName ?? "");
        expect(await on(onNode, "dmesg")).to.include("Memory cgroup out of memory: Killed process");
        const { metadata, spec } = await untilPhase("modest", "Running", 5);
        const machine = await machineOf(spec.nodeName ?? "");
        const slice = `*pod${metadata.uid.replaceAll("-", "_")}.slice`;
        const limits = await on(machine, "find", "/sys/fs/cgroup/kubepods.slice", "-name", slice);
        expect(await on(machine, "cat", `${limits}/cpu.max`)).to.equal("20000 100000");
        expect(await on(machine, "cat", `${limits}/memory.max`)).to.equal(String(64 * 2 ** 20));
      });

      it("let a pod reach a Service on another node by name", async () => {
        await applyExample("greeter.yaml");
        const asker = await untilPhase("asker", "Succeeded", 8);
        const greeter = await untilPhase("greeter", "Running", 1);
        // The greeter sees the asker's own address: traffic between pods is not masqueraded.
        expect(await must(["kubectl", "logs", "asker"])).to.include(asker.status.podIP);
        expect(asker.spec.nodeName).to.not.equal(greeter.spec.nodeName);
      });
    });
  });

  describe("when one reboots", () => {
    it("is the same node again", async () => {
      const one = await findWorker(withPower());
      const [name, boot] = [await nameOf(one), await bootOf(one)];
      // The reboot closes the connection.
      await on(one, "systemctl", "reboot").catch(() => undefined);
      await eventually("another boot", async () => (await bootOf(one)) !== boot, 10 * MINUTE_MS);
      await eventually("its name", async () => (await nameOf(one)) === name, 5 * MINUTE_MS);
      const isMeshed = async (): Promise<boolean> =>
        (await statusOf(one)).mesh?.peers.some(({ lastHandshakeMs }) => lastHandshakeMs !== undefined) ===
        true;
      await eventually("its mesh", isMeshed, 10 * MINUTE_MS);
      expect(await kindOfLink(one, "cos0")).to.equal("wireguard");
    });

    it("becomes Ready again", async function () {
      if (PART === "machines") this.skip();
      await allReady(withPower(), 10 * MINUTE_MS);
    });

    it("runs its system pods again", async function () {
      if (PART === "machines") this.skip();
      await untilSystemPodsReady();
    });
  });

  (INITIAL_MEMBERS === NODES ? describe.skip : describe)("when the last one is powered on", () => {
    let name = "";

    before("a small host powers off the worker", async () => {
      if (!REPLACES_WORKER) return;
      replacedWorker = await findWorker(withPower());
      await must(["kill", `m${replacedWorker}`]);
    });

    it("joins the cluster", async () => {
      await must(["start", `m${NODES}`]);
      const named = async (): Promise<boolean> => /^n-[a-z2-7]{10}$/.test((name = await nameOf(NODES)));
      await eventually("its name", named, 10 * MINUTE_MS);
      await eventually("the others see it", () => isSeen(name, true), 10 * MINUTE_MS, SLOW_POLL_MS);
      poweredOff = undefined;
      const isMeshed = async (): Promise<boolean> =>
        (await statusOf(NODES)).mesh?.peers.filter(({ isAlive }) => isAlive).length ===
        withPower().length - 1;
      await eventually("its mesh", isMeshed, 10 * MINUTE_MS);
      expect(await kindOfLink(NODES, "cos0")).to.equal("wireguard");
    });

    it("becomes Ready", async function () {
      if (PART !== "whole") return this.skip();
      await allReady(MACHINES, 20 * MINUTE_MS);
    });

    it("is detected as failed after another power cut, and the API stays available", async () => {
      await must(["kill", `m${NODES}`]);
      poweredOff = NODES;
      await eventually("its failure is detected", () => isSeen(name, false), 5 * MINUTE_MS);
      if (PART === "machines") return;
      // The write must be repeatable, because an attempt that timed out may have been applied.
      const write = [
        "kubectl",
        "annotate",
        "namespace/default",
        `written=${Date.now()}`,
        "--overwrite",
        "--request-timeout=20s",
      ];
      await eventually("a write", async () => (await clusterOs(write)).exitCode === 0, 5 * MINUTE_MS);
    });

    it("has its log read from its disk while it is off", async () => {
      expect(await must(["logs", `m${NODES}`, "-n", "5", "--all"])).to.match(/ n-[a-z2-7]{10} /);
    });

    it("rejoins automatically with the same identity", async () => {
      await must(["start", `m${NODES}`]);
      await eventually("its return is detected", () => isSeen(name, true), 10 * MINUTE_MS, SLOW_POLL_MS);
      poweredOff = undefined;
      expect(await nameOf(NODES)).to.equal(name);
    });

    it("rejoins the others after a network partition heals", async function () {
      if (PART !== "machines") return this.skip();
      const others = MACHINES.filter((one) => one !== NODES);
      poweredOff = NODES;
      await must(["partition", `m${NODES}|${others.map((one) => `m${one}`).join(",")}`]);
      await eventually("the partition is detected", () => isSeen(name, false), 5 * MINUTE_MS);
      await must(["heal"]);
      await eventually("the recovery is detected", () => isSeen(name, true), 5 * MINUTE_MS);
      poweredOff = undefined;
    });
  });

  // A suite of its own, because mocha runs a suite's tests before its nested suites.
  describe("when the lab goes down", () => {
    it("leaves nothing on the host", async function () {
      if (cluster.spec.reuse) this.skip();
      const statuses = await Promise.all((await lab.machines()).map((machine) => machine.status()));
      const emulators = statuses.flatMap(({ leader }) => leader ?? []);
      expect(emulators).to.have.length(withPower().length);
      await cluster.down();
      // The host's init process takes a moment to reap them.
      await eventually("QEMU has exited", async () => !emulators.some(isAlive), MINUTE_MS);
      expect(await hostState()).to.deep.equal(bare);
    });
  });
});

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** Returns a worker, whose failure does not affect the only server, or else the last machine. */
async function findWorker(machines: readonly number[]): Promise<number> {
  for (const machine of machines) if ((await statusOf(machine)).role === "worker") return machine;
  return NODES;
}

/** Waits until these machines' nodes are Ready. While the API does not respond, none counts as Ready. */
async function allReady(machines: readonly number[], timeoutMs: number): Promise<void> {
  const names = await Promise.all(machines.map(nameOf));
  // node-agent's copy of the condition costs a tenth of kubectl to read, and does not exist after a reboot.
  const reportsReady = async (one: number): Promise<boolean> =>
    (JSON.parse(await on(one, "cat", "/run/cluster-os/ready.json")) as { status?: string }).status === "True";
  const areReady = async (): Promise<boolean> => {
    if (!(await everywhere(machines, reportsReady))) return false;
    const nodes = await clusterNodes().catch(() => []);
    return names.every((name) => nodes.some((node) => node.metadata.name === name && isReady(node)));
  };
  await eventually("all Ready", areReady, timeoutMs, SLOW_POLL_MS);
}

/** Whether the condition holds on each machine. A machine that does not respond yet counts as false. */
async function everywhere(
  machines: readonly number[],
  condition: (machine: number) => Promise<boolean>,
): Promise<boolean> {
  const results = await Promise.all(machines.map((machine) => condition(machine).catch(() => false)));
  return results.every(Boolean);
}

interface Pod {
  readonly metadata: { readonly uid: string; readonly name: string; readonly namespace: string };
  readonly spec: { readonly nodeName?: string };
  readonly status: {
    readonly phase: string;
    readonly podIP?: string;
    readonly containerStatuses?: readonly {
      readonly ready: boolean;
      readonly state: { readonly terminated?: { readonly exitCode: number } };
    }[];
  };
}

/** A node is Ready before its pods are. While they start, two host cores have no time left for other pods or another machine. */
async function untilSystemPodsReady(): Promise<void> {
  const areReady = async (): Promise<boolean> => {
    const { items } = await kubectlJson<{ items: Pod[] }>("get", "pods", "--all-namespaces");
    // A shutdown can leave terminated pods beside their replacements.
    const pods = items.filter(
      ({ metadata, status }) =>
        metadata.namespace !== "default" && !["Failed", "Succeeded"].includes(status.phase),
    );
    return (
      SYSTEM_PODS.every((prefix) => pods.some(({ metadata }) => metadata.name.startsWith(prefix))) &&
      pods.every(({ status }) => status.containerStatuses?.every(({ ready }) => ready))
    );
  };
  await eventually("all system pods are ready", areReady, 20 * MINUTE_MS, MINUTE_MS);
}

/** Returns a pod once it is in this phase. It uses a watch, because polls with kubectl take an eighth of the server's time. */
async function untilPhase(name: string, phase: string, minutes: number): Promise<Pod> {
  const condition = `--for=jsonpath={.status.phase}=${phase}`;
  try {
    return await kubectlJson<Pod>("wait", `pod/${name}`, condition, `--timeout=${minutes}m`);
  } catch (error) {
    const panic = await findPanic();
    throw panic === undefined ? error : new Error(panic, { cause: error });
  }
}

async function machineOf(node: string): Promise<number> {
  for (const machine of MACHINES) if ((await nameOf(machine)) === node) return machine;
  throw new Error(`no machine is ${node}`);
}
