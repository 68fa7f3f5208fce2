import { parseConfigFile } from "@cluster-os/config";
import { expect } from "chai";
import { remember, describeChanges } from "../src/lab/formation.ts";
import { openProgress } from "../src/output/progress.ts";
import { clusterNodes, expectGolden, FakeLab, FakeMachine, NAMES, nodeStatus, type } from "./support.ts";

/** A lab whose machines become Ready one after the other, one step per poll. */
class FormingLab extends FakeLab {
  override machines = () => Promise.resolve(this.present);
  override up = (options: Parameters<FakeLab["up"]>[0]) => {
    this.booted.push(options);
    options.onStep("checked this host");
    this.present = [1, 2, 3].slice(0, options.nodes).map((number) => {
      const machine = new FakeMachine(number, new Error("not yet"));
      let polls = 0;
      machine.isRunning = () => {
        polls += 1;
        if (polls === 2)
          machine.response = nodeStatus(number, {
            kubernetes: { state: "joining", epoch: 0 },
            steps: [{ name: "searching", atMs: 5 }],
          });
        if (polls === 3) machine.response = nodeStatus(number);
        machine.objects.set("/clusternodes", clusterNodes(Math.max(0, polls - 2)));
        return Promise.resolve(true);
      };
      return machine;
    });
    return Promise.resolve(this.present);
  };
}

