/**
 * Runs on a machine of the lab, by the package's own Node: creates objects by this machine's balancer at a steady rate until it
 * is told to end (SIGTERM), and prints which of them were acknowledged.
 *
 *     node object-writer.ts stream 200     namespace, objects a second; standard input: `kubectl config view --raw --output=json`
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
/** As long as kubectl is given in these scenarios. */
const TIMEOUT_MS = 4_000;
/** More writes than this are not begun at a time: a user who gets no answer does not ask ever more. */
const MOST_UNDER_WAY = 64;

const [namespace = "", rate = ""] = process.argv.slice(2);
const { clusters, users } = (await json(process.stdin)) as Kubeconfig;
const [{ cluster }] = clusters;
const [{ user }] = users;
const bytes = (base64: string): Buffer => Buffer.from(base64, "base64");
const agent = new Agent({
  keepAlive: true,
  maxSockets: MOST_UNDER_WAY,
  ca: bytes(cluster["certificate-authority-data"]),
  cert: bytes(user["client-certificate-data"]),
  key: bytes(user["client-key-data"]),
});

const acknowledged: number[] = [];
const refused: Record<string, number> = {};
let [lastAt, longestGapMs] = [performance.now(), 0];
let isEnding = false;
process.once("SIGTERM", () => (isEnding = true));

const underWay = new Set<Promise<void>>();
const begunAt = performance.now();
let count = 0;
while (!isEnding) {
  for (const due = ((performance.now() - begunAt) / 1_000) * Number(rate); count < due; count += 1) {
    if (underWay.size >= MOST_UNDER_WAY) refuse("not begun, for others have no answer yet");
    else begin(count);
  }
  await delay(TICK_MS);
}
await Promise.all(underWay);
agent.destroy();
const seconds = (performance.now() - begunAt) / 1_000;
console.log(JSON.stringify({ acknowledged, refused, seconds, longestGapMs }));

function begin(number: number): void {
  const write: Promise<void> = create(`write-${number}`)
    .then((status) => (status === 201 ? acknowledge(number) : refuse(String(status))))
    .catch((error: NodeJS.ErrnoException) => refuse(error.code ?? error.name))
    .finally(() => underWay.delete(write));
  underWay.add(write);
}

function acknowledge(number: number): void {
  const now = performance.now();
  longestGapMs = Math.max(longestGapMs, now - lastAt);
  lastAt = now;
  acknowledged.push(number);
}

function refuse(why: string): void {
  refused[why] = (refused[why] ?? 0) + 1;
}

/** Gives the answer's status once all of it is there. */
function create(name: string): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const url = `${cluster.server}/api/v1/namespaces/${namespace}/configmaps`;
    const headers = { "content-type": "application/json" };
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const asked = request(url, { method: "POST", agent, headers, signal }, (answer) => {
      answer
        .resume()
        .once("end", () => resolve(answer.statusCode))
        .once("error", reject);
    });
    asked.once("error", reject).end(JSON.stringify({ metadata: { name } }));
  });
}
