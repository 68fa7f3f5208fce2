/** A node gets the cluster's Kubernetes version before it joins: kubeadm rejects others, and only the package has its images. */
import type { JoinPackage, JoinPackageRequest, Problem, UpgradeOrder } from "@cluster-os/api";
import { nodeName, type NodeId } from "@cluster-os/identity";
import { compareVersions } from "@cluster-os/kubernetes";
import type { Clock } from "@cluster-os/std";
import { PeerApiError } from "../../peer-api/protocol.ts";
import type { KubernetesNodeUpgrade } from "./node-upgrade.ts";
import { PACKAGE_RETRY_MS } from "./package-offers.ts";

/** The releases of Cluster-OS that cannot be asked for their version have no package of this version or a later one. */
const NEWER_THAN_SILENT_SERVERS = "v1.36.0";

export interface JoinVersionOptions {
  /** The name of the Debian package with Kubernetes. */
  readonly package: string;
  readonly installed: () => Promise<JoinPackageRequest>;
  readonly ask: (server: NodeId, request: JoinPackageRequest, signal: AbortSignal) => Promise<JoinPackage>;
  readonly node: Pick<KubernetesNodeUpgrade, "order">;
  readonly clock: Pick<Clock, "now">;
}

export class JoinVersion {
  readonly #options: JoinVersionOptions;
  /** The installation in progress. */
  #order: UpgradeOrder | undefined;
  #problem: string | undefined;

  constructor(options: JoinVersionOptions) {
    this.#options = options;
  }

  /** Why the last attempt to join had to wait for an administrator, if it did. */
  get problems(): readonly Problem[] {
    return this.#problem === undefined ? [] : [{ kind: "kubernetes-version", message: this.#problem }];
  }

  /** Returns whether this node can join now. Otherwise it works toward that, and must be called again. `servers` are ready. */
  async mayJoin(servers: readonly NodeId[], signal: AbortSignal): Promise<boolean> {
    const result = this.#order ? await this.#install(this.#order) : await this.#compare(servers, signal);
    this.#problem = typeof result === "string" ? result : undefined;
    return result === true;
  }

  /** Like {@link mayJoin}, or returns the problem. */
  async #compare(servers: readonly NodeId[], signal: AbortSignal): Promise<boolean | string> {
    const { installed, ask, clock } = this.#options;
    if (servers.length === 0) return false;
    const own = await installed();
    let refusal: JoinPackage | undefined;
    for (const server of servers) {
      const offer = await ask(server, own, signal).catch((error: unknown) => {
        if (error instanceof PeerApiError && [404, 503].includes(error.status)) return error.status;
        throw error;
      });
      if (offer === 404) continue;
      if (typeof offer === "number" || offer.isPacking) return false;
      const { version, sha256 } = offer;
      if (version === own.version) return true;
      // A failed installation is repeated once the request ID has changed.
      const requestId = `join ${Math.floor(clock.now() / PACKAGE_RETRY_MS)}`;
      if (sha256 !== undefined)
        return this.#install({
          part: "package",
          version,
          sha256,
          ask: requestId,
          holders: [nodeName(server)],
        });
      refusal = offer;
    }
    return this.#withoutPackage(own, refusal);
  }

  /** A node with an older version can join, because the leader upgrades it afterwards. */
  #withoutPackage(
    { version, architecture }: JoinPackageRequest,
    refusal: JoinPackage | undefined,
  ): true | string {
    if (!refusal)
      return (
        compareVersions(version, NEWER_THAN_SILENT_SERVERS) < 0 ||
        `this node has Kubernetes ${version}, and cannot get the cluster's older version, because the servers run an older release of Cluster-OS. Run \`cluster-os upgrade BUNDLE\` on a server; this node then joins by itself.`
      );
    return (
      (version !== "" && compareVersions(version, refusal.version) < 0) ||
      `this node cannot join with Kubernetes ${version || "partly installed"}, because the cluster runs ${refusal.version} and ${refusal.problem}. Install ${this.#options.package} with ${refusal.version} for ${architecture} on this node (\`dpkg --install FILE.deb\`), or run \`cluster-os upgrade kubernetes\` on a server; this node then joins by itself.`
    );
  }

  /** Afterwards the versions are compared again, because the cluster may have been upgraded meanwhile. */
  async #install(order: UpgradeOrder): Promise<false | string> {
    const { state, what } = await this.#options.node.order(order);
    this.#order = state === "working" ? order : undefined;
    return (
      state === "failed" &&
      `this node could not install the cluster's Kubernetes ${order.version}: ${what}. It tries again every five minutes; check the free space on its disk.`
    );
  }
}
