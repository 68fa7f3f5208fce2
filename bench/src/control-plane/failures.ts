import type { Machine } from "@cluster-os/lab";
import { waitFor } from "@cluster-os/std/drivers";
import { holderOf, transferEtcdLeadership, readyNodes, votersOf } from "./observed.ts";
import type { ServerApi } from "./server-api.ts";
import { WriteStream } from "./writes.ts";

/** A cluster under test, created by Cluster-OS or by plain kubeadm. */
export interface Subject {
  readonly name: string;
  readonly machines: readonly Machine[];
  /** Returns an API client for each current server. Powered-off machines are omitted. */
  readonly servers: () => Promise<readonly ServerApi[]>;
  /** Whether a failed server is replaced automatically. */
  readonly heals: boolean;
  /** The leader election Lease of an operator that runs as a pod. */
  readonly operator?: { readonly namespace: string; readonly lease: string };
}

/** The recovery times after the leading server fails, in milliseconds since its power was cut. */
export interface Recovery {
  /** The longest time without an acknowledged write on another server. */
  readonly writeGapMs: number;
  /** The time until another kube-controller-manager is the leader. */
  readonly controllersMs: number;
  /** The same for the operator, if its leader ran on the failed machine. */
  readonly operatorMs?: number;
  /** The time until etcd has its previous number of voters, excluding the failed member. */
  readonly votersMs?: number;
}

const RECOVERY_TIMEOUT_MS = 5 * 60_000;
const CONTROLLERS = { namespace: "kube-system", lease: "kube-controller-manager" };

/** Cuts the power of the server that leads the controllers and etcd, measures the recovery, and restarts the machine. */
export async function failLeader(subject: Subject): Promise<Recovery> {
  await waitUntilHealthy(subject);
  const { victim, others } = await leaderOf(subject);
  const client = others[0] ?? fail("there is no other server");
  const operator = await operatorAt(subject, client, victim.node);
  const voters = (await votersOf(client)).size;
  const writes = new WriteStream(client);
  await writes.start();
  const cutAt = performance.now();
  await victim.machine.kill();
  const timeUntil = <T>(what: string, check: () => Promise<T | undefined | false>): Promise<number> =>
    waitFor(check, { what, timeoutMs: RECOVERY_TIMEOUT_MS, everyMs: 250 }).then(
      () => performance.now() - cutAt,
    );
  const hasNewHolder = async ({ namespace, lease }: typeof CONTROLLERS, before: string): Promise<boolean> => {
    const holder = await holderOf(client, namespace, lease);
    return holder !== undefined && holder !== "" && holder !== before;
  };
  const [controllersMs, operatorMs, votersMs] = await Promise.all([
    timeUntil("a new controller leader", () => hasNewHolder(CONTROLLERS, victim.holder)),
    operator && timeUntil("a new operator leader", () => hasNewHolder(operator, operator.holder)),
    subject.heals
      ? timeUntil("the previous number of voters", async () => {
          const now = await votersOf(client);
          return now.size === voters && !now.has(victim.node);
        })
      : undefined,
  ]);
  const writeGapMs = await writes.stop(cutAt);
  await victim.machine.start();
  return {
    writeGapMs,
    controllersMs,
    ...(operatorMs === undefined ? {} : { operatorMs }),
    ...(votersMs === undefined ? {} : { votersMs }),
  };
}

/** Power-cycles all machines at once. Returns the milliseconds from power-on until every node is Ready. */
export async function cyclePower(subject: Subject): Promise<number> {
  await waitUntilHealthy(subject);
  const { machines } = subject;
  await Promise.all(machines.map((machine) => machine.kill()));
  const [onAt, sinceMs] = [performance.now(), Date.now()];
  await Promise.all(machines.map((machine) => machine.start()));
  await allReady(subject, sinceMs);
  return performance.now() - onAt;
}

/** Queries every server, because the others still report a just-restarted server as Ready if they missed its outage. */
async function waitUntilHealthy(subject: Subject): Promise<void> {
  await waitFor(
    async () => {
      const servers = await subject.servers();
      const isHealthy = async (server: ServerApi): Promise<boolean> =>
        (await votersOf(server)).size === servers.length &&
        (await readyNodes(server, 0)).length === subject.machines.length;
      return servers.length % 2 === 1 && (await Promise.all(servers.map(isHealthy))).every(Boolean);
    },
    {
      what: "every server to be a voter with a healthy API, and all nodes Ready",
      timeoutMs: RECOVERY_TIMEOUT_MS,
      everyMs: 1000,
    },
  );
}

async function allReady(subject: Subject, sinceMs: number): Promise<void> {
  await waitFor(
    async () => {
      for (const server of await subject.servers())
        if ((await readyNodes(server, sinceMs)).length === subject.machines.length) return true;
      return false;
    },
    { what: "all nodes Ready", timeoutMs: RECOVERY_TIMEOUT_MS, everyMs: 250 },
  );
}

interface Victim {
  readonly machine: Machine;
  readonly node: string;
  /** Its holderIdentity in the Lease. */
  readonly holder: string;
}

/** Finds the server that leads the controllers, and transfers etcd's leadership to it. */
async function leaderOf(
  subject: Subject,
): Promise<{ readonly victim: Victim; readonly others: readonly ServerApi[] }> {
  const servers = await subject.servers();
  const holder = await holderOf(servers[0] ?? fail("no server"), CONTROLLERS.namespace, CONTROLLERS.lease);
  if (holder === undefined) return fail("the controllers have no leader");
  // Kubernetes' controllers use NODE_UUID as their identity (k8s.io/kubernetes, cmd/kube-controller-manager).
  const node = holder.slice(0, holder.lastIndexOf("_"));
  for (const { machine } of servers) {
    if ((await machine.run(["hostname"])).trim() !== node) continue;
    await transferEtcdLeadership(servers, node);
    return {
      victim: { machine, node, holder },
      others: servers.filter((one) => one.machine.number !== machine.number),
    };
  }
  return fail(`no server is ${node}`);
}

/** Returns the operator's Lease if its leader is a pod on `node`. */
async function operatorAt({ operator }: Subject, api: ServerApi, node: string) {
  if (operator === undefined) return undefined;
  const holder = await holderOf(api, operator.namespace, operator.lease);
  if (holder === undefined) return undefined;
  const path = `/api/v1/namespaces/${operator.namespace}/pods/${holder}`;
  const pod = await api.get<{ readonly spec: { readonly nodeName?: string } }>(path);
  return pod?.spec.nodeName === node ? { ...operator, holder } : undefined;
}

function fail(what: string): never {
  throw new Error(what);
}
