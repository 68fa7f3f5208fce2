/** The lifetime of a self-test: its lock, its time limits and its clean-up. */
import { NAMESPACE } from "@cluster-os/api";
import { unlessConflict, when, type KubeError } from "@cluster-os/kube/error";
import { RESOURCES } from "@cluster-os/kube/resource";
import { CommandError, type Timeouts } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { tryApi, type ApiCall } from "../../cluster/api-call.ts";
import { creating } from "../../cluster/api-objects.ts";
import type { Captured } from "../../cluster/hosts.ts";
import type { Server } from "../../cluster/server.ts";
import { CLAIMS, NAME, nameOf, ownerObject } from "./objects.ts";

const OWNER = { name: NAME, namespace: NAMESPACE };
/** How long the objects outlive a test that was killed. A new test waits longer than this for the lock. */
const LEASE_SECONDS = 60;
const RENEW_POLLS = 20;
const BIND_POLLS = 30;

export interface Session {
  readonly server: Server;
  readonly timeouts: Timeouts;
  /** Of the Job that owns the test's objects. */
  readonly uid: string;
  readonly signal: AbortSignal;
  /** The name of the test's volume, once its claim is bound. */
  readonly findVolume: () => Promise<string | undefined>;
  /** Runs a program on the server, for a limited time. Throws once the session has ended. */
  run(seconds: number, argv: readonly string[], input?: string): Promise<Captured>;
  /** Repeats `attempt` until `isDone` or for a limited time, and returns its last result. */
  poll<T>(seconds: number, attempt: () => Promise<T>, isDone: (result: T) => boolean): Promise<T>;
}

/** Runs `work` as the cluster's only self-test. Removes its jobs and objects when it ends, fails or is interrupted. */
export async function withSession<T>(
  server: Server,
  timeouts: Timeouts,
  interrupt: AbortSignal,
  work: (session: Session) => Promise<T>,
): Promise<T> {
  const { host, context } = server;
  const uid = await lock(server, interrupt);
  const end = new AbortController();
  const signal = AbortSignal.any([interrupt, end.signal]);
  const bounded = (seconds: number, argv: readonly string[], input: string = ""): Promise<Captured> =>
    host.capture(["timeout", "--kill-after=5", String(timeouts.seconds(seconds)), ...argv], { input });
  const cancelJobs = () => bounded(10, ["scancel", "--user=root", `--name=${NAME}`]);
  const findClaim = () =>
    tryCall(server, (client) => client.find(CLAIMS, { name: nameOf(uid, "data"), namespace: NAMESPACE }));
  const session: Session = {
    server,
    timeouts,
    uid,
    signal,
    findVolume: async () => (await findClaim())?.spec?.volumeName,
    run: async (...args) => (signal.throwIfAborted(), bounded(...args)),
    async poll(seconds, attempt, isDone) {
      const deadline = context.clock.now() + timeouts.ms(1000 * seconds);
      for (;;) {
        const result = await attempt();
        if (isDone(result) || context.clock.now() >= deadline) return result;
        await delay(2 * context.pollMs, signal);
      }
    },
  };
  try {
    // The jobs of a test that was killed may still run.
    return await Promise.race([keepAlive(server, uid, signal), cancelJobs().then(() => work(session))]);
  } finally {
    end.abort();
    await cancelJobs();
    // A claim that is deleted before it is bound leaves its empty directory behind.
    for (let polls = 0; polls < BIND_POLLS; polls++) {
      const claim = await findClaim();
      if (!claim || claim.spec?.volumeName) break;
      await delay(context.pollMs);
    }
    await tryCall(server, (client) =>
      client.delete(RESOURCES.job, OWNER, { propagationPolicy: "Background", preconditions: { uid } }),
    );
  }
}

async function lock(server: Server, signal: AbortSignal): Promise<string> {
  const create = creating(RESOURCES.job, ownerObject(LEASE_SECONDS));
  let hasWaited = false;
  const attempt = async (): Promise<string | undefined> => {
    signal.throwIfAborted();
    const owner = await server.call("start the self-test", (client) => unlessConflict(create(client)));
    if (!owner && !hasWaited) server.context.stderr.write("Waiting for another self-test to end ...\n");
    hasWaited = true;
    return owner?.metadata.uid;
  };
  const hint = `wait for it; if none runs: ${server.context.program} kubectl delete job ${NAME} --namespace=${NAMESPACE}`;
  return server.until(attempt, new CommandError("another self-test is running", { hint }));
}

/** Extends the owner's deadline. Rejects when `signal` is aborted or the owner is gone, because the results would then be wrong. */
async function keepAlive(server: Server, uid: string, signal: AbortSignal): Promise<never> {
  const { clock, pollMs, program } = server.context;
  const started = clock.now();
  for (;;) {
    await delay(RENEW_POLLS * pollMs, signal);
    const spec = { activeDeadlineSeconds: Math.ceil((clock.now() - started) / 1000) + LEASE_SECONDS };
    const isLost = (error: KubeError): boolean =>
      error.isNotFound || error.isConflict || error.status === 422;
    const owner = await tryCall(server, (client) =>
      client.patch(RESOURCES.job, OWNER, { metadata: { uid }, spec }).catch(when(isLost, "lost")),
    );
    if (owner === "lost")
      throw new CommandError("the self-test's objects were deleted, or expired while the API was down", {
        hint: `${program} selftest`,
      });
  }
}

/** A failure is no error, because the owner's deadline covers it. */
function tryCall<T>({ host }: Server, call: ApiCall<T>): Promise<T | undefined> {
  return tryApi(host, { what: "update the self-test", timeoutSeconds: 10 }, call).catch(() => undefined);
}
