import {
  agentAccessObjects,
  agentLeaseName,
  admissionPolicyObjects,
  baseObjects,
  ClusterNode,
  clusterNodeObject,
  crdOf,
  NAMESPACE,
  nodeLeaseObject,
  type ClusterNodeObject,
  type Condition,
  type NodeStatus,
} from "@cluster-os/api";
import { LocalApiClient } from "@cluster-os/api/drivers";
import { RESOURCES, type ConfigMap } from "@cluster-os/kube";
import type { Logger, LogFields } from "@cluster-os/std";
import { delay, systemClock, systemRng, waitFor } from "@cluster-os/std/drivers";
import { findHyperkube, startApiServer, type ApiServer } from "@cluster-os/tools/api-server";
import { expect } from "chai";
import { runAgent, type AgentOptions } from "../src/agent.ts";
import { openKube } from "../src/drivers/kube.ts";
import type { NodeRole, OpenRole, Watched } from "../src/roles/role.ts";
import { listenAsBootstrap, type BootstrapSocket } from "./bootstrap-socket.ts";
import { CAPABILITIES, NODE_ID, NODE_NAME, nodeStatus, peer, VERSIONS, CLOCK } from "./fixtures.ts";

describe("node-agent on a real API server", function () {
  this.timeout(120_000);
  let api: ApiServer;
  let bootstrap: BootstrapSocket;
  let status: NodeStatus;
  let certificateSeconds: number;
  let issued: number;
  let isFirstExpired: boolean;
  let agent: RunningAgent | undefined;

  before(async function () {
    const found = await findHyperkube();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    api = await startApiServer(found.path);
    await kubectl(["apply", "--server-side", "-f", "-"], [...baseObjects(), ...admissionPolicyObjects()]);
    await waitFor(async () => (await api.kubectl(["get", "cn"])).isDone, {
      what: "the definition",
      timeoutMs: 30_000,
    });
    await kubectl(["create", "-f", "-"], [nodeLeaseObject(NODE_NAME), ...agentAccessObjects(NODE_NAME)]);
  });

  after(() => api?.[Symbol.asyncDispose]());

  beforeEach(async () => {
    certificateSeconds = 3600;
    issued = 0;
    isFirstExpired = false;
    setStatus({});
    await removeNode();
    await kubectl(["create", "-f", "-"], clusterNodeObject(NODE_NAME));
    bootstrap = await listen();
  });

  afterEach(async () => {
    await agent?.stop();
    agent = undefined;
    await bootstrap?.[Symbol.asyncDispose]();
  });

  function listen(path?: string): Promise<BootstrapSocket> {
    return listenAsBootstrap({
      path,
      status: () => status,
      certificate: async (csrPem) => {
        issued += 1;
        const isExpired = isFirstExpired && issued === 1;
        const certificatePem = await api.signClient(csrPem, isExpired ? -60 : certificateSeconds);
        const expiresAt = Date.now() + certificateSeconds * 1000;
        return { certificatePem, caPem: api.caPem, server: api.url, nodeName: NODE_NAME, expiresAt };
      },
    });
  }

  /** Peers with a fresh handshake, as in a real mesh. */
  function setStatus(changes: Partial<NodeStatus>): void {
    const mesh = {
      interface: "cos0",
      network: "10.86.0.0/16",
      implementation: "kernel" as const,
      peers: [peer("n-bbbbbbbbbb", { lastHandshakeMs: Date.now() })],
    };
    status = nodeStatus({ mesh, ...changes });
  }

  async function kubectl(args: readonly string[], input?: unknown): Promise<string> {
    const result = await api.kubectl(args, input === undefined ? {} : { input });
    expect(result.isDone, result.stderr).to.equal(true);
    return result.stdout;
  }

  /** Without its finalizer, because no operator runs here to remove it. */
  async function removeNode(): Promise<void> {
    const noFinalizers = JSON.stringify({ metadata: { finalizers: null } });
    await api.kubectl(["patch", "clusternode", NODE_NAME, "--type=merge", "-p", noFinalizers]);
    await kubectl(["delete", "clusternode", NODE_NAME, "--ignore-not-found"]);
  }

  async function readNode(): Promise<ClusterNodeObject> {
    return JSON.parse(await kubectl(["get", "cn", NODE_NAME, "-o", "json"])) as ClusterNodeObject;
  }

  async function renewTime(): Promise<string> {
    return kubectl([
      "get",
      "lease",
      agentLeaseName(NODE_NAME),
      "-n",
      NAMESPACE,
      "-o",
      "jsonpath={.spec.renewTime}",
    ]);
  }

  const reported = (what: string, check: (node: ClusterNodeObject) => boolean): Promise<ClusterNodeObject> =>
    waitFor(
      async () => {
        const node = await readNode();
        return check(node) && node;
      },
      { what, timeoutMs: 30_000, everyMs: 200 },
    );

  const isComplete = (node: ClusterNodeObject): boolean => node.status?.conditions?.length === 3;

  it("reports the node with its own certificate, and renews its Lease", async () => {
    agent = startAgent(bootstrap.path);
    const node = await reported("a report", isComplete);
    expect(node.status).to.deep.include({ nodeID: NODE_ID, index: 1, roles: ["control-plane", "worker"] });
    expect(node.status?.capabilities).to.deep.include({ cpu: 16, memory: "64319Mi" });
    const found = node.status?.conditions?.map((one) => [one.type, one.status, one.observedGeneration]);
    expect(found).to.deep.equal([
      ["MeshConnected", "True", 1],
      ["KubernetesReady", "True", 1],
      ["ClockSynchronized", "True", 1],
    ]);
    const before = await renewTime();
    await waitFor(async () => (await renewTime()) !== before, { what: "a renewal", timeoutMs: 10_000 });
  });

  it("sends its first heartbeat, with the boot ID, after its first report", async () => {
    const before = await renewTime();
    let duringReport: string | undefined;
    const kubelet = async () => Boolean((duringReport ??= `at ${await renewTime()}`));
    agent = startAgent(bootstrap.path, kubelet, 600_000);
    await waitFor(async () => (await renewTime()) !== before, { what: "a renewal", timeoutMs: 30_000 });
    expect(duringReport).to.equal(`at ${before}`);
    const holder = [
      "get",
      "lease",
      agentLeaseName(NODE_NAME),
      "-n",
      NAMESPACE,
      "-o",
      "jsonpath={.spec.holderIdentity}",
    ];
    expect(await kubectl(holder)).to.equal(`${NODE_NAME}_boot-1`);
  });

  it("sends heartbeats although it cannot report", async () => {
    const before = await renewTime();
    agent = startAgent(bootstrap.path, () => Promise.reject(new Error("no report")));
    await waitFor(async () => (await renewTime()) !== before, { what: "a renewal", timeoutMs: 30_000 });
    expect((await readNode()).status?.conditions).to.equal(undefined);
  });

  it("writes nothing while nothing changes, not even when it is restarted", async () => {
    agent = startAgent(bootstrap.path);
    const { metadata } = await reported("a report", isComplete);
    // Handshake times and counters keep changing for thirty passes, as they do in a real mesh.
    for (let pass = 0; pass < 6; pass += 1) {
      setStatus({});
      await delay(500);
    }
    expect((await readNode()).metadata.resourceVersion).to.equal(metadata.resourceVersion);
    await agent.stop();
    agent = startAgent(bootstrap.path);
    await agent.logged("obtained a client certificate");
    await delay(1500);
    expect((await readNode()).metadata.resourceVersion).to.equal(metadata.resourceVersion);
  });

  it("reports a change, and follows the generation of the spec", async () => {
    agent = startAgent(bootstrap.path);
    await reported("a report", isComplete);
    setStatus({
      mesh: {
        interface: "cos0",
        network: "10.86.0.0/16",
        implementation: "kernel" as const,
        peers: [peer("n-cccccccccc", { lastHandshakeMs: Date.now() - 600_000 })],
      },
    });
    await kubectl(["patch", "cn", NODE_NAME, "--type=merge", "-p", '{"spec":{"unschedulable":true}}']);
    const isIsolated = (one: Condition): boolean =>
      one.reason === "MostPeersSilent" && one.observedGeneration === 2;
    const node = await reported(
      "the change",
      ({ status: seen }) => seen?.conditions?.some(isIsolated) ?? false,
    );
    expect(node.status?.mesh?.peers?.[0]).to.include({ connected: false });
    expect(node.status?.observedGeneration).to.equal(2);
  });

  it("leaves the control plane's conditions unchanged", async () => {
    agent = startAgent(bootstrap.path);
    await reported("a report", isComplete);
    const ready = {
      type: "Ready",
      status: "True",
      reason: "NodeReady",
      message: "",
      lastTransitionTime: "2026-01-01T00:00:00Z",
    };
    const theirs = { ...clusterNodeObject(NODE_NAME), spec: undefined, status: { conditions: [ready] } };
    await kubectl(
      ["apply", "--server-side", "--subresource=status", "--field-manager=cluster-os-bootstrap", "-f", "-"],
      theirs,
    );
    setStatus({ label: "rack4" });
    const node = await reported("the label", ({ status: seen }) => seen?.label === "rack4");
    expect(node.status?.conditions?.map(({ type }) => type).sort()).to.deep.equal([
      "ClockSynchronized",
      "KubernetesReady",
      "MeshConnected",
      "Ready",
    ]);
  });

  it("renews its certificate in time, without an interruption", async () => {
    certificateSeconds = 12;
    agent = startAgent(bootstrap.path);
    await waitFor(() => issued >= 3, { what: "two renewals", timeoutMs: 40_000 });
    const before = await renewTime();
    await waitFor(async () => (await renewTime()) !== before, { what: "a renewal", timeoutMs: 10_000 });
    expect(agent.warnings()).to.deep.equal([]);
  });

  it("replaces a certificate that the API server rejects", async () => {
    isFirstExpired = true;
    agent = startAgent(bootstrap.path);
    await agent.logged("reconciliation failed");
    await reported("a report", isComplete);
    expect(issued).to.be.greaterThan(1);
  });

  it("survives an API that hangs, and a bootstrap that restarts", async () => {
    agent = startAgent(bootstrap.path);
    await reported("a report", isComplete);
    api.freeze();
    try {
      await agent.logged("reconciliation failed");
    } finally {
      api.thaw();
    }
    await agent.logged("reconciliation succeeded again");
    await bootstrap[Symbol.asyncDispose]();
    await agent.logged("bootstrap is not responding");
    const before = await renewTime();
    await waitFor(async () => (await renewTime()) !== before, { what: "a renewal", timeoutMs: 10_000 });
    bootstrap = await listen();
  });

  it("waits for bootstrap to start, and for its ClusterNode", async () => {
    await removeNode();
    const { path } = bootstrap;
    await bootstrap[Symbol.asyncDispose]();
    agent = startAgent(path);
    await agent.logged("reconciliation failed");
    expect(agent.warnings()[0]).to.contain("bootstrap is not running");
    bootstrap = await listen(path);
    await agent.logged("obtained a client certificate");
    await waitFor(() => agent?.warnings().some((line) => line.includes("not found")), {
      what: "404",
      timeoutMs: 10_000,
    });
    await kubectl(["create", "-f", "-"], clusterNodeObject(NODE_NAME));
    await reported("a report", isComplete);
  });

  describe("with roles", () => {
    const storage = { mount: { state: "Mounted" } } as const;
    const role = (changes: Partial<NodeRole> = {}): NodeRole => ({
      name: "storage",
      loops: () => [],
      status: () => ({ storage }),
      conditions: () => [{ type: "StorageMounted", status: "True", reason: "Mounted", message: "" }],
      stop: async () => {},
      ...changes,
    });
    const start = (roles: AgentOptions["roles"]) => startAgent(bootstrap.path, undefined, undefined, roles);
    const fail = (): never => {
      throw new Error("a bug in a role");
    };

    it("runs and stops one role although the others fail", async () => {
      let isStopped = false;
      const loops = () => [{ name: "broken", everyMs: 100, round: fail }];
      agent = start({
        slurm: fail,
        accounts: async () => role({ name: "accounts", loops, status: fail, conditions: fail, stop: fail }),
        storage: async () => role({ stop: async () => void (isStopped = true) }),
      });
      const node = await reported("storage", ({ status }) => status?.storage !== undefined);
      expect(node.status?.storage).to.deep.equal(storage);
      expect(isStopped).to.equal(false);
      await agent.stop();
      expect(isStopped).to.equal(true);
    });

    it("keeps a role's watch across certificates, and shows when the API server denies one", async () => {
      const name = "storage-directories";
      const write = (value: string) =>
        kubectl(["apply", "--server-side", "-f", "-"], {
          apiVersion: "v1",
          kind: "ConfigMap",
          metadata: { name, namespace: NAMESPACE },
          data: { value },
        });
      await write("1");
      certificateSeconds = 3;
      const watches: Watched<ConfigMap | undefined>[] = [];
      const open: OpenRole = async ({ watch }) => {
        watches.push(watch(RESOURCES.configMap, name), watch(RESOURCES.configMap, "node-index-1"));
        return role();
      };
      agent = start({ storage: open });
      const until = (what: string, check: () => boolean | undefined) =>
        waitFor(check, { what, timeoutMs: 30_000, everyMs: 5 });
      const value = () => watches[0]?.value?.data?.["value"];
      await until("the first value", () => value() === "1");
      const before = issued;
      const seen = new Set<string | undefined>();
      await until("two renewals", () => seen.add(value()) && issued >= before + 2);
      expect([...seen]).to.deep.equal(["1"]);
      await write("2");
      await until("the second value", () => value() === "2");
      await until("the denial", () => watches[1]?.isDenied);
      expect(watches.map(({ hasSynced }) => hasSynced)).to.deep.equal([true, false]);
    });

    it("reports the rest if a role's status is invalid", async () => {
      const invalid = { storage: { ...storage, availableBytes: -1 } };
      agent = start({ storage: async () => role({ status: () => invalid }) });
      const node = await reported("a report", ({ status }) => status?.nodeID !== undefined);
      expect(node.status).to.not.have.property("storage");
    });

    it("reports the rest to a CRD that has no fields for the roles", async () => {
      const older = { ...ClusterNode, status: ClusterNode.status.omit({ accounts: true, storage: true }) };
      await kubectl(["apply", "--server-side", "-f", "-"], crdOf(older));
      try {
        const probe = ["apply", "--server-side", "--subresource=status", "--dry-run=server", "-f", "-"];
        const { apiVersion, kind } = clusterNodeObject(NODE_NAME);
        const input = { apiVersion, kind, metadata: { name: NODE_NAME }, status: { storage } };
        await waitFor(async () => !(await api.kubectl(probe, { input })).isDone, {
          what: "the older CRD",
          timeoutMs: 30_000,
        });
        const accounts = role({ name: "accounts", status: () => ({ accounts: {} }), conditions: () => [] });
        agent = start({ storage: async () => role(), accounts: async () => accounts });
        const node = await reported("a report", ({ status }) => status?.nodeID !== undefined);
        expect(node.status?.conditions?.map(({ type }) => type)).to.include("KubernetesReady");
        expect(agent.warnings().join()).to.contain("field not declared in schema");
      } finally {
        await kubectl(["apply", "--server-side", "-f", "-"], crdOf(ClusterNode));
      }
    });
  });
});

