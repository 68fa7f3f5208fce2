import type { HttpCall } from "@cluster-os/kube";
import { expect } from "chai";
import { FakeLab, FakeMachine, NAMES, nodeStatus, NOT_FOUND, rejection, type } from "./support.ts";

const CONNECTION_REFUSED = new Error("connection refused");
const CUT_OFF = new Error("socket hang up");
const EXISTS = rejection(409, "AlreadyExists", 'clusterusers "ada" already exists');
const NOTICE = "Waiting up to 90 s for the Kubernetes API ...\n";
const STARTING = { kubernetes: { state: "starting", epoch: 0 } } as const;
const OBJECT = { metadata: { resourceVersion: "1" } };

/** A lab with one server, whose Kubernetes API is played by `respond`. */
function labWith(respond: (call: HttpCall) => object): { lab: FakeLab; machine: FakeMachine } {
  const machine = new FakeMachine(1);
  machine.respond = (call) => {
    machine.ran.push(call.path);
    return respond(call);
  };
  return { lab: new FakeLab(machine), machine };
}

describe("commands during an outage of the API", () => {
  for (const line of [`uncordon ${NAMES[1]}`, "pause", "resume"])
    it(`\`${line}\` waits, prints one notice, and outputs only its result`, async () => {
      const responses = [
        CUT_OFF,
        CONNECTION_REFUSED,
        rejection(429, "TooManyRequests"),
        rejection(503, "ServiceUnavailable"),
        rejection(500, "", "etcdserver: leader changed"),
      ];
      const { lab, machine } = labWith(() => responses.shift() ?? OBJECT);
      machine.queuedResponses.push(nodeStatus(1, STARTING), nodeStatus(1, STARTING), nodeStatus(1));
      const { exitCode, stdout, stderr } = await type(line, { lab });
      expect(exitCode).to.equal(0);
      expect(stdout).to.match(/^\S+ (patched|annotated).*\n$/);
      expect(stderr.replace(/^Autopilot .*\n/m, "")).to.equal(NOTICE);
    });

  it("gives up after 90 s, with the last reason", async () => {
    const { lab, machine } = labWith(() => CONNECTION_REFUSED);
    const { exitCode, stdout, stderr } = await type("user add ada", { lab, secondsPerClockRead: 30 });
    expect({ exitCode, stdout }).to.deep.equal({ exitCode: 1, stdout: "" });
    expect(stderr)
      .to.match(/unavailable for 90 s: .*connection refused/)
      .and.include("try: cluster-os doctor");
    expect(machine.ran).to.have.length(4);
  });

  it("fails at once on a worker, in a stopped lab, and if the API rejects the request", async () => {
    const localHost = new FakeMachine(2, nodeStatus(2, { ...STARTING, role: "worker" }));
    const stopped = new FakeLab(Object.assign(new FakeMachine(1), { on: false }));
    const { lab } = labWith(() => rejection(403, "Forbidden", "connection refused"));
    const { lab: broken } = labWith(() => rejection(500, "InternalError", "failed calling webhook"));
    for (const site of [{ localHost }, { lab: stopped }, { lab }, { lab: broken }]) {
      const { exitCode, stderr } = await type("user add ada", site);
      expect(exitCode).to.equal(1);
      expect(stderr).not.to.include(NOTICE);
    }
  });

  for (const line of ["status", "doctor", "kubectl get nodes"])
    it(`\`${line}\` does not wait`, async () => {
      const { lab, machine } = labWith(() => CONNECTION_REFUSED);
      machine.response = nodeStatus(1, STARTING);
      expect((await type(line, { lab })).stderr).not.to.include(NOTICE);
    });

  /** The first create gets no response. `store` returns the object that exists afterwards. */
  function interruptedCreate(store: (sent: object) => object): { lab: FakeLab } {
    let stored: object | undefined;
    return labWith(({ method, path, body }) => {
      if (!path.includes("clusterusers")) return NOT_FOUND;
      if (method === "GET") return path.endsWith("/ada") ? stored! : { items: stored ? [stored] : [] };
      if (stored) return EXISTS;
      stored = store(body as object);
      return CUT_OFF;
    });
  }

  it("`user add` recognizes the user that a request without a response created", async () => {
    const { exitCode, stdout } = await type(
      "user add ada --no-wait",
      interruptedCreate((sent) => sent),
    );
    expect({ exitCode, stdout }).to.deep.equal({ exitCode: 0, stdout: "ada was added\n" });
  });

  it("`user add` does not take over a user that another client created first", async () => {
    const site = interruptedCreate(() => ({ metadata: { name: "ada" }, spec: {} }));
    const { exitCode, stderr } = await type("user add ada --no-wait", site);
    expect(exitCode).to.equal(1);
    expect(stderr).to.include("already exists");
  });

  it("`image remove` succeeds if a request without a response removed the image", async () => {
    const name = "example.org/app:1";
    let importedImages = [{ name }];
    const patches = [CUT_OFF, rejection(409, "Conflict")];
    const { lab } = labWith(({ method }) => {
      if (method === "GET") return { ...OBJECT, spec: { importedImages } };
      importedImages = [];
      return patches.shift() ?? { ...OBJECT, spec: {} };
    });
    expect(await type(`image remove ${name}`, { lab })).to.include({
      exitCode: 0,
      stdout: `Removed ${name}\n`,
    });
  });

  it("`dissolve` does not repeat its request in the cluster that the node has joined", async () => {
    const { lab, machine } = labWith(() => {
      machine.response = nodeStatus(1, { clusterId: "f".repeat(32) });
      return CUT_OFF;
    });
    machine.response = nodeStatus(1, { problems: [{ kind: "other-cluster", message: "discovered" }] });
    expect((await type("dissolve m1 --yes", { lab })).exitCode).to.equal(0);
    expect(machine.ran).to.have.length(1);
  });

  for (const [cause, probe, failures, exitCode] of [
    ["an outage", CONNECTION_REFUSED, [1, 1], 0],
    ["one closed connection", OBJECT, [1], 0],
    ["a lasting error", OBJECT, [1, 1], 1],
  ] as const)
    it(`\`drain\` exits with ${exitCode} after ${cause} during the eviction`, async () => {
      const { lab, machine } = labWith(({ path }) => {
        if (path.includes("sharedfilesystems")) return NOT_FOUND;
        return path.startsWith("/api/v1/nodes/") ? probe : OBJECT;
      });
      const voters = [{ index: 1, name: NAMES[0], healthy: true }];
      machine.response = nodeStatus(1, { controlPlane: { voters, learners: [] } });
      const evictions = [...failures];
      machine.run = () => Promise.resolve(evictions.shift() ?? 0);
      expect((await type(`drain ${NAMES[1]}`, { lab })).exitCode).to.equal(exitCode);
    });
});
