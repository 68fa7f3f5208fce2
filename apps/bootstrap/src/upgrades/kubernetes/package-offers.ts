import { JoinPackageRequest, type JoinPackage } from "@cluster-os/api";
import { encodeCbor } from "@cluster-os/identity";
import type { Distribution } from "@cluster-os/kubernetes";
import { describeError, type Clock, type Instant } from "@cluster-os/std";
import { parseBody, PeerApiError, type PeerHandler } from "../../peer-api/protocol.ts";

export const JOIN_PACKAGE_TOPIC = "join-package";

/** The pause after a failed attempt, which reads and writes several hundred megabytes. */
export const PACKAGE_RETRY_MS = 300_000;

export interface PackageOffersOptions {
  readonly distribution: Pick<Distribution, "versions">;
  readonly architecture: () => Promise<string>;
  /** Rebuilds the installed package into the package store, and returns its digest. */
  readonly repack: () => Promise<string>;
  readonly isStored: (sha256: string) => boolean;
  readonly clock: Pick<Clock, "now">;
}

type Packed = JoinPackage & { readonly at?: Instant };

/** A server's copy of the cluster's Kubernetes package, for nodes that were installed with another version. */
export class PackageOffers {
  readonly #options: PackageOffersOptions;
  #packed: Packed | undefined;

  constructor(options: PackageOffersOptions) {
    this.#options = options;
  }

  readonly handler: PeerHandler = async (_from, body) =>
    encodeCbor(await this.offer(parseBody(JOIN_PACKAGE_TOPIC, JoinPackageRequest, body)));

  /** Builds the package in the background if the node needs it. Ask again while `isPacking` is set. */
  async offer(node: JoinPackageRequest): Promise<JoinPackage> {
    const { distribution, architecture } = this.#options;
    // The kubelet's version, because kubelets are upgraded only after every API server.
    const { installed, controlPlane, kubelet: version = installed } = await distribution.versions();
    if (controlPlane === undefined) throw new PeerApiError(503, "this node is not a ready server");
    // During an upgrade, a node may already have the new package. The upgrade would wait for it if it could not join.
    if (node.version === version || node.version === installed) return { version: node.version };
    if (node.architecture !== (await architecture()))
      return { version, problem: `no server has the architecture ${node.architecture}` };
    if (installed !== version)
      return { version, problem: `the servers' upgrade to ${installed} is unfinished` };
    const { at: _at, ...offer } = this.#pack(version);
    return offer;
  }

  #pack(version: string): Packed {
    const { repack, isStored, clock } = this.#options;
    const known = this.#packed;
    if (known?.isPacking) return { version, isPacking: true };
    if (known?.version === version) {
      const { sha256, at = 0 } = known;
      if (sha256 === undefined ? clock.now() - at < PACKAGE_RETRY_MS : isStored(sha256)) return known;
    }
    this.#packed = { version, isPacking: true };
    void repack().then(
      (sha256) => (this.#packed = { version, sha256 }),
      (error: unknown) => {
        const problem = `a server could not rebuild its package: ${describeError(error)}`;
        this.#packed = { version, problem, at: clock.now() };
      },
    );
    return this.#packed;
  }
}