describe("up", () => {
  it("gives every machine the same new key and the number of machines", async () => {
    const lab = new FormingLab();
    const { exitCode, stderr } = await type("up --nodes 3", { lab });
    expect({ exitCode, stderr }).to.deep.equal({ exitCode: 0, stderr: "" });
    const config = parseConfigFile(lab.booted[0]?.config ?? "");
    expect(Object.keys(config)).to.deep.equal(["joinKey", "expect"]);
    expect(config.expect).to.equal(3);
  });

  it("puts the nodes behind a router unless a link-local network is requested", async () => {
    const lanOf = async (flags: string) => {
      const lab = new FormingLab();
      expect(await type(`up ${flags}`, { lab })).to.include({ exitCode: 0, stderr: "" });
      return lab.booted[0]?.lan;
    };
    expect(await lanOf("--nodes 3")).to.deep.equal({ subnet: "192.168.77.0/24", leaseDelaySeconds: 3 });
    expect(await lanOf("--lan-subnet 10.86.5.0/24 --lease-delay 0")).to.deep.equal({
      subnet: "10.86.5.0/24",
      leaseDelaySeconds: 0,
    });
    expect(await lanOf("--network link-local")).to.equal(undefined);
  });

  it("starts no router on a bridge of the host", async () => {
    const lab = new FormingLab();
    expect(await type("up --bridge br0", { lab })).to.include({ exitCode: 0, stderr: "" });
    expect(lab.booted[0]).to.include({ bridge: "br0" }).and.not.have.property("lan");
  });

  for (const [flags, message] of [
    ["--network wifi", "must be lan or link-local"],
    ["--lan-subnet 10.0.0.0/8", "is not a private IPv4 network with 24 bits"],
    ["--network link-local --lease-delay 5", "need a router"],
    ["--bridge br0 --network lan", "--bridge cannot be combined"],
    ["--config-line nonsense", "the nodes' config file"],
  ] as const) {
    it(`rejects ${flags} before it boots anything`, async () => {
      const lab = new FormingLab();
      const { exitCode, stderr } = await type(`up ${flags}`, { lab });
      expect({ exitCode, booted: lab.booted }).to.deep.equal({ exitCode: 2, booted: [] });
      expect(stderr).to.include(message);
    });
  }

  it("has a laptop on which shell runs a command", async () => {
    const lab = new FormingLab();
    expect(await type("shell laptop -- curl x", { lab })).to.include({ exitCode: 7 });
    expect(lab.ranOnLaptop).to.deep.equal([["curl", "x"]]);
  });

  it("scales the timeouts for QEMU, and rejects an unknown driver", async () => {
    const lab = new FormingLab();
    expect(await type("up --driver qemu", { lab })).to.include({ exitCode: 0, stderr: "" });
    expect(lab.booted[0]?.driver).to.equal("qemu");
    expect(parseConfigFile(lab.booted[0]?.config ?? "").patience).to.be.greaterThan(1);
    const { exitCode, stderr } = await type("up --driver xen");
    expect(exitCode).to.equal(2);
    expect(stderr).to.include('--driver must be nspawn, uml or qemu, not "xen"');
  });

  it("lets a config line replace the driver's timeout scale", async () => {
    const lab = new FormingLab();
    await type("up --driver uml --no-wait --config-line timeoutScale:\t5", { lab });
    expect(parseConfigFile(lab.booted[0]?.config ?? "").patience).to.equal(5);
  });

  it("takes one storage size for each machine", async () => {
    const lab = new FormingLab();
    await type("up --no-wait --storage-sizes 12Gi,3072Mi,2Gi", { lab });
    expect(lab.booted[0]?.storageSizes).to.deep.equal([12, 3, 2].map((gib) => gib * 2 ** 30));
    for (const sizes of ["3Gi,3Gi", "3Gi,3Gi,1Gi", "3,3,3", "3GB,3GB,3GB", "3Gi,,3Gi"])
      expect((await type(`up --storage-sizes ${sizes}`)).stderr).to.include("at least 2Gi for each machine");
  });

  it("passes --max-servers to the nodes", async () => {
    const lab = new FormingLab();
    expect(await type("up --max-servers 1", { lab })).to.include({ exitCode: 0, stderr: "" });
    expect(parseConfigFile(lab.booted[0]?.config ?? "").maxServers).to.equal(1);
    const { exitCode, stderr } = await type("up --max-servers 2");
    expect(exitCode).to.equal(2);
    expect(stderr).to.include('--max-servers must be 1, 3 or 5, not "2"');
  });

  it("sets expect to the number of nodes, or to --expect", async () => {
    const expected = async (words: string): Promise<number | undefined> => {
      const lab = new FormingLab();
      expect(await type(`up --nodes 3 --no-wait ${words}`, { lab })).to.include({ exitCode: 0 });
      return parseConfigFile(lab.booted[0]?.config ?? "").expect;
    };
    expect([await expected(""), await expected("--expect 2")]).to.deep.equal([3, 2]);
    expect(await expected("--expect 0")).to.equal(undefined);
    const { exitCode, stderr } = await type("up --nodes 3 --expect 4");
    expect(exitCode).to.equal(2);
    expect(stderr).to.include("--expect");
  });

  it("only boots the machines with --no-wait", async () => {
    const { exitCode, stdout } = await type("up --nodes 2 --no-wait", { lab: new FormingLab() });
    expect(exitCode).to.equal(0);
    expect(stdout).to.include("checked this host").and.not.include("Ready");
  });

  it("stops waiting when a kernel halts, and shows its last message", async () => {
    const lab = new FormingLab();
    const boot = lab.up;
    lab.up = async (options) => {
      const machines = await boot(options);
      const [, second] = lab.present;
      if (second) {
        second.isRunning = () => Promise.resolve(false);
        second.kernelMessage = "Kernel panic - not syncing: Fatal exception";
      }
      return machines;
    };
    const { exitCode, stderr } = await type("up", { lab });
    expect(exitCode).to.equal(1);
    expect(stderr).to.include("the kernel of m2 stopped").and.include("Fatal exception");
  });

  it("prints each step with its time, then the cluster and suggested commands", async () => {
    expectGolden("up.txt", (await type("up", { lab: new FormingLab() })).stdout);
  });

  it("ends with an MPI job over all machines, once SLURM has all of them", async () => {
    const lab = new FormingLab();
    const boot = lab.up;
    lab.up = async (options) => {
      const machines = await boot(options);
      const [first] = lab.present;
      const idle: string[] = [NAMES[0], NAMES[0], NAMES[1]];
      const original = first?.capture;
      if (first && original) {
        first.capture = (argv) => {
          first.outputs.set("sinfo", `${idle.join("\n")}\n`);
          if (argv[0] === "sinfo") idle.push(NAMES[2]);
          return original(argv);
        };
      }
      return machines;
    };
    const { exitCode, stdout } = await type("up --mpi", { lab });
    expect(exitCode).to.equal(0);
    expect(stdout).to.match(
      /^\$ srun --mpi=pmix --nodes=3 --ntasks=3 --chdir=\/tmp --time=5 python3 -c 'from mpi4py/m,
    );
    const ran = lab.present[0]?.ran.filter((line) => /^s(info|run) /.test(line)) ?? [];
    expect(ran.map((line) => line.split(" ")[0])).to.deep.equal(["sinfo", "sinfo", "srun"]);
    const { exitCode: mistake, stderr } = await type("up --mpi --no-wait");
    expect([mistake, stderr.split("\n")[0]]).to.deep.equal([
      2,
      "cluster-os: --mpi and --no-wait cannot be combined, because the MPI job needs a ready cluster",
    ]);
  });

  it("shows live status lines below the steps on a terminal, and removes them at the end", async () => {
    const { stdout } = await type("up", { lab: new FormingLab(), isTerminal: true });
    expect(stdout).to.include("m2  n-bbbbbbbbbb  serve  server  kubernetes joining");
    expect(stdout.split("\u001b[3F\u001b[J").at(-1)).to.match(/^\n\$ kubectl get clusternodes/);
  });

  it("waits for already running machines instead of booting others", async () => {
    const machines = [1, 2, 3].map((number) => new FakeMachine(number));
    for (const machine of machines) machine.objects.set("/clusternodes", clusterNodes(3));
    const lab = new FakeLab(...machines);
    const { exitCode, stdout } = await type("up", { lab });
    expect(exitCode).to.equal(0);
    expect(stdout).to.include("found 3 machines running");
    expect(lab.booted).to.deep.equal([]);
    expect(await type("up --nodes 5", { lab })).to.include({
      exitCode: 2,
      stderr:
        "cluster-os: 3 machines are already running, not 5; stop them first: cluster-os down\nusage: cluster-os up [OPTIONS]\n",
    });
  });

  it("reports each machine's state on a timeout, and leaves them running", async () => {
    const lab = new FakeLab(
      new FakeMachine(1),
      new FakeMachine(2, nodeStatus(2, { kubernetes: { state: "joining", epoch: 0 } })),
    );
    const { exitCode, stderr } = await type("up --nodes 2 --timeout 1", { lab });
    expect(exitCode).to.equal(1);
    expect(stderr).to.include("not every node was Ready within 1 s").and.include("kubernetes joining");
    expect(stderr).to.include("log: cluster-os logs m2");
  });

  it("does not wait for a machine that powered off", async () => {
    const lab = new FormingLab();
    const boot = lab.up;
    lab.up = async (options) => {
      const machines = await boot(options);
      const [, second] = lab.present;
      let polls = 0;
      if (second) second.isRunning = () => Promise.resolve((polls += 1) < 2);
      return machines;
    };
    const { exitCode, stderr } = await type("up", { lab });
    expect(exitCode).to.equal(1);
    expect(stderr).to.equal(
      "cluster-os: m2 powered off while the cluster was forming\n  log: cluster-os logs m2 --all\n  try: cluster-os start m2\n",
    );
  });

  it("down stops the lab, and reports if it was already down", async () => {
    const lab = new FakeLab(new FakeMachine(1));
    expect(await type("down", { lab })).to.include({
      exitCode: 0,
      stdout: "the lab is down and its machines are deleted\n",
    });
    expect(await type("down", { lab })).to.include({ exitCode: 0, stdout: "the lab was down already\n" });
  });
});

