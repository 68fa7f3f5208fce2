/**
 * Creates objects through the local API balancer at a steady rate until SIGTERM, and prints which were acknowledged. Runs on a
 * lab machine, with the package's own Node.
 *
 *     node object-writer.ts stream 200     namespace, objects per second; stdin: `kubectl config view --raw --output=json`
 */
import { Agent, request } from "node:https";
import { json } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";

interface Kubeconfig {
  readonly clusters: readonly [
    { readonly cluster: { readonly server: string; readonly "certificate-authority-data": string } },
  ];
  readonly users: readonly [
    { readonly user: { readonly "client-certificate-data": string; readonly "client-key-data": string } },
  ];
}

const TICK_MS = 5;
/** The same request timeout that these scenarios use for kubectl. */
const TIMEOUT_MS = 4_000;
/** Limits concurrent writes, as a real client does not keep adding requests while it gets no response. */
const MAX_IN_FLIGHT = 64;

const [namespace = "", rate = ""] = process.argv.slice(2);
const { clusters, users } = (await json(process.stdin)) as Kubeconfig;
const [{ cluster }] = clusters;
const [{ user }] = users;
const bytes = (base64: string): Buffer => Buffer.from(base64, "base64");
const agent = new Agent({
  keepAlive: true,
  maxSockets: MAX_IN_FLIGHT,
  ca: bytes(cluster["certificate-authority-data"]),
  cert: bytes(user["client-certificate-data"]),
  key: bytes(user["client-key-data"]),
});

const acknowledged: number[] = [];
const failed: Record<string, number> = {};
let [lastAt, longestGapMs] = [performance.now(), 0];
let isStopping = false;
process.once("SIGTERM", () => (isStopping = true));

const inFlight = new Set<Promise<void>>();
const startedAt = performance.now();
let count = 0;
while (!isStopping) {
  for (const due = ((performance.now() - startedAt) / 1_000) * Number(rate); count < due; count += 1) {
    if (inFlight.size >= MAX_IN_FLIGHT) countFailure("not started: too many writes in flight");
    else startWrite(count);
  }
  await delay(TICK_MS);
}
await Promise.all(inFlight);
agent.destroy();
const seconds = (performance.now() - startedAt) / 1_000;
console.log(JSON.stringify({ acknowledged, failed, seconds, longestGapMs }));

function startWrite(number: number): void {
  const write: Promise<void> = create(`write-${number}`)
    .then((status) => (status === 201 ? acknowledge(number) : countFailure(String(status))))
    .catch((error: NodeJS.ErrnoException) => countFailure(error.code ?? error.name))
    .finally(() => inFlight.delete(write));
  inFlight.add(write);
}

function acknowledge(number: number): void {
  const now = performance.now();
  longestGapMs = Math.max(longestGapMs, now - lastAt);
  lastAt = now;
  acknowledged.push(number);
}

function countFailure(reason: string): void {
  failed[reason] = (failed[reason] ?? 0) + 1;
}

/** Creates a ConfigMap, and returns the HTTP status once the whole response has arrived. */
function create(name: string): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const url = `${cluster.server}/api/v1/namespaces/${namespace}/configmaps`;
    const headers = { "content-type": "application/json" };
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const outgoing = request(url, { method: "POST", agent, headers, signal }, (response) => {
      response
        .resume()
        .once("end", () => resolve(response.statusCode))
        .once("error", reject);
    });
    outgoing.once("error", reject).end(JSON.stringify({ metadata: { name } }));
  });
}
