import { expect } from "chai";
import { exampleOf } from "../src/command-line/help.ts";
import { parse } from "../src/command-line/parse.ts";
import { loadTree, walk } from "../src/command-line/tree.ts";
import { CHECKOUT_COMMANDS } from "../src/lab/commands.ts";
import { expectGolden, FakeLab, FakeMachine, MEMBERS, nodeStatus, type } from "./support.ts";

describe("invalid command lines", () => {
  const cases = [
    { line: "statu", message: 'unknown command "statu"; did you mean "status"?' },
    { line: "frobnicate", message: 'unknown command "frobnicate"; see: cluster-os help' },
    { line: "help frob", message: 'unknown command "frob"; see: cluster-os help' },
    { line: "up --nodes 0", message: '--nodes must be a whole number from 1 to 50, not "0"' },
    { line: "up --nodes three", message: '--nodes must be a whole number from 1 to 50, not "three"' },
    { line: "up --nodes 51", message: "not" },
    { line: "up --nodes", message: "argument missing" },
    { line: "up 3", message: '"3" is an unexpected argument' },
    { line: "up --nods 3", message: "unknown option '--nods'" },
    { line: "up --timeout 1.5", message: "--timeout must be a whole number" },
    { line: "down now", message: '"now" is an unexpected argument' },
    { line: "status -o yaml", message: '--output must be text or json, not "yaml"' },
    { line: "members -o", message: "argument missing" },
    { line: "shell", message: "N is missing" },
    { line: "shell m1 date", message: '"date" is an unexpected argument' },
    { line: "shell m1 --", message: "the command after -- is missing" },
    { line: "logs", message: "N is missing" },
    { line: "logs m1 -n many", message: '--lines must be a whole number from 1 to 1000000, not "many"' },
    { line: "kill", message: "N is missing" },
    { line: "start m1 m2", message: '"m2" is an unexpected argument' },
    { line: "lab status", message: 'unknown subcommand "status": expected up, down' },
    { line: "backup restor", message: 'unknown subcommand "restor"; did you mean "restore"?' },
    { line: "audit verfy", message: 'did you mean "verify"?' },
    { line: "user add ada --admn", message: "unknown option '--admn'; did you mean --admin?" },
    { line: "user add ada --password=secret", message: "unknown option '--password'" },
    { line: "user add ada -psecret", message: "unknown option '-p'" },
    { line: "user add ada --admin=no", message: "option '--admin' does not take an argument" },
    { line: "user import a.csv --group --dry-run", message: "option '--group' argument missing" },
    { line: "constructor", message: 'unknown command "constructor"' },
    { line: "completion tcsh", message: 'unknown shell "tcsh": expected bash, zsh or fish' },
    { line: "uncordon", message: "NODE is missing" },
    { line: "revoke", message: "NODE is missing" },
  ];
  for (const { line, message } of cases) {
    it(line, async () => {
      const { exitCode, stdout, stderr } = await type(line, { lab: new FakeLab(new FakeMachine(1)) });
      expect(stderr).to.include(message);
      expect({ exitCode, stdout }).to.deep.equal({ exitCode: 2, stdout: "" });
    });
  }

  it("print the command's usage", async () => {
    expect((await type("shell")).stderr).to.equal(
      "cluster-os: N is missing\nusage: cluster-os shell N [-- COMMAND...]\n",
    );
  });
});

