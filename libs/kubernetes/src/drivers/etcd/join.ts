import { describeError } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import type { JoinServerRequest } from "../../distribution.ts";
import { KubernetesError } from "../../errors.ts";
import { etcdArguments, initialCluster, memberOf, peerUrl, type EtcdMember } from "../../plan/etcd.ts";
import { renderEtcdConfiguration } from "../../render/kubeadm.ts";
import { PATHS } from "../../settings.ts";
import { kubeadm, type Context } from "../context.ts";
import { runEtcdUntil } from "./run.ts";
import { Etcd, KUBEADM_ETCD } from "./etcd.ts";
import { withSecretFile } from "../host/secret-files.ts";
import { installedVersion } from "../kubeadm/version.ts";

const TIMEOUT_MS = 60_000;

/**
 * Adds this machine to etcd: announced as a learner, filled, started, made a voter. Runs beside `kubeadm join`, as soon
 * as that has written keys and manifests.
 *
 * kubeadm's own phase does the same and then waits nine seconds more. A new member publishes its address as an entry of
 * the log and serves clients when it sees that entry come back. But the snapshot by which it gets the log already holds
 * the entry, so it never does, and tries again only after etcd's request time-out (5 s + 2 elections). So the member is
 * filled first, by a process of its own that ends when the snapshot is in; the static pod then finds its data, and
 * publishes at once. All that happens while it has no vote: no quorum depends on it.
 */
export async function joinEtcd(
  context: Context,
  request: JoinServerRequest,
  signal: AbortSignal,
): Promise<void> {
  const { etcd, members } = await firstAnswer(context, request, signal);
  const self = { nodeName: request.nodeName, address: request.meshAddress };
  const old = memberOf(members, self);
  if (old && !old.isLearner) {
    throw new KubernetesError(
      `${self.nodeName} is still an etcd member from an earlier installation; it has to be removed first`,
    );
  }
  await allHealthy(context, etcd, members, old, signal);
  try {
    if (!old) await announce(context, etcd, self, signal);
    const cluster = initialCluster(members, self);
    await fill(context, request, cluster, signal);
    await withSecretFile(
      context,
      "etcd.yaml",
      renderEtcdConfiguration(await installedVersion(context), request, cluster, context.host.patience),
      (path) => kubeadm(context, "etcd", ["init", "phase", "etcd", "local", "--config", path], signal),
    );
    await waitFor(async () => (await etcd.at(KUBEADM_ETCD.url).status(signal)) !== undefined, {
      what: "the local etcd",
      timeoutMs: TIMEOUT_MS * context.host.patience,
      signal,
    });
    await becomeVoter(context, etcd, self, signal);
  } catch (error) {
    await withdrawLearner(context, etcd, self);
    throw error;
  }
}

/** The member list from the first server that answers, as soon as kubeadm has brought the keys to ask with. */
async function firstAnswer(
  context: Context,
  request: JoinServerRequest,
  signal: AbortSignal,
): Promise<{ readonly etcd: Etcd; readonly members: readonly EtcdMember[] }> {
  const urls = request.servers
    .filter(({ nodeName }) => nodeName !== request.nodeName)
    .map(({ address }) => `https://${address}:2379`);
  return waitFor(
    async () => {
      const own = (await hasKeys(context)) ? await Etcd.open(context.host, KUBEADM_ETCD) : undefined;
      for (const url of own ? urls : []) {
        const etcd = (own as Etcd).at(url);
        const members = await etcd.members(signal, 2000).catch(() => undefined);
        if (members) return { etcd, members };
      }
      return undefined;
    },
    {
      what: "keys from kubeadm and a response from another server's etcd",
      timeoutMs: TIMEOUT_MS * context.host.patience,
      everyMs: 50 * context.host.patience,
      signal,
    },
  );
}

/** Whether kubeadm has made all keys: manifests come after them, the scheduler's last. */
async function hasKeys({ host }: Context): Promise<boolean> {
  return (await host.readFile(`${PATHS.manifests}/kube-scheduler.yaml`)) !== undefined;
}

/** A change of members needs the consent of a majority afterwards too, so nobody joins while one is missing. */
async function allHealthy(
  { host }: Context,
  etcd: Etcd,
  members: readonly EtcdMember[],
  except: EtcdMember | undefined,
  signal: AbortSignal,
): Promise<void> {
  for (const member of members) {
    if (member.ID === except?.ID) continue;
    await waitFor(async () => (await etcd.statusOf(member, signal)) !== undefined, {
      what: `a response from etcd member ${member.name} (if it is permanently lost, it has to be removed first)`,
      timeoutMs: 15_000 * host.patience,
      everyMs: 200 * host.patience,
      signal,
    });
  }
}

/**
 * etcd lets nobody in before all voters have been connected to the asked one for 5 s, so it may refuse although each of them
 * answers: one has just come back.
 */
async function announce(
  { host }: Context,
  etcd: Etcd,
  self: { readonly nodeName: string; readonly address: string },
  signal: AbortSignal,
): Promise<void> {
  let isAsked = false;
  await waitFor(
    async () => {
      // The answer to the call before may have been lost.
      if (isAsked && memberOf(await etcd.members(signal), self)) return true;
      isAsked = true;
      await etcd.addLearner(peerUrl(self.address), signal);
      return true;
    },
    {
      what: "etcd to accept a new member",
      timeoutMs: 15_000 * host.patience,
      everyMs: 200 * host.patience,
      signal,
    },
  );
}

/** Runs the member until it has the others' data. */
async function fill(
  context: Context,
  request: JoinServerRequest,
  cluster: string,
  signal: AbortSignal,
): Promise<void> {
  const { host } = context;
  const logPath = `${PATHS.logs}/etcd-join.log`;
  await host.makeFolder(PATHS.etcdFolder, 0o700);
  const args = etcdArguments(request, cluster, context.host.patience);
  // A log short enough to come without a snapshot ends with the second.
  const said = /"msg":"(applied snapshot|ready to serve client requests)"/;
  await runEtcdUntil(context, { args, logPath, said, what: "the other members' data" }, signal);
}

async function becomeVoter(
  { host }: Context,
  etcd: Etcd,
  self: { readonly nodeName: string; readonly address: string },
  signal: AbortSignal,
): Promise<void> {
  await waitFor(
    async () => {
      const member = memberOf(await etcd.members(signal), self);
      if (member?.isLearner) await etcd.promote(member, signal);
      return member !== undefined;
    },
    {
      what: "etcd to promote the learner",
      timeoutMs: TIMEOUT_MS * host.patience,
      everyMs: 100 * host.patience,
      signal,
    },
  );
}

/**
 * A learner that did not get through must not stay: etcd has room for one only. One that has its vote after all goes on,
 * for the others need it; it gives that back when it is wiped. Best effort, the act failed anyway.
 */
async function withdrawLearner(
  context: Context,
  etcd: Etcd,
  self: { readonly nodeName: string; readonly address: string },
): Promise<void> {
  const signal = AbortSignal.timeout(5000);
  try {
    const left = memberOf(await etcd.members(signal), self);
    if (left && !left.isLearner) return;
    // Removed first: it may become a voter at this very moment, and by its manifest that is known later.
    if (left) await etcd.remove(left, signal);
    await context.host.remove(`${PATHS.manifests}/etcd.yaml`);
  } catch (error) {
    context.logger.warn("could not withdraw from etcd", { reason: describeError(error) });
  }
}
