import type { AutopilotStatus } from "@cluster-os/api";
import { expect } from "chai";
import { FakeLab, FakeMachine, NAMES, nodeStatus, type } from "./support.ts";

const [FIRST, SECOND] = NAMES;

/** A server that reports autopilot's plan. */
function server(number: number, autopilot: Partial<AutopilotStatus> = {}, voters: readonly string[] = NAMES) {
  const plan = { epoch: 1, servers: [...voters], wanted: 3, action: "nothing", reason: "all is well" };
  return new FakeMachine(number, {
    ...nodeStatus(number),
    controlPlane: {
      voters: voters.map((name, at) => ({ index: at + 1, name, healthy: true })),
      learners: [],
      autopilot: { ...plan, isLeader: number === 1, ...autopilot },
    },
  });
}

const PATCH = `patch clusternodes/${SECOND} `;
const patchCommand = (retiring: string | null, unschedulable: true | null) =>
  PATCH +
  JSON.stringify({
    metadata: { labels: { "cluster-os.dev/retiring": retiring } },
    spec: { unschedulable },
  });
const EVICT = `kubectl --kubeconfig=/etc/kubernetes/admin.conf drain ${SECOND} --ignore-daemonsets --delete-emptydir-data --pod-selector=!cluster-os.dev/placeholder --timeout=300s`;

