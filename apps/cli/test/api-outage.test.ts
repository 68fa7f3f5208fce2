import { expect } from "chai";
import { isOutage } from "../src/api-outage.ts";
import type { Captured, RunOptions } from "../src/machines.ts";
import { FakeLab, FakeMachine, NAMES, nodeStatus, type } from "./support.ts";

const URL = '"https://kubernetes.cluster-os.internal:7443/openapi/v2?timeout=30s"';
const REFUSED = `error: failed to download openapi: Get ${URL}: dial tcp 127.0.0.1:7443: connect: connection refused`;
const CUT_OFF = `error: error when creating "STDIN": Post ${URL}: EOF`;
const EXISTS = 'Error from server (AlreadyExists): clusterusers "ada" already exists';
const NO_TYPE = 'error: the server doesn\'t have a resource type "clusterusers"';
const NOTICE = "Waiting up to 90 s for the Kubernetes API ...\n";
const STARTING = { kubernetes: { state: "starting", epoch: 0 } } as const;

const ok = (output: object | string = ""): Captured => ({
  exitCode: 0,
  stdout: typeof output === "string" ? output : JSON.stringify(output),
  stderr: "",
});
const failed = (stderr: string): Captured => ({ exitCode: 1, stdout: "", stderr });

/** A lab with one server, whose kubectl is handled by `respond`. */
function labWith(respond: (request: string, input: string) => Captured): {
  lab: FakeLab;
  machine: FakeMachine;
} {
  const machine = new FakeMachine(1);
  machine.capture = (argv, { input }: RunOptions = {}) => {
    const request = argv.slice(2).join(" ");
    machine.ran.push(request);
    return Promise.resolve(respond(request, typeof input === "string" ? input : ""));
  };
  return { lab: new FakeLab(machine), machine };
}

describe("isOutage", () => {
  for (const stderr of [
    REFUSED,
    CUT_OFF,
    `${REFUSED} - error from a previous attempt: EOF`,
    "The connection to the server 127.0.0.1:7443 was refused - did you specify the right host or port?",
    "Unable to connect to the server: net/http: TLS handshake timeout",
    "Unable to connect to the server: context deadline exceeded",
    "Error from server: etcdserver: leader changed",
    "Error from server (ServiceUnavailable): the server is currently unable to handle the request",
    `${REFUSED}\n${NO_TYPE}\n`,
  ])
    it(`accepts ${JSON.stringify(stderr)}`, () => expect(isOutage(stderr)).to.equal(true));

  for (const stderr of [
    "",
    EXISTS,
    NO_TYPE,
    `${REFUSED}\n${EXISTS}`,
    'The ClusterUser "ada" is invalid: spec.fullName: Invalid value: "connection refused"',
    "error: open /etc/kubernetes/admin.conf: permission denied",
  ])
    it(`rejects ${JSON.stringify(stderr)}`, () => expect(isOutage(stderr)).to.equal(false));
});

