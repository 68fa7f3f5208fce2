import {
  clusterUserObject,
  findUse,
  JUPYTERHUB_API_VERSION,
  JUPYTERHUB_DEFAULTS,
  JupyterHubSpec,
  type ClusterUserObject,
  type Condition,
  type JupyterHubObject,
  type JupyterHubStatus,
} from "@cluster-os/api";
import { expect } from "chai";
import { readiness } from "../src/hub/status.ts";
import { planTrial } from "../src/hub/trial-plan.ts";
import { uidConfigMap } from "../src/notebook-uids.ts";
import { finding } from "../src/objects.ts";
import { podProblem, type Pod } from "../src/pods.ts";
import { differences } from "../src/release/drift.ts";
import { planRelease, retryDelayMs } from "../src/release/plan.ts";
import { hubSharing } from "../src/release/sharing.ts";

const NOW = Date.parse("2026-01-01T00:00:00Z");
const at = (ms: number) => new Date(NOW + ms).toISOString();
const ready = (status: Condition["status"] = "True"): Condition[] => [
  { type: "Ready", status, reason: "Test", message: "", lastTransitionTime: at(0) },
];
const user = (name: string, uid: number, spec = {}, conditions = ready()): ClusterUserObject => ({
  ...clusterUserObject(name, spec),
  status: { uid, conditions },
});
const hub = (status: JupyterHubStatus, spec = JUPYTERHUB_DEFAULTS, generation = 1): JupyterHubObject => ({
  apiVersion: JUPYTERHUB_API_VERSION,
  kind: "JupyterHub",
  metadata: { name: "default", generation },
  spec,
  status,
});

describe("the next step of the release", () => {
  const failed = { digest: "b", failures: 1 };
  for (const [what, revisions, record, step] of [
    ["installs", [], undefined, { kind: "upgrade" }],
    ["upgrades", ["deployed a"], undefined, { kind: "upgrade" }],
    ["rests", ["superseded a", "deployed b"], undefined, { kind: "deployed", revision: 2 }],
    ["leaves a release by hand alone", ["pending-install"], undefined, { kind: "unmanaged" }],
    ["removes an interrupted installation", ["pending-install b"], undefined, { kind: "uninstall" }],
    ["finishes an interrupted removal", ["uninstalling b"], undefined, { kind: "uninstall" }],
    [
      "undoes an interrupted upgrade",
      ["deployed a", "pending-upgrade b"],
      undefined,
      { kind: "rollback", revision: 1 },
    ],
    [
      "repeats an interrupted rollback",
      ["deployed a", "failed b", "pending-rollback a"],
      undefined,
      { kind: "rollback", revision: 1 },
    ],
    [
      "waits after a failure",
      ["deployed a"],
      { ...failed, retryAt: at(5) },
      { kind: "failed", retryInMs: 5 },
    ],
    ["retries when it is due", ["deployed a"], { ...failed, retryAt: at(0) }, { kind: "upgrade" }],
    ["gives up", ["deployed a"], failed, { kind: "failed", retryInMs: undefined }],
    ["forgets the failure of another spec", ["deployed a"], { ...failed, digest: "c" }, { kind: "upgrade" }],
  ] as const) {
    it(what, () => {
      const history = revisions.map((text, index) => {
        const [status = "", digest] = text.split(" ");
        return { number: index + 1, status, digest };
      });
      expect(planRelease(history, "b", record, NOW)).to.deep.equal(step);
    });
  }

  it("retries an installation forever, and an upgrade twice", () => {
    expect([1, 2, 5000].map((count) => retryDelayMs(count, false))).to.deep.equal([15_000, 30_000, 600_000]);
    expect([1, 2, 3].map((count) => retryDelayMs(count, true))).to.deep.equal([
      600_000,
      1_200_000,
      undefined,
    ]);
  });
});

describe("drift", () => {
  it("ignores what the API server adds, omits or rewrites", () => {
    const released = { a: { resources: { cpu: 0.5, memory: "1024Mi" } }, list: [], off: false, none: null };
    expect(
      differences(released, { a: { resources: { cpu: "500m", memory: "1Gi" } }, more: 1 }),
    ).to.deep.equal([]);
  });

  it("names changed, removed and added entries without their values", () => {
    const released = { replicas: 1, data: { token: "a" }, args: ["a"], env: [{ name: "A" }] };
    const live = { replicas: 0, args: ["a", "b"], env: [{ name: "B" }] };
    expect(differences(released, live)).to.deep.equal([".replicas", ".data.token", ".args", ".env[0].name"]);
  });
});