describe("help", () => {
  it("lists every command", async () => expectGolden("help.txt", (await type("help")).stdout));
  it("is also printed without arguments and for --help", async () => {
    const { stdout } = await type("help");
    for (const line of ["", "--help", "-h"]) expect((await type(line)).stdout).to.equal(stdout);
  });
  it("describes a subcommand with only its own flags", async () => {
    const { stdout } = await type("backup restore --help");
    expectGolden("help-backup-restore.txt", stdout);
    expect((await type("help backup restore")).stdout).to.equal(stdout);
  });
  it("has an example of each command, which the parser accepts", async () => {
    const root = await loadTree(CHECKOUT_COMMANDS);
    for (const entry of walk(root).filter(({ run }) => run)) {
      const example = exampleOf(entry) ?? "";
      expect((await type(entry.path.replace("cluster-os", "help"))).stdout).to.include(
        `Example:\n  ${example}\n`,
      );
      expect(parse(root, example.split(" ").slice(1)).entry.path).to.equal(entry.path);
    }
  });
  it("is printed for --help after a command, but not after --", async () => {
    expect((await type("up --help")).stdout).to.match(/^usage: cluster-os up/);
    const machine = new FakeMachine(1);
    await type("shell m1 -- ls --help", { lab: new FakeLab(machine) });
    expect(machine.ran).to.deep.equal(["ls --help"]);
  });
  it("version", async () => expect((await type("version")).stdout).to.equal("0.1.0\n"));
  it("join-key prints 32 bytes in base64", async () => {
    expect(Buffer.from((await type("join-key")).stdout, "base64")).to.have.length(32);
  });
});

describe("commands for one lab machine", () => {
  for (const word of ["m2", "2", "n-bbbbbbbbbb"]) {
    it(`${word} is machine 2, running or not`, async () => {
      const machine = new FakeMachine(2);
      const lab = new FakeLab(new FakeMachine(1), machine);
      expect((await type(`kill ${word}`, { lab })).stdout).to.equal("m2 is powered off\n");
      expect(machine.on).to.equal(false);
      expect((await type(`kill ${word}`, { lab })).stdout).to.equal("m2 was already off\n");
      expect((await type(`start ${word}`, { lab })).stdout).to.equal("m2 is booting\n");
      expect((await type(`start ${word}`, { lab })).stdout).to.equal("m2 is already running\n");
    });
  }

  it("report an unknown machine", async () => {
    expect(await type("kill 9", { lab: new FakeLab(new FakeMachine(1), new FakeMachine(2)) })).to.deep.equal({
      exitCode: 1,
      stdout: "",
      stderr: 'cluster-os: there is no machine "9": the lab has m1, m2\n  try: cluster-os status\n',
    });
    expect((await type("shell m1")).stderr).to.equal(
      'cluster-os: there is no machine "m1": the lab is down\n  try: cluster-os up\n',
    );
  });

  it("shell passes on the exit code", async () => {
    const machine = new FakeMachine(1);
    machine.exitCode = 42;
    expect((await type("shell 1 -- sh -c x", { lab: new FakeLab(machine) })).exitCode).to.equal(42);
    await type("shell 1", { lab: new FakeLab(machine) });
    expect(machine.ran).to.deep.equal(["sh -c x", "/bin/bash --login"]);
  });

  it("logs shows Cluster-OS's units, one unit, or the whole journal", async () => {
    const machine = new FakeMachine(1);
    const lab = new FakeLab(machine);
    for (const line of ["logs 1", "logs 1 -f", "logs 1 --unit kubelet -n 5", "logs 1 --all"])
      await type(line, { lab });
    expect(machine.ran.map((choice) => JSON.parse(choice) as unknown)).to.deep.equal([
      { follow: false, unit: "cluster-os-*" },
      { follow: true, unit: "cluster-os-*" },
      { follow: false, lines: 5, unit: "kubelet" },
      { follow: false },
    ]);
  });
});

describe("aliases", () => {
  it("runs the lab's commands with the prefix lab too", async () => {
    const machine = new FakeMachine(1);
    const lab = new FakeLab(machine);
    await type("lab shell m1 -- ls --help", { lab });
    expect(machine.ran).to.deep.equal(["ls --help"]);
    expect(await type("lab kill m1", { lab })).to.include({ exitCode: 0, stdout: "m1 is powered off\n" });
    expect(machine.on).to.equal(false);
  });

  it("shows the same help with and without the prefix", async () => {
    const { stdout } = await type("help kill");
    for (const line of ["help lab kill", "lab kill --help", "lab help kill"])
      expect((await type(line)).stdout, line).to.equal(stdout.replaceAll("os kill", "os lab kill"));
    for (const line of ["lab", "lab --help", "help lab"])
      expect((await type(line)).stdout, line)
        .to.include("partition")
        .and.not.include("revoke");
  });

  it("uncordon does what drain --end does", async () => {
    const machine = new FakeMachine(1);
    for (const line of ["uncordon m1", "drain m1 --end"])
      expect((await type(line, { lab: new FakeLab(machine) })).exitCode).to.equal(0);
    expect(machine.ran).to.have.length(2);
    expect(machine.ran[0]).to.equal(machine.ran[1]).and.include('"unschedulable":null');
  });
});