describe("commands during an outage of the API", () => {
  for (const line of [`uncordon ${NAMES[1]}`, "pause", "resume"])
    it(`\`${line}\` waits, prints one notice, and outputs only kubectl's result`, async () => {
      const responses = [failed(CUT_OFF), failed(REFUSED)];
      const { lab, machine } = labWith(() => responses.shift() ?? ok("changed\n"));
      machine.queuedResponses.push(nodeStatus(1, STARTING), nodeStatus(1, STARTING), nodeStatus(1));
      const { exitCode, stdout, stderr } = await type(line, { lab });
      expect({ exitCode, stdout }).to.deep.equal({ exitCode: 0, stdout: "changed\n" });
      expect(stderr.replace(/^Autopilot .*\n/m, "")).to.equal(NOTICE);
    });

  it("gives up after 90 s, with the last reason", async () => {
    const { lab, machine } = labWith(() => failed(REFUSED));
    const { exitCode, stdout, stderr } = await type("user add ada", { lab, secondsPerClockRead: 30 });
    expect({ exitCode, stdout }).to.deep.equal({ exitCode: 1, stdout: "" });
    expect(stderr).to.include(`unavailable for 90 s: ${REFUSED}`).and.include("try: cluster-os doctor");
    expect(machine.ran).to.have.length(4);
  });

  it("fails at once on a worker, in a stopped lab, and if the API rejects the request", async () => {
    const thisMachine = new FakeMachine(2, nodeStatus(2, { ...STARTING, role: "worker" }));
    const stopped = new FakeLab(Object.assign(new FakeMachine(1), { on: false }));
    const { lab } = labWith(() => failed("Error from server (Forbidden): no"));
    for (const site of [{ thisMachine }, { lab: stopped }, { lab }]) {
      const { exitCode, stderr } = await type("user add ada", site);
      expect(exitCode).to.equal(1);
      expect(stderr).not.to.include(NOTICE);
    }
  });

  for (const line of ["status", "doctor", "kubectl get nodes"])
    it(`\`${line}\` does not wait`, async () => {
      const { lab, machine } = labWith(() => failed(REFUSED));
      machine.response = nodeStatus(1, STARTING);
      expect((await type(line, { lab })).stderr).not.to.include(NOTICE);
    });

  /** The first create gets no response. `store` returns the object that exists afterwards. */
  function interruptedCreate(store: (sent: object) => object): { lab: FakeLab } {
    let stored: object | undefined;
    return labWith((request, input) => {
      if (request.includes("jupyterhubs")) return failed("Error from server (NotFound): not found");
      if (request.startsWith("get secret")) return ok();
      if (request.startsWith("get"))
        return ok(request.includes(" ada ") ? stored : { items: stored ? [stored] : [] });
      if (stored) return failed(EXISTS);
      stored = store(JSON.parse(input) as object);
      return failed(CUT_OFF);
    });
  }

  it("`user add` recognizes the user that its unanswered request created", async () => {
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

  it("`image remove` succeeds if its unanswered request removed the image", async () => {
    const name = "example.org/app:1";
    let importedImages = [{ name }];
    const patches = [failed(CUT_OFF), failed("Error from server (Conflict): the object has been modified")];
    const { lab } = labWith((request) => {
      if (request.startsWith("get"))
        return ok({ metadata: { resourceVersion: "1" }, spec: { importedImages } });
      importedImages = [];
      return patches.shift() ?? ok();
    });
    expect(await type(`image remove ${name}`, { lab })).to.include({
      exitCode: 0,
      stdout: `Removed ${name}\n`,
    });
  });

  it("`dissolve` does not repeat its request in the cluster that the node has joined", async () => {
    const { lab, machine } = labWith(() => {
      machine.response = nodeStatus(1, { clusterId: "f".repeat(32) });
      return failed(CUT_OFF);
    });
    machine.response = nodeStatus(1, { problems: [{ kind: "other-cluster", message: "discovered" }] });
    expect((await type("dissolve m1 --yes", { lab })).exitCode).to.equal(0);
    expect(machine.ran).to.have.length(1);
  });

  for (const [cause, probe, exitCode] of [
    ["an outage", failed(REFUSED), 0],
    ["another error", ok(), 1],
  ] as const)
    it(`\`drain\` exits with ${exitCode} after ${cause} during the eviction`, async () => {
      const { lab, machine } = labWith((request) => {
        if (request.includes("sharedfilesystems")) return failed("Error from server (NotFound): not found");
        return request.startsWith("get node") ? probe : ok();
      });
      const voters = [{ index: 1, name: NAMES[0], healthy: true }];
      machine.response = nodeStatus(1, { controlPlane: { voters, learners: [] } });
      const evictions = [1];
      machine.run = () => Promise.resolve(evictions.shift() ?? 0);
      expect((await type(`drain ${NAMES[1]}`, { lab })).exitCode).to.equal(exitCode);
    });
});
