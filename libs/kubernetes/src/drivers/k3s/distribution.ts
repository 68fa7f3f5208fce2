import type { Distribution } from "../../distribution.ts";
import { K3S } from "../../k3s-settings.ts";
import { PROVIDERS } from "../../plan/choice.ts";
import { renderResolvConf } from "../../render/k3s.ts";
import { PATHS, UNITS } from "../../settings.ts";
import { saveSnapshot } from "../etcd/etcd.ts";
import { reclaimSpace } from "../etcd/reclaim-space.ts";
import { createContext, RESET_TIMEOUT_MS, type DistributionOptions } from "../options.ts";
import { readPlacement } from "../kubeadm/host-setup.ts";
import { flush } from "../host/flush.ts";
import { HostRepair } from "../repair/host-repair.ts";
import { ShutdownPods } from "../repair/shutdown-pods.ts";
import { readStatus } from "../status.ts";
import { endReadmission, kubeletAccess, readmit } from "./agent-access.ts";
import { certificateState, renewCertificates } from "./certificates.ts";
import { issueKubeconfig, mintCredentials } from "./credentials.ts";
import { initServer, joinServer, joinWorker, promote } from "./join.ts";
import { removeFailedServer, demote, removeMember, removeVoter } from "./leave.ts";
import { detectK3sRole, openEtcd, prepareK3s, refreshAccess } from "./host-setup.ts";
import { halt, reset, withdraw } from "./reset.ts";
import { registerAgain, restart, resume } from "./restart.ts";
import { restore } from "./restore.ts";
import { archiveControlPlane } from "./archive.ts";
import { isRestartPending } from "./unit.ts";
import { readVersions, upgrade } from "./upgrade.ts";
import { timeoutsOf } from "../host/timeouts.ts";

/** Creates the k3s driver. k3s is one binary that runs as a server or an agent, with an embedded container runtime and etcd. */
export function k3sDistribution(options: DistributionOptions): Distribution {
  const context = createContext(options, prepareK3s);
  const shutdownPods = new ShutdownPods(context);
  const repair = new HostRepair(context, {
    units: async () => [UNITS.balancer, (await detectK3sRole(context)).unit],
    files: async () => ({ [K3S.resolvConf]: renderResolvConf(await context.host.inspect()) }),
  });
  return {
    name: "k3s",
    package: PROVIDERS.k3s.package,
    versions: () => readVersions(context),
    prepare: context.prepare,
    initServer: (request, signal) => initServer(context, request, signal),
    joinServer: (request, signal) => joinServer(context, request, signal),
    joinWorker: (request, signal) => joinWorker(context, request, signal),
    repair: (openPorts, signal, mayLackRules) =>
      repair.reconcile(openPorts, signal, mayLackRules).then(() => refreshAccess(context)),
    nameservers: async () => (await context.host.inspect()).nameservers,
    promote: (request, signal) => promote(context, request, signal),
    demote: (signal) => demote(context, signal),
    removeMember: (nodeName, signal) => removeMember(context, nodeName, signal),
    bury: (lost, signal) => removeFailedServer(context, lost, signal),
    removeVoter: (nodeName, signal) => removeVoter(context, nodeName, signal),
    setAside: (signal) => archiveControlPlane(context, signal),
    makeRoom: async (signal) =>
      reclaimSpace(await openEtcd(context, await readPlacement(context)), context.logger, signal),
    snapshot: async (path, signal) =>
      saveSnapshot(context, (await detectK3sRole(context)).etcd, path, signal),
    restore: (request, signal) => restore(context, request, signal),
    setServers: (placement) => context.balancer.configure(placement, timeoutsOf(options.host).signal(30_000)),
    credentials: (role, signal) => mintCredentials(context, role, signal),
    certificates: () => certificateState(context),
    renewCertificates: (signal) => renewCertificates(context, signal),
    isRestartPending: () => isRestartPending(context),
    restart: (signal) => restart(context, signal),
    kubeletAccess: () => kubeletAccess(context),
    readmit: (request, signal) => readmit(context, request, signal),
    endReadmission: () => endReadmission(context),
    flush: () => flush(context),
    removeShutdownPods: (signal) => shutdownPods.reconcile(signal),
    registerAnew: (signal) => registerAgain(context, signal),
    loadImages: (signal) => prepareK3s(context, signal),
    upgrade: (component, signal) => upgrade(context, component, signal),
    status: async (signal) => readStatus(context, await detectK3sRole(context), signal),
    withdraw: (servers, signal) => withdraw(context, servers, signal),
    reset: (signal) => reset(context, timeoutsOf(options.host).signal(RESET_TIMEOUT_MS, signal)),
    halt: (signal) => halt(context, signal),
    adminKubeconfig: () => PATHS.adminKubeconfig,
    issueKubeconfig: (request, signal) => issueKubeconfig(context, request, signal),
    resume: (placement, signal) => resume(context, placement, signal),
  };
}
