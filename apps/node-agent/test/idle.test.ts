import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  agentLeaseName,
  ClusterNode,
  clusterNodeObject,
  ENVIRONMENTS_CONFIG_MAP,
  ENVIRONMENTS_DESIRED_KEY,
  ENVIRONMENTS_REPORT_PATH,
  NAMESPACE,
  nodeLeaseObject,
  SLURM_CLUSTER_NAME,
  SlurmCluster,
  slurmLeaseName,
  STORAGE_REPORT_PATH,
  USER_ACCOUNTS_SECRET,
  type ClusterNodeObject,
  type SlurmClusterObject,
} from "@cluster-os/api";
import { KubeClient, microTime, resourceOfDefinition, RESOURCES, type KubeObject } from "@cluster-os/kube";
import { FakeApiServer } from "@cluster-os/kube/testing";
import { Notifier } from "@cluster-os/reconcile";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { delay, systemClock, systemRng, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { runAgent } from "../src/agent.ts";
import type { ObservedNode } from "../src/kube.ts";
import { AccountsRole } from "../src/roles/accounts/role.ts";
import { SlurmMembership } from "../src/roles/accounts/slurm-membership.ts";
import { EnvironmentFiles } from "../src/roles/environments/files.ts";
import { EnvironmentsRole } from "../src/roles/environments/role.ts";
import { jupyterHost } from "../src/roles/jupyter/drivers/host.ts";
import { JupyterRole } from "../src/roles/jupyter/role.ts";
import type { NodeRole, OpenRole, RoleContext } from "../src/roles/role.ts";
import { CheckedHost } from "../src/roles/slurm/checks/host.ts";
import { slurmRole } from "../src/roles/slurm/index.ts";
import { PoolHost } from "../src/roles/slurm/pool/host.ts";
import type { SlurmDriver } from "../src/roles/slurm/role.ts";
import type { SlurmState } from "../src/roles/slurm/state.ts";
import { Spool } from "../src/roles/slurm/submissions/spool.ts";
import { StorageFiles } from "../src/roles/storage/files.ts";
import { StorageRole } from "../src/roles/storage/role.ts";
import { CAPABILITIES, CLOCK, NODE_NAME, nodeStatus, VERSIONS } from "./fixtures.ts";
import { applyAction } from "./slurm/apply-action.ts";
import { BARE, replicaState, lease, OTHER, apiObjects } from "./slurm/fixtures.ts";
import { Authority } from "./slurm/support/authority.ts";
import { NEVER } from "./triggers.ts";

const SLURM_CLUSTERS = resourceOfDefinition<SlurmClusterObject>(SlurmCluster);
const CLUSTER_NODES = resourceOfDefinition<ClusterNodeObject>(ClusterNode);
const IMAGE = "a".repeat(16);
const ENVIRONMENTS = {
  version: 1,
  environments: [{ name: "science", default: IMAGE, versions: [IMAGE], kernel: true }],
  images: [{ id: IMAGE, digest: `sha256:${IMAGE.repeat(4)}`, sizeBytes: 1 }],
  builds: [],
  remove: [],
};

/** The agent with all its roles, on a SLURM worker. Files and watches are real; units and SLURM's commands are not. */
describe("an agent with every role", function () {
  this.timeout(120_000);
  const stopping = new AbortController();
  const resources = new AsyncDisposableStack();
  /** The period that each loop's last pass returned. */
  const periods = new Map<string, number>();
  const count = { passes: 0, processes: 0 };
  const hostEvents = new Notifier();
  const startProcess = <T>(result: T): Promise<T> => (++count.processes, Promise.resolve(result));
  const onSpawn = (): void => void ++count.processes;
  let api: FakeApiServer;
  let files: CheckedHost;
  let spool: Spool;
  let poolHost: PoolHost;
  let observed = BARE;

  const status = () => (api.world.get("clusternodes", NODE_NAME) as ClusterNodeObject).status;
  /** Well below the resynchronization period, so that only a trigger can cause the change. */
  const soon = (what: string, isDone: () => boolean) =>
    waitFor(isDone, { what, timeoutMs: 20_000, everyMs: 20 });

  function counted(open: (context: RoleContext) => NodeRole): OpenRole {
    return async (context) => {
      const role = open(context);
      const loops = role.loops().map((loop) => ({
        ...loop,
        round: async (signal: AbortSignal) => {
          count.passes += 1;
          // A loop that fails is retried all the time.
          periods.set(loop.name, 0);
          const periodMs = (await loop.round(signal)) ?? loop.everyMs ?? RESYNC_MS;
          periods.set(loop.name, periodMs);
          return periodMs;
        },
      }));
      return Object.assign(role, { loops: () => loops });
    };
  }

  function slurm(context: RoleContext): NodeRole {
    const driver = {
      events: { host: hostEvents.trigger, slurmd: NEVER, slurmctld: NEVER },
      observe: async () => observed,
      invalidate: onSpawn,
      execute: (action) => startProcess(void (observed = applyAction(observed, action))),
      observeController: async () => ({ unit: "inactive" }),
      view: () => startProcess({ states: ["IDLE"] }),
    } satisfies Partial<SlurmDriver>;
    const state = {
      observe: () => replicaState("follows"),
      changed: NEVER,
      [Symbol.asyncDispose]: async () => {},
    };
    return slurmRole(context, {
      poolHost,
      spool,
      driver: driver as unknown as SlurmDriver,
      state: state as unknown as SlurmState,
      host: files,
    });
  }

  function accounts({ watch, clock, logger }: RoleContext): NodeRole {
    return new AccountsRole({
      secret: watch(RESOURCES.secret, USER_ACCOUNTS_SECRET),
      slurmCluster: watch(SLURM_CLUSTERS, SLURM_CLUSTER_NAME),
      membership: new SlurmMembership({
        watchConfig: () => expect.fail("no nodeLabels"),
        nodeName: async () => NODE_NAME,
      }),
      host: {
        changed: NEVER,
        observe: async () => ({ accounts: [], groups: [] }),
        execute: () => startProcess(undefined),
        changeGroup: () => startProcess(undefined),
        createHomes: () => startProcess(true),
        writeRootKeys: async () => {},
        hasLocalFiles: async () => false,
        loadList: async () => undefined,
        saveList: async () => {},
      },
      clock,
      logger,
    });
  }

  before(async () => {
    const root = await mkdtemp(join(tmpdir(), "idle-agent-"));
    resources.defer(() => rm(root, { recursive: true }));
    files = new CheckedHost(root);
    spool = new Spool(root);
    poolHost = new PoolHost(root, Timeouts.DEFAULT);
    api = resources.use(
      await FakeApiServer.start([
        SLURM_CLUSTERS,
        CLUSTER_NODES,
        RESOURCES.configMap,
        RESOURCES.secret,
        RESOURCES.lease,
      ]),
    );
    const objects = apiObjects({ lease: lease({ holder: OTHER.name }) });
    const environments = {
      metadata: { name: ENVIRONMENTS_CONFIG_MAP, namespace: NAMESPACE },
      data: { [ENVIRONMENTS_DESIRED_KEY]: JSON.stringify(ENVIRONMENTS) },
    };
    for (const [resource, object] of [
      ["clusternodes", clusterNodeObject(NODE_NAME)],
      ["leases", nodeLeaseObject(NODE_NAME)],
      ["leases", objects.lease],
      ["slurmclusters", objects.cluster],
      ["configmaps", objects.config],
      ["configmaps", environments],
      ["secrets", objects.keys],
    ] as const)
      api.world.create(resource, { ...(object as KubeObject) });

    const authority = resources.use(new Authority());
    const door = {
      ...jupyterHost(join(root, "jupyter")),
      unitChanged: () => NEVER,
      unitState: async () => "inactive" as const,
    };
    const agent = runAgent(
      {
        bootstrap: {
          status: async () => nodeStatus(),
          agentCertificate: async ({ csrPem }) => ({
            certificatePem: authority.sign(csrPem),
            caPem: "",
            server: api.connection.server,
            nodeName: NODE_NAME,
            expiresAt: Date.now() + 3_600_000,
          }),
        },
        host: {
          capabilities: async () => CAPABILITIES,
          versions: async () => VERSIONS,
          isKubeletHealthy: async () => true,
          clock: () => startProcess(CLOCK),
        },
        openKube: () => {
          const client = new KubeClient(api.connection);
          const toObserved = (node: ClusterNodeObject): ObservedNode => ({
            generation: 1,
            status: node.status,
          });
          const ownLease = { name: agentLeaseName(NODE_NAME), namespace: NAMESPACE };
          return {
            client,
            readNode: async () => toObserved(await client.get(CLUSTER_NODES, { name: NODE_NAME })),
            applyStatus: async (next) => {
              const node = await client.get(CLUSTER_NODES, { name: NODE_NAME });
              return toObserved(
                await client.replace(CLUSTER_NODES, { ...node, status: next }, { subresource: "status" }),
              );
            },
            renewLease: async (ms) =>
              void (await client.patch(RESOURCES.lease, ownLease, { spec: { renewTime: microTime(ms) } })),
            [Symbol.dispose]: () => client[Symbol.dispose](),
          };
        },
        roles: {
          slurm: counted(slurm),
          accounts: counted(accounts),
          storage: counted((context) => new StorageRole(context, new StorageFiles(root))),
          jupyter: counted((context) => new JupyterRole(context, door, "operator:1")),
          environments: counted((context) => new EnvironmentsRole(context, new EnvironmentFiles(root))),
        },
        // The reporter's own period must not hide a missing trigger.
        pace: { reportMs: 600_000 },
        clock: systemClock,
        rng: systemRng,
        logger: silentLogger,
      },
      stopping.signal,
    );
    resources.defer(() => (stopping.abort(), agent));
    subscribe("child_process", onSpawn);
    resources.defer(() => void unsubscribe("child_process", onSpawn));
  });

  after(() => resources.disposeAsync());

  it("starts slurmd and reports it when the other roles become ready", async () => {
    await soon(
      "the wait for the environments",
      () => status()?.slurm?.slurmd?.message?.includes("environments") === true,
    );
    await files.write(
      ENVIRONMENTS_REPORT_PATH,
      JSON.stringify({ images: [{ id: IMAGE, state: "Mounted" }] }),
    );
    await soon("slurmd", () => observed.units["slurmd.service"] === "active");
    await soon("its report", () => status()?.slurm?.view !== undefined);
  });

  it("makes few passes, requests and process starts while only the controller's Lease changes", async () => {
    const renew = (): unknown =>
      api.world.mergePatch("leases", `${NAMESPACE}/${slurmLeaseName(SLURM_CLUSTER_NAME)}`, {
        spec: { renewTime: microTime(Date.now()) },
      });
    const requests = (): number =>
      [...api.requests].reduce((sum, [verb, times]) => sum + (verb === "watch" ? 0 : times), 0);
    const passesPerMinute = (): number => [...periods.values()].reduce((sum, ms) => sum + 60_000 / ms, 0);
    await soon(
      "fewer than 35 scheduled passes a minute",
      () => renew() !== undefined && passesPerMinute() < 35,
    );
    const before = { ...count, requests: requests() };
    for (let times = 0; times < 20; times += 1) await delay(150).then(renew);
    expect(count.passes - before.passes, "passes").to.be.at.most(3);
    expect(count.processes - before.processes, "process starts").to.be.at.most(1);
    expect(requests() - before.requests, "requests").to.be.at.most(2);
    expect(api.openWatches, "watches").to.be.at.most(12);
  });

  it("reports a change of storage-agent's report", async () => {
    await files.write(STORAGE_REPORT_PATH, JSON.stringify({ mount: { state: "Mounted" } }));
    await soon("the status", () => status()?.storage?.mount.state === "Mounted");
  });

  it("restarts a unit that has stopped", async () => {
    observed = { ...observed, units: { ...observed.units, "munge.service": "failed" } };
    hostEvents.notify();
    await soon("munged", () => observed.units["munge.service"] === "active");
  });
});
