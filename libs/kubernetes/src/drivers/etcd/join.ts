import { describeError } from "@cluster-os/std";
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
import { pollOn, timeoutsOf } from "../host/timeouts.ts";

const TIMEOUT_MS = 60_000;

/**
 * Adds this node to etcd: adds it as a learner, lets it catch up, starts its pod and promotes it. Runs concurrently with `kubeadm
 * join`, as soon as that has written the keys and manifests.
 *
 * kubeadm's own phase does the same but takes nine seconds longer. A new member publishes its address as a log entry, and serves
 * clients once it applies that entry. The snapshot that it receives already contains the entry, so the member never sees it, and
 * retries only after etcd's request timeout (5 s + 2 election timeouts). To avoid this, a temporary etcd process receives the
 * snapshot and is then stopped. The static pod finds the data and publishes at once. The member is a learner during all of this,
 * so the quorum does not depend on it.
 */
export async function joinEtcd(
  context: Context,
  request: JoinServerRequest,
  signal: AbortSignal,
): Promise<void> {
  const { etcd, members } = await firstReachableMember(context, request, signal);
  const self = { nodeName: request.nodeName, address: request.meshAddress };
  const old = memberOf(members, self);
  if (old && !old.isLearner) {
    throw new KubernetesError(
      `${self.nodeName} is still an etcd member from an earlier installation; it has to be removed first`,
    );
  }
  await waitForHealthyMembers(context, etcd, members, old, signal);
  try {
    if (!old) await addLearner(context, etcd, self, signal);
    const cluster = initialCluster(members, self);
    await catchUp(context, request, cluster, signal);
    await withSecretFile(
      context,
      "etcd.yaml",
      renderEtcdConfiguration(await installedVersion(context), request, cluster, timeoutsOf(context.host)),
      (path) => kubeadm(context, "etcd", ["init", "phase", "etcd", "local", "--config", path], signal),
    );
    await pollOn(context.host, async () => (await etcd.at(KUBEADM_ETCD.url).status(signal)) !== undefined, {
      what: "the local etcd",
      timeoutMs: TIMEOUT_MS,
      signal,
    });
    await becomeVoter(context, etcd, self, signal);
  } catch (error) {
    await withdrawLearner(context, etcd, self);
    throw error;
  }
}

/** Waits for kubeadm to write the client keys, then returns the member list from the first server that responds. */
async function firstReachableMember(
  context: Context,
  request: JoinServerRequest,
  signal: AbortSignal,
): Promise<{ readonly etcd: Etcd; readonly members: readonly EtcdMember[] }> {
  const urls = request.servers
    .filter(({ nodeName }) => nodeName !== request.nodeName)
    .map(({ address }) => `https://${address}:2379`);
  return pollOn(
    context.host,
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
      timeoutMs: TIMEOUT_MS,
      everyMs: 50,
      signal,
    },
  );
}

/** Returns whether kubeadm has written all keys. It writes the manifests after the keys, and the scheduler's last. */
async function hasKeys({ host }: Context): Promise<boolean> {
  return (await host.readFile(`${PATHS.manifests}/kube-scheduler.yaml`)) !== undefined;
}

/** Waits for all members to be healthy. The cluster needs a quorum after the change too, so no node joins while one is down. */
async function waitForHealthyMembers(
  { host }: Context,
  etcd: Etcd,
  members: readonly EtcdMember[],
  except: EtcdMember | undefined,
  signal: AbortSignal,
): Promise<void> {
  for (const member of members) {
    if (member.ID === except?.ID) continue;
    await pollOn(host, async () => (await etcd.statusOf(member, signal)) !== undefined, {
      what: `a response from etcd member ${member.name} (if it is permanently lost, it has to be removed first)`,
      timeoutMs: 15_000,
      everyMs: 200,
      signal,
    });
  }
}

/**
 * Adds the learner, with retries. etcd rejects a new member until all voters have been connected to the queried member for 5 s,
 * so the request can fail just after a voter has returned, although all voters respond.
 */
async function addLearner(
  { host }: Context,
  etcd: Etcd,
  self: { readonly nodeName: string; readonly address: string },
  signal: AbortSignal,
): Promise<void> {
  let wasRequested = false;
  await pollOn(
    host,
    async () => {
      // The response to the previous attempt may have been lost.
      if (wasRequested && memberOf(await etcd.members(signal), self)) return true;
      wasRequested = true;
      await etcd.addLearner(peerUrl(self.address), signal);
      return true;
    },
    {
      what: "etcd to accept a new member",
      timeoutMs: 15_000,
      everyMs: 200,
      signal,
    },
  );
}

/** Runs a temporary etcd process until it has replicated the cluster's data. */
async function catchUp(
  context: Context,
  request: JoinServerRequest,
  cluster: string,
  signal: AbortSignal,
): Promise<void> {
  const { host } = context;
  const logPath = `${PATHS.logs}/etcd-join.log`;
  await host.makeFolder(PATHS.etcdDirectory, 0o700);
  const args = etcdArguments(request, cluster, timeoutsOf(context.host));
  // The second message appears if the log is short enough to be replicated without a snapshot.
  const donePattern = /"msg":"(applied snapshot|ready to serve client requests)"/;
  await runEtcdUntil(context, { args, logPath, donePattern, what: "the other members' data" }, signal);
}

async function becomeVoter(
  { host }: Context,
  etcd: Etcd,
  self: { readonly nodeName: string; readonly address: string },
  signal: AbortSignal,
): Promise<void> {
  await pollOn(
    host,
    async () => {
      const member = memberOf(await etcd.members(signal), self);
      if (member?.isLearner) await etcd.promote(member, signal);
      return member !== undefined;
    },
    {
      what: "etcd to promote the learner",
      timeoutMs: TIMEOUT_MS,
      everyMs: 100,
      signal,
    },
  );
}

/**
 * Removes the learner after a failed join, because etcd allows only one. A member that was already promoted keeps running,
 * because the quorum needs it; `withdrawMember` removes it before the reset. Best effort: the join has already failed.
 */
async function withdrawLearner(
  context: Context,
  etcd: Etcd,
  self: { readonly nodeName: string; readonly address: string },
): Promise<void> {
  const signal = timeoutsOf(context.host).signal(5000);
  try {
    const left = memberOf(await etcd.members(signal), self);
    if (left && !left.isLearner) return;
    // Remove the member before its manifest. It may be promoted at this moment, and `withdraw` detects that by the manifest.
    if (left) await etcd.remove(left, signal);
    await context.host.remove(`${PATHS.manifests}/etcd.yaml`);
  } catch (error) {
    context.logger.warn("could not withdraw from etcd", { reason: describeError(error) });
  }
}
