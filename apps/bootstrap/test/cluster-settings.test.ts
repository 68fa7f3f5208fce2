import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CLUSTER_CONFIGURATION_DEFAULTS, settingsOfFile } from "@cluster-os/api";
import type { ClusterConfigFile } from "@cluster-os/config";
import { DEFAULT_AUTOPILOT_POLICY, type AutopilotPlan } from "@cluster-os/election";
import { generateIdentity } from "@cluster-os/identity";
import { KubeClient, RESOURCES } from "@cluster-os/kube";
import { FakeApiServer, NO_FAULTS } from "@cluster-os/kube/testing";
import { seededRng, silentLogger, Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { ClusterSettings } from "../src/cluster-settings.ts";
import { JoinRequests } from "../src/server/admission/join-requests.ts";
import { autopilotPolicy } from "../src/server/autopilot/policy.ts";
import { ConfigurationObject, serversSettledCondition } from "../src/server/cluster-configuration.ts";
import { CLUSTER_CONFIGURATIONS } from "../src/server/kube.ts";

const NOW = 1_700_000_000_000;
const ref = { name: "cluster" };
const settled: AutopilotPlan = {
  action: { kind: "none" },
  reason: "the control plane needs no changes",
  wanted: 3,
  isSettled: true,
};
const autopilot = {
  epoch: 0,
  servers: [],
  plan: settled,
  healthyVoters: 3,
  isLeader: true,
  pause: undefined,
  at: 0,
};

describe("the cluster-wide settings", () => {
  let directory: string;
  let path: string;
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "cluster-settings-"));
    path = join(directory, "kept.json");
  });
  afterEach(() => rm(directory, { recursive: true }));

  const open = (file: ClusterConfigFile = {}): Promise<ClusterSettings> =>
    ClusterSettings.open({ path, seed: settingsOfFile(file), logger: silentLogger });

  it("fire their trigger after each change, and not after a repeated read", async () => {
    const settings = await open();
    const seen: [number, boolean][] = [];
    using _subscription = settings.changed(() =>
      seen.push([settings.current.servers.maximum, settings.problem !== undefined]),
    );
    for (const maximum of [1, 1, 2, 2, 1]) await settings.follow({ servers: { maximum } });
    expect(seen).to.deep.equal([
      [1, false],
      [1, true],
      [1, false],
    ]);
  });

  it("are logged without the files and scripts of spec.hosts", async () => {
    let log = "";
    const logger = {
      ...silentLogger,
      info: (_: string, fields?: object) => void (log += JSON.stringify(fields)),
    };
    const settings = await ClusterSettings.open({ path, seed: settingsOfFile({}), logger });
    await settings.follow({
      hosts: [{ name: "site", script: "hunter2", files: [{ path: "/etc/a", content: "hunter2" }] }],
    });
    expect(log).to.contain("site").and.not.contain("hunter2");
  });

  it("come from the node's config file only until the object has been read once", async () => {
    const settings = await open({ maxServers: 1 });
    expect(settings.current.servers.maximum).to.equal(1);
    await settings.follow({ servers: { maximum: 3 }, admission: { mode: "Approve" } });
    expect(settings.current.servers.maximum).to.equal(3);
    const restarted = await open({ maxServers: 1, admission: "open" });
    expect(restarted.current).to.deep.equal(settings.current);
    expect(restarted.isOpen).to.equal(false);
  });

  it("stay unchanged while the object is invalid, and the problem names the field", async () => {
    const settings = await open();
    await settings.follow({ servers: { maximum: 3 } });
    await settings.follow({ servers: { maximum: 4 }, certificateLife: "soon" });
    expect(settings.current.servers.maximum).to.equal(3);
    expect(settings.isOpen).to.equal(true);
    expect(settings.problem)
      .to.contain("spec.servers.maximum: write 1, 3 or 5")
      .and.contain("certificateLife");
    await settings.follow({ servers: { maximum: 5 } });
    expect(settings.problem).to.equal(undefined);
  });

  it("close admission if the only spec read so far is invalid", async () => {
    const settings = await open({ admission: "open" });
    await settings.follow({ admission: { mode: "OnlyOnTuesdays" } });
    expect(settings.isOpen).to.equal(false);
  });

  it("are passed to listeners at each valid read", async () => {
    const settings = await open();
    const read: unknown[] = [];
    settings.onRead(({ openPorts }) => read.push(openPorts));
    for (const openPorts of [["80/tcp"], ["80/tcp"], ["http"], undefined])
      await settings.follow({ openPorts });
    expect(read).to.deep.equal([["80/tcp"], ["80/tcp"], undefined]);
  });

  it("ignore a damaged cache file", async () => {
    await writeFile(path, '{"servers":');
    const settings = await open({ maxServers: 1 });
    expect(settings.current.servers.maximum).to.equal(1);
    await settings.follow({});
    expect(JSON.parse(await readFile(path, "utf8"))).to.deep.equal(CLUSTER_CONFIGURATION_DEFAULTS);
  });

  it("determine autopilot's policy; the timeout scale applies to values that are not configured", () => {
    const { servers } = settingsOfFile({ maxServers: 3, failedServerGrace: "90s" });
    const spec = {
      ...CLUSTER_CONFIGURATION_DEFAULTS,
      servers: { ...servers, thresholds: { three: 4, five: 9 } },
    };
    expect(autopilotPolicy(spec, new Timeouts(2))).to.deep.include({
      maxVoters: 3,
      graceMs: 90_000,
      thresholds: { three: 4, five: 9 },
      stabilisationMs: 2 * DEFAULT_AUTOPILOT_POLICY.stabilisationMs,
    });
    expect(autopilotPolicy(CLUSTER_CONFIGURATION_DEFAULTS, Timeouts.DEFAULT)).to.deep.equal(
      DEFAULT_AUTOPILOT_POLICY,
    );
  });

  describe("in the ClusterConfiguration object", () => {
    let servers = 0;
    let fake: FakeApiServer;
    let kube: KubeClient;
    beforeEach(async () => {
      fake = await FakeApiServer.start([CLUSTER_CONFIGURATIONS, RESOURCES.configMap]);
      kube = new KubeClient(fake.connection);
    });
    afterEach(async () => {
      kube[Symbol.dispose]();
      await fake[Symbol.asyncDispose]();
    });

    async function server(file: ClusterConfigFile) {
      const settings = await ClusterSettings.open({
        path: join(directory, `${(servers += 1)}.json`),
        seed: settingsOfFile(file),
        logger: silentLogger,
      });
      return { settings, object: new ConfigurationObject({ kube, settings, logger: silentLogger }) };
    }
    const specOf = async () => (await kube.get(CLUSTER_CONFIGURATIONS, ref)).spec;

    it("the first leader creates it from its config file, and a server with a different file follows it", async () => {
      const first = await server({ admission: "approve", maxServers: 3 });
      const second = await server({ admission: "open", failedServerGrace: "1s" });
      for (const { object } of [first, second]) await object.read();
      await first.object.reconcile(undefined, NOW);
      await second.object.reconcile(undefined, NOW);
      expect(await specOf()).to.deep.equal({
        ...settingsOfFile({ admission: "approve", maxServers: 3 }),
        ingress: "Enabled",
        loadBalancers: "Enabled",
        networkPolicies: "Enabled",
      });
      await second.object.read();
      expect(second.settings.current).to.deep.equal(await specOf());
      expect(second.settings.isOpen).to.equal(false);
    });

    it("after a deletion, it is recreated from the last settings and not from a config file", async () => {
      const { settings, object } = await server({ maxServers: 1 });
      await object.read();
      await object.reconcile(undefined, NOW);
      await kube.patch(CLUSTER_CONFIGURATIONS, ref, { spec: { servers: { maximum: 3 } } });
      await object.read();
      await kube.delete(CLUSTER_CONFIGURATIONS, ref);
      await object.read();
      expect(settings.current.servers.maximum).to.equal(3);
      await object.reconcile(undefined, NOW);
      expect(await specOf()).to.deep.equal(settings.current);
    });

    it("only a new cluster records that it has no installer to adopt", async () => {
      const digests = { namespace: "cluster-os", name: "netboot-digests" };
      const { object } = await server({});
      const reconcile = async () => {
        await object.read();
        await object.reconcile(undefined, NOW);
        return (await kube.find(RESOURCES.configMap, digests))?.data;
      };
      expect(await reconcile()).to.deep.equal({ live: "none" });
      await kube.delete(RESOURCES.configMap, digests);
      expect(await reconcile(), "as after an upgrade").to.equal(undefined);
      await kube.delete(CLUSTER_CONFIGURATIONS, ref);
      expect(await reconcile(), "when it is recreated").to.equal(undefined);
    });

    it("the leader writes the status once", async () => {
      const { object } = await server({});
      await object.read();
      await object.reconcile(autopilot, NOW);
      for (const at of [NOW, NOW + 1]) {
        await object.read();
        await object.reconcile(autopilot, at);
      }
      const { status, metadata } = await kube.get(CLUSTER_CONFIGURATIONS, ref);
      expect(status?.servers).to.deep.equal({ wanted: 3, answering: 3 });
      const conditions = status?.conditions?.map(({ type, status: is, reason }) => `${type} ${is} ${reason}`);
      expect(conditions).to.deep.equal(["Ready True Followed", "ServersSettled True Settled"]);
      await object.read();
      await object.reconcile(autopilot, NOW + 2);
      expect((await kube.get(CLUSTER_CONFIGURATIONS, ref)).metadata.resourceVersion).to.equal(
        metadata.resourceVersion,
      );
    });

    it("an invalid spec is reported in the Ready condition", async () => {
      const { object } = await server({});
      await object.read();
      await object.reconcile(undefined, NOW);
      await kube.patch(CLUSTER_CONFIGURATIONS, ref, { spec: { servers: { maximum: 2 } } });
      await object.read();
      await object.reconcile(undefined, NOW);
      const { status } = await kube.get(CLUSTER_CONFIGURATIONS, ref);
      expect(status?.conditions?.[0]).to.deep.include({
        type: "Ready",
        status: "False",
        reason: "Unreadable",
      });
      expect(status?.conditions?.[0]?.message).to.contain("spec.servers.maximum: write 1, 3 or 5");
    });

    it("the config file applies if RBAC denies the read, as during an upgrade; a server error fails the read", async () => {
      const { settings, object } = await server({ maxServers: 1 });
      fake.faults = { ...NO_FAULTS, request: () => ({ kind: "status", code: 403 }) };
      await object.read();
      expect(settings.current.servers.maximum).to.equal(1);
      fake.faults = { ...NO_FAULTS, request: () => ({ kind: "status", code: 500 }) };
      expect(
        await object.read().then(
          () => "read",
          () => "rejected",
        ),
      ).to.equal("rejected");
    });
  });
});