describe("the changes between two polls", () => {
  const seen = (change: Parameters<typeof nodeStatus>[1], isRunning = true) => [
    { machine: "m1", isRunning, status: nodeStatus(1, change), statusError: undefined },
  ];
  const cases = [
    { name: "nothing", before: seen({}), after: seen({}), expected: [] },
    { name: "a first response", before: [], after: seen({ steps: [] }), expected: ["m1 is n-aaaaaaaaaa"] },
    {
      name: "a step",
      before: seen({ steps: [] }),
      after: seen({ steps: [{ name: "mesh up", atMs: 1 }] }),
      expected: ["m1 mesh up"],
    },
    {
      name: "a problem, once",
      before: seen({}),
      after: seen({ problems: [{ kind: "clock", message: "the clock is late" }] }),
      expected: ["m1 reports: the clock is late"],
    },
    { name: "a power-off", before: seen({}), after: seen({}, false), expected: ["m1 powered off"] },
  ];
  for (const { name, before, after, expected } of cases) {
    it(name, () => expect(describeChanges(before, after)).to.deep.equal(expected));
  }
});

describe("a temporarily unresponsive machine", () => {
  it("is not reported as new when it responds again", () => {
    const responsive = { machine: "m1", isRunning: true, status: nodeStatus(1), statusError: undefined };
    const unresponsive = { ...responsive, status: undefined, statusError: "did not respond within 5 s" };
    expect(describeChanges(remember([responsive], [unresponsive]), [responsive])).to.deep.equal([]);
  });
});

describe("progress on a terminal", () => {
  it("cuts lines that would wrap, because wrapped ones could not be erased", () => {
    let written = "";
    const output = { write: (text: string) => void (written += text), isTerminal: true, columns: 10 };
    openProgress(output, () => 0).statusLines(["0123456789abc"]);
    expect(written).to.equal("012345678\n");
  });
});