interface RunningAgent {
  readonly stop: () => Promise<void>;
  readonly logged: (message: string) => Promise<void>;
  readonly warnings: () => readonly string[];
}

/** The agent as main.ts runs it, ten times as fast, and with fixed hardware. */
function startAgent(
  socketPath: string,
  kubelet = async () => true,
  firstReportMs = 300,
  roles: AgentOptions["roles"] = {},
): RunningAgent {
  const stopping = new AbortController();
  const lines: {
    readonly level: string;
    readonly message: string;
    readonly fields: LogFields | undefined;
  }[] = [];
  const run = runAgent(
    {
      bootstrap: new LocalApiClient({ socketPath, rootSocketPath: socketPath }),
      host: {
        capabilities: async () => CAPABILITIES,
        versions: async () => VERSIONS,
        isKubeletHealthy: kubelet,
        clock: async () => CLOCK,
      },
      openKube: (credentials) =>
        openKube(credentials, {
          bootId: "boot-1",
        }),
      roles,
      clock: systemClock,
      rng: systemRng,
      logger: recorder(lines),
      pace: { accessMs: 100, heartbeatMs: 500, reportMs: 300, rereadMs: 2000, firstReportMs },
    },
    stopping.signal,
  );
  return {
    stop: async () => {
      stopping.abort(new Error("the test ends"));
      await run;
    },
    logged: async (message) => {
      const from = lines.length;
      await waitFor(() => lines.slice(Math.max(0, from - 50)).some((line) => line.message === message), {
        what: `the log line "${message}"`,
        timeoutMs: 30_000,
      });
    },
    warnings: () =>
      lines
        .filter(({ level }) => level === "warn")
        .map(({ message, fields }) => `${message} ${JSON.stringify(fields)}`),
  };
}

function recorder(lines: { level: string; message: string; fields: LogFields | undefined }[]): Logger {
  const at = (level: string) => (message: string, fields?: LogFields) =>
    void lines.push({ level, message, fields });
  const logger: Logger = {
    debug: at("debug"),
    info: at("info"),
    warn: at("warn"),
    error: at("error"),
    child: () => logger,
  };
  return logger;
}