describe("autopilot's plan as a condition", () => {
  const nodeId = generateIdentity(seededRng(1)).nodeId;
  const waiting = { action: { kind: "none" }, reason: "it has time to come back", wanted: 3 } as const;
  const cases: readonly { plan: AutopilotPlan; pause?: string; expected: string }[] = [
    { plan: settled, expected: "True Settled: the control plane needs no changes" },
    { plan: waiting, expected: "False Waiting: it has time to come back" },
    {
      plan: { ...waiting, reason: "paused: tests" },
      pause: "tests",
      expected: "False Paused: paused: tests",
    },
    {
      plan: { action: { kind: "promote", nodeId }, reason: "this cluster wants 3 voters", wanted: 3 },
      expected: "False Changing: this cluster wants 3 voters",
    },
  ];
  for (const { plan, pause, expected } of cases) {
    it(expected, () => {
      const { status, reason, message } = serversSettledCondition({ plan, pause });
      expect(`${status} ${reason}: ${message}`).to.equal(expected);
    });
  }
});

describe("a join request", () => {
  const [withKey, withoutKey] = [1, 2].map((seed) => generateIdentity(seededRng(seed)).nodeId);

  async function decide(requests: JoinRequests, isOpen: boolean, admit = () => Promise.resolve()) {
    const calls: string[] = [];
    await requests.decide({
      isOpen,
      admit: async (nodeId) => {
        await admit();
        calls.push(`admit ${nodeId}`);
      },
      requestApproval: (nodeId) => void calls.push(`request approval ${nodeId}`),
    });
    return calls;
  }

  function both(): JoinRequests {
    const requests = new JoinRequests();
    if (withKey) requests.add(withKey, true);
    if (withoutKey) requests.add(withoutKey, false);
    return requests;
  }

  it("is admitted with the join key if admission is open, and waits for approval without the key", async () => {
    expect(await decide(both(), true)).to.deep.equal([`admit ${withKey}`, `request approval ${withoutKey}`]);
  });

  it("waits for approval if admission is closed at the time of the decision", async () => {
    const requests = both();
    expect(await decide(requests, false)).to.deep.equal([
      `request approval ${withKey}`,
      `request approval ${withoutKey}`,
    ]);
    expect(await decide(requests, true)).to.deep.equal([]);
  });

  it("is retried in the next reconcile pass after the admission failed", async () => {
    const requests = both();
    const failed = decide(requests, true, () => Promise.reject(new Error("no majority")));
    expect(await failed.catch(() => "failed")).to.equal("failed");
    expect(await decide(requests, true)).to.deep.equal([
      `admit ${withKey}`,
      `request approval ${withoutKey}`,
    ]);
  });
});
