import type { Distribution } from "../../distribution.ts";
import { KubernetesError } from "../../errors.ts";
import { PROVIDERS } from "../../plan/choice.ts";
import { PATHS, UNITS } from "../../settings.ts";
import { renderKubeletEnvironment } from "../../render/kubelet.ts";
import { flush } from "../host/flush.ts";
import { HostRepair } from "../repair/host-repair.ts";
import { ShutdownPods } from "../repair/shutdown-pods.ts";
import { certificateState, renewCertificates } from "./certificates.ts";
import { systemctl } from "../host/programs.ts";
import { chooseCorruptionCheck } from "./corruption-check.ts";
import { issueKubeconfig, mintCredentials } from "./credentials.ts";
import { Etcd, KUBEADM_ETCD, saveSnapshot } from "../etcd/etcd.ts";
import { halt } from "./halt.ts";
import { initServer, joinServer, joinWorker, promote } from "./join.ts";
import { endReadmission, kubeletAccess, readmit } from "./kubelet-access.ts";
import { removeFailedServer, demote, removeMember, removeVoter } from "./leave.ts";
import { configureKubeadmHost, prepareRuntime } from "./host-setup.ts";
import { reclaimSpace } from "../etcd/reclaim-space.ts";
import { createContext, RESET_TIMEOUT_MS, type DistributionOptions } from "../options.ts";
import { reset, withdraw } from "./reset.ts";
import { restore } from "./restore.ts";
import { archiveControlPlane } from "./archive.ts";
import { detectKubeadmRole, readStatus } from "../status.ts";
import { loadImages, readVersions, upgrade } from "./upgrade.ts";
import { timeoutsOf } from "../host/timeouts.ts";

/** Creates the kubeadm driver for upstream Kubernetes: static pods on servers, and a kubelet and a balancer on every node. */
export function kubeadmDistribution(options: DistributionOptions): Distribution {
  const context = createContext(options, prepareRuntime);
  const { balancer, prepare } = context;
  const shutdownPods = new ShutdownPods(context);
  const repair = new HostRepair(context, {
    units: () => Promise.resolve([UNITS.containerd, UNITS.balancer, UNITS.kubelet]),
    files: ({ nodeName }) =>
      Promise.resolve({ [PATHS.kubeletEnvironment]: renderKubeletEnvironment(nodeName) }),
  });
  return {
    name: "kubeadm",
    package: PROVIDERS.kubeadm.package,
    versions: () => readVersions(context),
    prepare,
    initServer: (request, signal) => initServer(context, request, signal),
    joinServer: (request, signal) => joinServer(context, request, signal),
    joinWorker: (request, signal) => joinWorker(context, request, signal),
    repair: (openPorts, signal, mayLackRules) => repair.reconcile(openPorts, signal, mayLackRules),
    nameservers: async () => (await context.host.inspect()).nameservers,
    promote: (request, signal) => promote(context, request, signal),
    demote: (signal) => demote(context, signal),
    removeMember: (nodeName, signal) => removeMember(context, nodeName, signal),
    bury: (failed, signal) => removeFailedServer(context, failed, signal),
    removeVoter: (nodeName, signal) => removeVoter(context, nodeName, signal),
    setAside: (signal) => archiveControlPlane(context, signal),
    makeRoom: async (signal) => {
      const etcd = await Etcd.open(context.host, KUBEADM_ETCD);
      if (etcd) await reclaimSpace(etcd, context.logger, signal);
    },
    snapshot: (path, signal) => saveSnapshot(context, KUBEADM_ETCD, path, signal),
    restore: (request, signal) => restore(context, request, signal),
    setServers: (placement) => balancer.configure(placement, timeoutsOf(options.host).signal(30_000)),
    credentials: (role, signal) => mintCredentials(context, role, signal),
    certificates: () => certificateState(context),
    renewCertificates: (signal) => renewCertificates(context, signal),
    kubeletAccess: () => kubeletAccess(context),
    readmit: (request, signal) => readmit(context, request, signal),
    endReadmission: () => endReadmission(context),
    flush: () => flush(context),
    removeShutdownPods: (signal) => shutdownPods.reconcile(signal),
    registerAnew: (signal) => systemctl(context, "restart", UNITS.kubelet, signal),
    loadImages: (signal) => loadImages(context, signal),
    upgrade: (component, signal) => upgrade(context, component, signal),
    status: async (signal) => readStatus(context, await detectKubeadmRole(context), signal),
    withdraw: (servers, signal) => withdraw(context, servers, signal),
    reset: (signal) => reset(context, timeoutsOf(options.host).signal(RESET_TIMEOUT_MS, signal)),
    halt: (signal) => halt(context, signal),
    adminKubeconfig: () => PATHS.adminKubeconfig,
    issueKubeconfig: (request, signal) => issueKubeconfig(context, request, signal),
    resume: async (placement, signal) => {
      if ((await detectKubeadmRole(context)).kind === "none") {
        throw new KubernetesError("nothing to resume: Kubernetes was not set up on this node, or was reset");
      }
      await prepare(signal);
      await configureKubeadmHost(context, placement, signal);
      await balancer.configure(placement, signal);
      await chooseCorruptionCheck(context, placement, signal);
      await systemctl(context, "start", UNITS.kubelet, signal);
    },
  };
}
