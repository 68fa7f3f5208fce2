import type { AuditEvent } from "@cluster-os/admission";
import type { AutopilotPolicy } from "@cluster-os/election";
import { nodeName, type NodeId } from "@cluster-os/identity";
import { anyOf, distinct, Notifier } from "@cluster-os/reconcile";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import {
  CREDENTIALS_TOPIC,
  credentialsHandler,
  JOIN_DONE_TOPIC,
  joinDoneHandler,
} from "../kubernetes/credentials.ts";
import { autopilotNodes, namedMembers } from "../kubernetes/observe.ts";
import { REGISTER_TOPIC } from "../kubernetes/registration.ts";
import { STEP_DOWN_TOPIC, stepDownHandler } from "../kubernetes/step-down.ts";
import { certificateOfAgent } from "../local-api/agent-certificate.ts";
import { admissionHandlers } from "../local-api/admission-handlers.ts";
import type { Module, ModuleContext } from "../module.ts";
import { otherClustersOf, trustOf } from "../protocol/trust.ts";
import type { Trust } from "../server/admission/admission-service.ts";
import { autopilotPolicy } from "../server/autopilot/policy.ts";
import { CERTIFICATE_TOPIC, certificateHandler } from "../server/certificates/certificate-handler.ts";
import { ControlPlane } from "../server/control-plane.ts";
import { Returns } from "../server/returns.ts";
import { mayRollBack } from "../upgrades/release/dpkg-installer.ts";
import { StatusProbe } from "./status-probe.ts";

/** The leader renews its Lease in each pass, so a ready server keeps this period. */
const LEASE_MS = 2_000;
const REGISTER_MS = 10_000;

export interface ControlPlaneModule extends Module {
  readonly controlPlane: ControlPlane;
  readonly trust: Trust;
  readonly probe: StatusProbe;
}

/** Runs a server's tasks: node admission, autopilot, the cluster's objects, and credentials for other nodes. */
export function controlPlaneModule(context: ModuleContext): ControlPlaneModule {
  const { self, protocol, feed, view, viewChanged, description, peers, timeouts } = context;
  const { distribution, settings, config, clusterSettings, clock, rng, logger } = context;
  const requests = new Notifier();
  const trust = trustOf(protocol, { feed, changed: requests.notify });
  const probe = new StatusProbe(distribution);
  const isReady = (): boolean =>
    description.isReady && description.current.role === "server" && view.isServer(self);
  const policy = (): AutopilotPolicy => autopilotPolicy(clusterSettings.current, timeouts);
  const returns = new Returns(view);
  const controlPlane = new ControlPlane({
    distribution,
    view,
    self,
    kubeconfigPath: settings.kubeconfigPath,
    manifestsPath: settings.manifestsPath,
    mayRollBack,
    isReady,
    awaited: () => returns.awaited,
    requestRegistration: async (to) => {
      const address = view.find(to)?.meshAddress;
      if (address === undefined) return;
      const signal = timeouts.signal(REGISTER_MS);
      await peers.request({ to, address, topic: REGISTER_TOPIC, body: new Uint8Array(), signal });
    },
    trust,
    settings: clusterSettings,
    users: config.users,
    otherClusters: otherClustersOf(protocol, { feed }),
    timeouts,
    autopilot: {
      policy,
      isZoneAware: () => clusterSettings.current.servers.zones === "Spread",
      etcdMembers: (signal) => namedMembers(probe, view, signal),
      blocker: () => view.versionBlocker() ?? returns.blocker(view.servers),
      nodes: () => autopilotNodes(view),
      nodeIdOf: (name) => view.roster().find(({ nodeId }) => nodeName(nodeId) === name)?.nodeId,
      known: () => ({ epoch: view.rolesEpoch, servers: view.servers }),
      publish: ({ epoch, servers, decidedAt }) => feed({ kind: "roles", epoch, servers, decidedAt }),
    },
    clock,
    rng,
    logger: logger.child({ part: "control-plane" }),
  });
  const issuer = { kube: () => controlPlane.kube, rng, timeouts };
  const server = {
    distribution,
    slot: () => controlPlane.slot,
    members: (signal: AbortSignal) => namedMembers(probe, view, signal),
    servers: () => view.servers,
    rolesEpoch: () => view.rolesEpoch,
    record: (event: AuditEvent, by: NodeId) => controlPlane.record(event, { by: nodeName(by) }),
  };
  return {
    controlPlane,
    trust,
    probe,
    loops: [
      {
        name: "control-plane",
        triggers: [requests.trigger, distinct(anyOf(description.changed, viewChanged), isReady)],
        round: async (signal) => {
          returns.update(clock.now(), policy().graceMs);
          await probe.watch(() => controlPlane.round(signal));
          return isReady() ? timeouts.ms(LEASE_MS) : RESYNC_MS;
        },
      },
    ],
    peerHandlers: {
      [CREDENTIALS_TOPIC]: credentialsHandler({
        ...server,
        epoch: () => view.epoch.epoch,
        authoritySeed: trust.authoritySeed,
      }),
      [STEP_DOWN_TOPIC]: stepDownHandler(server),
      [JOIN_DONE_TOPIC]: joinDoneHandler(server.slot),
      [CERTIFICATE_TOPIC]: certificateHandler(issuer),
    },
    routes: {
      ...admissionHandlers({
        admission: () => controlPlane.admission,
        protocol,
        configuredKey: config.joinKey,
        decidedBy: `cluster-os on ${nodeName(self)}`,
        changed: requests.notify,
        clock,
      }),
      agentCertificate: ({ csrPem }, signal) =>
        certificateOfAgent({ self, view, issuer, peers, csrPem, signal }),
    },
    onEffect: (effect) => {
      if (effect.kind !== "application") return;
      controlPlane.requestJoin(effect.applicant.nodeId, effect.applicant.hasJoinKey);
      requests.notify();
    },
  };
}
