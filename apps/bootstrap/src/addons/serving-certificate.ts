import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { RESOURCES, type KubeClient } from "@cluster-os/kube";
import type { ServerAddress } from "@cluster-os/kubernetes";
import { toHex, type Clock, type Logger, type Rng } from "@cluster-os/std";
import { readFileIfExists, writeFileAtomic } from "@cluster-os/std/drivers";
import { SERVING_SIGNER, servingRequest } from "./serving-request.ts";

const REQUESTS = RESOURCES.certificateSigningRequest;
/** The pause after a renewal. With a wrong clock, every new certificate would look due. */
const PAUSE_MS = 600_000;

export interface ServingCertificateOptions {
  /** The kubelet's certificate directory. */
  readonly directory: string;
  readonly clock: Pick<Clock, "now" | "wallTime">;
  readonly rng: Rng;
  readonly logger: Logger;
}

/**
 * Replaces the kubelet's self-signed certificate with one from the cluster's CA, and renews it. The key stays, and the kubelet
 * reloads the file. With the kubelet's own `serverTLSBootstrap`, `kubectl logs` would fail until the request is approved.
 */
export class ServingCertificate {
  readonly #options: ServingCertificateOptions;
  #pending: string | undefined;
  #renewedAt = -Infinity;

  constructor(options: ServingCertificateOptions) {
    this.#options = options;
  }

  /** `kube` has the kubelet's identity. */
  async round(kube: KubeClient, node: ServerAddress, signal: AbortSignal): Promise<void> {
    const { directory, clock, rng, logger } = this.#options;
    const path = join(directory, "kubelet.crt");
    const present = await readFileIfExists(path);
    if (!present || !this.#isDue(new X509Certificate(present), node)) return;
    const key = createPrivateKey(await readFile(join(directory, "kubelet.key")));
    const name = (this.#pending ??= `cluster-os-serving-${node.nodeName}-${toHex(rng.bytes(4))}`);
    const request = await kube.find(REQUESTS, { name }, { signal });
    if (!request) {
      const spec = {
        request: btoa(servingRequest(node, key)),
        signerName: SERVING_SIGNER,
        usages: ["digital signature", "server auth"],
      };
      await kube.create(
        REQUESTS,
        { apiVersion: "certificates.k8s.io/v1", kind: REQUESTS.kind, metadata: { name }, spec },
        { signal },
      );
    }
    if (request?.status?.certificate === undefined) return;
    this.#pending = undefined;
    const pem = atob(request.status.certificate);
    const issued = new X509Certificate(pem);
    // A reset in the meantime gives the kubelet another key, and it would not start with this certificate.
    if (!issued.checkPrivateKey(key)) return;
    await writeFileAtomic(path, pem, { mode: 0o644 });
    this.#renewedAt = clock.now();
    logger.info("installed the kubelet's serving certificate", { validTo: issued.validTo });
  }

  #isDue(certificate: X509Certificate, node: ServerAddress): boolean {
    const { clock } = this.#options;
    const isFromCluster =
      certificate.subject.includes("O=system:nodes") && certificate.checkIP(node.address) !== undefined;
    if (!isFromCluster) return true;
    const [from, to] = [Date.parse(certificate.validFrom), Date.parse(certificate.validTo)];
    const isFresh = from <= clock.wallTime() && clock.wallTime() < to - (to - from) / 3;
    return !isFresh && clock.now() - this.#renewedAt > PAUSE_MS;
  }
}
