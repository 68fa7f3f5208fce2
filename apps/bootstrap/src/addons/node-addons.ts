import { existsSync } from "node:fs";
import { JUPYTER_PACKAGE_PATH, KUBELET_KUBECONFIGS } from "@cluster-os/api";
import { nodeName } from "@cluster-os/identity";
import type { KubeClient } from "@cluster-os/kube";
import { anyOf, type Trigger } from "@cluster-os/reconcile";
import type { DaemonOptions } from "../daemon-options.ts";
import type { FirewallModule } from "../firewall/module.ts";
import { underlayAddresses } from "../host/inventory.ts";
import { approveServingRequests, publishAddressPlan } from "../server/addon-support.ts";
import type { ControlPlane } from "../server/control-plane.ts";
import type { View } from "../view.ts";
import { openKube } from "../server/kube.ts";
import { describeLan, LanObjects } from "./lan.ts";
import { ServingCertificate } from "./serving-certificate.ts";

export interface NodeAddonsOptions {
  readonly daemon: DaemonOptions;
  readonly firewall: FirewallModule;
  readonly controlPlane: ControlPlane;
  readonly isReady: () => boolean;
  readonly view: View;
}

/** What bootstrap does for LoadBalancer Services, NetworkPolicies and metrics-server. */
export class NodeAddons {
  readonly #options: NodeAddonsOptions;
  readonly #certificate: ServingCertificate;
  readonly #lan: LanObjects;
  #kube: KubeClient | undefined;
  /** Fires after an object that a pass reads from the API has changed. */
  readonly changed: Trigger;

  constructor(options: NodeAddonsOptions) {
    this.#options = options;
    this.#certificate = new ServingCertificate({ ...options.daemon, directory: "/var/lib/kubelet/pki" });
    this.#lan = new LanObjects(options.daemon, nodeName(options.daemon.keys.identity.nodeId));
    const { addressPlan, servingRequests } = options.controlPlane.watches;
    this.changed = anyOf(this.#lan.changed, addressPlan.changed, servingRequests.changed);
  }

  /** The watches run until `signal` is aborted, or a pass finds that Kubernetes is not ready. */
  async round(signal: AbortSignal): Promise<void> {
    // Adding the same listener again has no effect.
    signal.addEventListener("abort", this.#close);
    if (!this.#options.isReady()) return this.#close();
    try {
      await this.#asKubelet(signal);
    } finally {
      await this.#asLeader();
    }
  }

  readonly #close = (): void => {
    this.#lan.stop();
    this.#kube?.[Symbol.dispose]();
    this.#kube = undefined;
  };

  async #asLeader(): Promise<void> {
    const { controlPlane, view } = this.#options;
    const { kube, leads, watches } = controlPlane;
    if (!kube || !leads || !view.addressPlan) return;
    await publishAddressPlan(kube, watches, view.addressPlan);
    await approveServingRequests(kube, watches, () => view.nodeAddresses());
  }

  /** Uses the kubelet's identity, because bootstrap has none of its own on a worker. */
  async #asKubelet(signal: AbortSignal): Promise<void> {
    const { daemon, firewall } = this.#options;
    const { config, distribution, keys } = daemon;
    const address = this.#options.view.selfAddress;
    const kubeconfig = KUBELET_KUBECONFIGS[distribution.name === "k3s" ? "k3s" : "kubeadm"];
    if (address === undefined || !existsSync(kubeconfig)) return;
    const name = nodeName(keys.identity.nodeId);
    const kube = (this.#kube ??= await openKube(kubeconfig, daemon.timeouts));
    try {
      signal.throwIfAborted();
      this.#lan.start(kube);
      const lan = describeLan(config, {
        addresses: underlayAddresses(),
        hasHub: existsSync(JUPYTER_PACKAGE_PATH),
        ...(await firewall.controller.hostPorts()),
      });
      await this.#lan.publish(kube, lan, signal);
      await firewall.setLoadBalancerPorts(await this.#lan.loadBalancerPorts(kube, signal));
      // k3s gives its kubelet a certificate from the cluster's CA.
      if (distribution.name === "kubeadm")
        await this.#certificate.round(kube, { nodeName: name, address }, signal);
    } catch (error) {
      // The kubelet may have new credentials.
      this.#close();
      throw error;
    }
  }
}