describe("cluster-os leave", () => {
  it("sends the request and reports that the node has left", async () => {
    const machines = [server(1), server(2)] as const;
    const { exitCode, stdout } = await type("leave m2", { lab: new FakeLab(...machines) });
    expect(exitCode).to.equal(0);
    expect(machines[1].ran).to.deep.equal(["leave {}"]);
    expect(stdout).to.equal(`${SECOND} has left cluster c0ffee\n`);
  });

  it("leaves without a replacement with --anyway", async () => {
    const machine = server(2);
    await type("leave m2 --anyway", { lab: new FakeLab(machine) });
    expect(machine.ran).to.deep.equal(['leave {"anyway":true}']);
  });

  it("warns only if fewer than three voters may remain", async () => {
    const stderrOf = async (words: string, voters: readonly string[]) =>
      (await type(words, { lab: new FakeLab(server(2, {}, voters)) })).stderr;
    expect(await stderrOf("leave m2 --anyway", NAMES)).to.include(
      `unless a worker replaces ${SECOND}, fewer than three etcd voters remain`,
    );
    expect(await stderrOf("leave m2", NAMES), "a cluster of three needs no flag").to.include("Warning");
    for (const voters of [[FIRST, NAMES[2], "n-d"], [SECOND], [...NAMES, "n-d", "n-e"]]) {
      expect(await stderrOf("leave m2 --anyway", voters), voters.join()).to.not.include("Warning");
    }
  });

  it("does not warn in a larger cluster, where a worker must replace the server", async () => {
    const machine = server(2, {}, NAMES);
    const api = await machine.api();
    const members = await api.members();
    const four = NAMES.flatMap(() => members).concat(members);
    machine.api = () => Promise.resolve({ ...api, members: () => Promise.resolve(four) });
    expect((await type("leave m2", { lab: new FakeLab(machine) })).stderr).to.not.include("Warning");
  });

  it("prints each reason for waiting once", async () => {
    const machine = server(2);
    machine.leaving = async () => {
      for (const leaving of [
        "a worker becomes a server",
        "a worker becomes a server",
        "it becomes a worker",
      ]) {
        machine.response = { ...nodeStatus(2), leaving };
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
    };
    const { stderr } = await type("leave m2", { lab: new FakeLab(machine) });
    expect(stderr.match(/a worker becomes a server/g)).to.have.length(1);
    expect(stderr.match(/it becomes a worker/g)).to.have.length(1);
  });

  it("reports why a node cannot leave", async () => {
    const machine = server(2);
    machine.leaving = () => Promise.reject(new Error("it is the only machine"));
    const { exitCode, stderr } = await type("leave m2", { lab: new FakeLab(machine) });
    expect(exitCode).to.equal(1);
    expect(stderr).to.include("it is the only machine");
  });
});

describe("cluster-os drain", () => {
  it("cordons the node, evicts its pods, and waits until it is no longer a server", async () => {
    const others = [FIRST, NAMES[2]];
    const machines = [server(1, {}, others), server(2, {}, others)] as const;
    const { exitCode, stdout } = await type("drain m2", { lab: new FakeLab(...machines) });
    expect(exitCode).to.equal(0);
    expect(machines[0].ran).to.deep.equal([patchCommand("when-replaced", true), EVICT]);
    expect(stdout).to.include(`${SECOND} can be powered off; when it is back, run on a server: `);
  });

  it("reduces the number of voters only with --anyway", async () => {
    const [held, forced] = [
      server(1, { held: SECOND, reason: "no worker is healthy" }, [FIRST, SECOND]),
      server(1, {}, [FIRST]),
    ];
    const { exitCode, stderr } = await type(`drain ${SECOND}`, { lab: new FakeLab(held) });
    expect(exitCode).to.equal(1);
    expect(stderr).to.include(`${SECOND} cannot be demoted: no worker is healthy`).and.include("--anyway");
    await type(`drain ${SECOND} --anyway`, { lab: new FakeLab(forced) });
    expect(forced.ran[0]).to.equal(patchCommand("anyway", true));
  });

  it("warns only when fewer than three voters remain", async () => {
    const drain = (...machines: FakeMachine[]) =>
      type(`drain ${SECOND} --anyway`, { lab: new FakeLab(...machines) });
    const two = [FIRST, NAMES[2]];
    const { exitCode, stderr } = await drain(server(1, {}, [FIRST]), server(3, {}, two));
    expect(exitCode).to.equal(0);
    expect(stderr).to.include(`Warning: ${FIRST} is the only etcd voter`);
    expect((await drain(server(1, {}, two))).stderr).to.include("a cluster of three demotes one of them too");
    expect((await drain(server(1, {}, [...two, "n-d"]))).stderr).to.not.include("Warning");
  });

  it("waits for a temporarily unhealthy worker", async () => {
    const machine = server(1, { held: SECOND, reason: "no worker is healthy" });
    const { response: healthy } = server(1, {}, [FIRST, NAMES[2]]);
    const held = machine.response;
    machine.run = () => {
      // The first polls after the eviction only find a server.
      machine.queuedResponses.push(held, held, held, held, held, healthy);
      return Promise.resolve(0);
    };
    const { exitCode, stdout } = await type(`drain ${SECOND}`, { lab: new FakeLab(machine) });
    expect(exitCode).to.equal(0);
    expect(stdout).to.include("no worker is healthy").and.include(`${SECOND} can be powered off`);
  });

  it("reports why it waits, and eventually times out", async () => {
    const waiting = server(1, { reason: "n-dddddddddd is becoming a server" });
    const { exitCode, stdout, stderr } = await type(`drain ${SECOND}`, {
      lab: new FakeLab(waiting),
      secondsPerClockRead: 100,
    });
    expect(exitCode).to.equal(1);
    expect(stdout.match(/n-dddddddddd is becoming a server/g)).to.have.length(1);
    expect(stderr).to.include(
      `powered off yet: it is still a control-plane node: n-dddddddddd is becoming a server`,
    );
  });

  it("keeps waiting while a node that reports being a worker is still a voter", async () => {
    const decided = server(1, { servers: [FIRST, NAMES[2]], reason: `${SECOND} is becoming a worker` });
    const itself = new FakeMachine(2, { ...nodeStatus(2), role: "worker" });
    const { exitCode, stderr } = await type(`drain ${SECOND}`, {
      lab: new FakeLab(decided, itself),
      secondsPerClockRead: 100,
    });
    expect(exitCode).to.equal(1);
    expect(stderr).to.include(`it is still a control-plane node: ${SECOND} is becoming a worker`);
  });

  it("undoes everything with --end", async () => {
    const machine = server(1);
    await type(`drain ${SECOND} --end`, { lab: new FakeLab(machine) });
    expect(machine.ran).to.deep.equal([patchCommand(null, null)]);
  });

  it("stops if the API rejects the cordon", async () => {
    const machine = server(1);
    machine.exitCode = 1;
    const { exitCode, stderr } = await type(`drain ${SECOND}`, { lab: new FakeLab(machine) });
    expect(exitCode).to.equal(1);
    expect(machine.ran).to.have.length(1);
    expect(stderr).to.include(`cannot cordon ${SECOND}: Error from server (Forbidden)`);
  });
});

describe("cluster-os pause and resume", () => {
  for (const [command, message] of [
    ["pause", "Autopilot pauses"],
    ["resume", "Autopilot resumes"],
  ] as const)
    it(`${command} confirms the change, unless the API rejects it`, async () => {
      const machine = server(1);
      expect((await type(command, { lab: new FakeLab(machine) })).stderr).to.include(message);
      machine.exitCode = 1;
      const { exitCode, stderr } = await type(command, { lab: new FakeLab(machine) });
      expect(exitCode).to.equal(1);
      expect(stderr).to.not.include(message);
    });
});

describe("cluster-os recover", () => {
  const LOST =
    "0 of 3 voters are healthy and 2 are needed: etcd has no quorum, and the API rejects writes; n-b and n-c are lost";

  it("shows the state and changes nothing without --yes", async () => {
    const machine = server(1);
    machine.recovery = { state: LOST, lost: ["n-b", "n-c"], source: "own", isDone: false };
    const { exitCode, stdout } = await type("recover m1", { lab: new FakeLab(machine) });
    expect(exitCode).to.equal(0);
    expect(machine.ran).to.deep.equal(['recover {"confirmed":false}']);
    expect(stdout)
      .to.include(LOST)
      .and.include("from its own data, without n-b and n-c")
      .and.include("--yes");
  });

  it("recovers with --yes, from a snapshot if one is named", async () => {
    const machine = server(1);
    const takenAtMs = Date.UTC(2026, 0, 1);
    machine.recovery = { state: LOST, lost: ["n-b"], source: "s", takenAtMs, isDone: true };
    const { stdout } = await type("recover m1 --yes --from s", { lab: new FakeLab(machine) });
    expect(machine.ran).to.deep.equal(['recover {"confirmed":true,"source":"s"}']);
    expect(stdout).to.include(
      "was restored from snapshot s of 2026-01-01T00:00:00.000Z; n-b will be workers",
    );
  });

  it("names the nodes that store the snapshot", async () => {
    const machine = server(1);
    machine.recovery = { state: LOST, lost: ["n-b"], source: "s", holders: ["n-d", "n-e"], isDone: false };
    const { stdout } = await type("recover m1 --from s", { lab: new FakeLab(machine) });
    expect(stdout).to.contain("from snapshot s (kept by n-d and n-e), without n-b.");
  });

  it("reports why recovery is not possible", async () => {
    const machine = server(1);
    machine.recovery = {
      state: "2 of 3 voters are healthy",
      lost: [],
      refusal: "etcd has a majority",
      isDone: false,
    };
    const { exitCode, stdout } = await type("recover m1 --yes", { lab: new FakeLab(machine) });
    expect(exitCode).to.equal(1);
    expect(stdout).to.include("Cannot recover: etcd has a majority");
  });
});