describe("trials", () => {
  const serving = { observedGeneration: 1, release: { digest: "a", revision: 2 }, conditions: ready() };
  const users = [
    user("bob", 10_000),
    user("eve", 10_001, { admin: true, disabled: true }),
    user("ada", 10_002, { admin: true }),
  ];
  const plan = (object: JupyterHubObject, all = users) => planTrial(object, "slurm", all, NOW);
  const tried = (more: object) => hub({ ...serving, trials: [{ spawner: "slurm", revision: 2, ...more }] });
  const attempt = { kind: "try", user: "ada", profile: "slurm", revision: 2, failures: 0 };

  it("run as an enabled administrator, once for each release", () => {
    expect(plan(hub(serving))).to.deep.equal(attempt);
    expect(plan(tried({}))).to.deep.equal({ kind: "keep" });
    expect(plan(tried({ revision: 1 }))).to.deep.equal(attempt);
  });

  it("are repeated after a failure", () => {
    expect(plan(tried({ failures: 1, retryAt: at(9) }))).to.deep.equal({ kind: "keep", retryInMs: 9 });
    expect(plan(tried({ failures: 1, retryAt: at(0) }))).to.deep.equal({ ...attempt, failures: 1 });
  });

  const onlyPods = JupyterHubSpec.parse({ profiles: [{ name: "a", spawner: "kubernetes" }] });
  for (const [reason, step] of [
    ["NotReleased", () => plan(hub({}))],
    ["NoProfile", () => plan(hub(serving, onlyPods))],
    ["HubNotReady", () => plan(hub({ ...serving, conditions: ready("False") }))],
    ["NoUser", () => plan(hub(serving), [user("ada", 10_000, {}, ready("False"))])],
  ] as const) {
    it(`are Unknown with the reason ${reason}`, () => {
      expect(step()).to.nested.include({ "finding.status": "Unknown", "finding.reason": reason });
    });
  }
});

describe("Ready", () => {
  const released = finding("Released", "False", "ReleaseFailed", "Error: no");
  const frontDoor = finding("FrontDoorReady", "True", "Serving", "");
  const seen = { released, frontDoor, hasPods: true, podProblem: undefined, apiProblem: undefined };
  for (const [change, reason] of [
    [{}, "Serving"],
    [{ hasPods: false }, "ReleaseFailed"],
    [{ podProblem: "x" }, "PodNotReady"],
    [{ apiProblem: "x" }, "HubNotAnswering"],
    [{ frontDoor: undefined }, "NoFrontDoor"],
  ] as const) {
    it(`has the reason ${reason}`, () => {
      expect(readiness({ ...seen, ...change }).reason).to.equal(reason);
    });
  }

  it("reports why a pod does not start", () => {
    const pod = (component: string, status: object): Pod => ({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: `${component}-1`, labels: { component } },
      status,
    });
    const running = { conditions: [{ type: "Ready", status: "True" }] };
    const pulling = {
      containerStatuses: [{ state: { waiting: { reason: "ErrImagePull", message: "not found" } } }],
    };
    expect(podProblem([pod("hub", running), pod("proxy", running)])).to.equal(undefined);
    expect(podProblem([pod("hub", running)])).to.equal("The proxy has no pod.");
    expect(podProblem([pod("hub", pulling)])).to.equal("The pod hub-1 is not ready: ErrImagePull: not found");
    for (const phase of ["Failed", "Succeeded"])
      expect(podProblem([pod("hub", { phase }), pod("hub", pulling)]), phase).to.include("ErrImagePull");
  });
});

describe("the JupyterHub", () => {
  it("admits the UIDs of enabled users only", () => {
    const users = [user("b", 10_002), user("c", 10_001, { disabled: true }), user("a", 1000)];
    expect(uidConfigMap(users).data).to.deep.equal({ uids: "1000 10002" });
  });

  it("makes a cluster count as in use only with servers or a changed spec", () => {
    expect(findUse([hub({ servers: 0 })])).to.equal(undefined);
    expect(findUse([hub({ servers: 2 })])).to.equal("2 notebook servers");
    expect(findUse([hub({}, JUPYTERHUB_DEFAULTS, 2)])).to.contain("changed spec");
  });

  it("lets pods borrow only with Pool and without a percentage", () => {
    const status = { sharing: "Pool" } as const;
    expect(hubSharing(undefined)).to.deep.equal({});
    expect(hubSharing({ status: { sharing: "Fixed" } })).to.deep.equal({});
    expect(hubSharing({ status })).to.deep.equal({ isPooled: true, podsBorrow: true });
    expect(hubSharing({ status, spec: { resources: { cpuPercent: 50 } } })).to.include({ podsBorrow: false });
  });

  it("rejects a field of the other spawner", () => {
    const profiles = [{ name: "a", spawner: "slurm", image: "x" }];
    expect(JupyterHubSpec.safeParse({ profiles }).error?.message).to.contain(
      "image needs the spawner kubernetes",
    );
  });
});