describe("kubectl", () => {
  it("runs on a ready server, with its arguments unchanged", async () => {
    const [off, worker, server] = [
      new FakeMachine(1),
      new FakeMachine(2, nodeStatus(2, { role: "worker" })),
      new FakeMachine(3),
    ];
    off.on = false;
    server.exitCode = 3;
    const ended = await type("kubectl get nodes -o wide --help", { lab: new FakeLab(off, worker, server) });
    expect(ended.exitCode).to.equal(3);
    expect(server.ran).to.deep.equal([
      "kubectl --kubeconfig=/etc/kubernetes/admin.conf get nodes -o wide --help",
    ]);
    expect(worker.ran).to.deep.equal([]);
  });

  const cases = [
    {
      name: "fails if no server is ready",
      lab: [nodeStatus(1, { kubernetes: { state: "joining", epoch: 0 } }), nodeStatus(2)],
      off: [2],
      message: "cannot run kubectl: no server is ready",
    },
    {
      name: "fails without a lab or a node",
      lab: [],
      off: [],
      message: "bootstrap is not running on this host",
    },
  ];
  for (const { name, lab, off, message } of cases) {
    it(name, async () => {
      const machines = lab.map((status, index) => new FakeMachine(index + 1, status));
      machines.filter(({ number }) => off.includes(number)).forEach((machine) => (machine.on = false));
      const { exitCode, stderr } = await type("kubectl get nodes", { lab: new FakeLab(...machines) });
      expect(stderr).to.include(message).and.include("try: cluster-os status");
      expect(exitCode).to.equal(1);
    });
  }

  it("names the servers when run on a worker", async () => {
    const localHost = new FakeMachine(2, nodeStatus(2, { role: "worker" }));
    const { stderr } = await type("kubectl get nodes", { localHost });
    expect(stderr).to.include("this node is a worker").and.include("on a server: n-aaaaaaaaaa");
  });
});

describe("members", () => {
  it("prints a table", async () =>
    expectGolden("members.txt", (await type("members", { lab: new FakeLab(new FakeMachine(1)) })).stdout));
  it("prints JSON", async () => {
    const { stdout } = await type("members -o json", { localHost: new FakeMachine(1) });
    expectGolden("members.json", stdout);
    expect(JSON.parse(stdout)).to.deep.equal(MEMBERS);
  });
  it("fails if no node responds", async () => {
    const { exitCode, stderr } = await type("members");
    expect({ exitCode, stderr }).to.deep.equal({
      exitCode: 1,
      stderr:
        "cluster-os: cannot get the member list from any node: bootstrap is not running on this host\n  try: cluster-os status\n",
    });
  });
});

describe("partition and heal", () => {
  const lab = () => new FakeLab(new FakeMachine(1), new FakeMachine(2), new FakeMachine(3));

  it("splits the network into the groups that were named", async () => {
    const split = lab();
    expect((await type("partition 1|m2,3", { lab: split })).stdout).to.equal(
      "the network is split: m1 | m2 m3\n",
    );
    expect(split.groups).to.deep.equal([[1], [2, 3]]);
    await type("heal", { lab: split });
    expect(split.groups).to.equal(undefined);
  });

  it("rejects a machine in two groups, and an unknown machine", async () => {
    expect((await type("partition 1,2|2", { lab: lab() })).stderr).to.include("m2 is in two groups");
    expect((await type("partition 1|9", { lab: lab() })).stderr).to.include('there is no machine "9"');
  });
});
