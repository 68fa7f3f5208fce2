import { createPrivateKey, X509Certificate } from "node:crypto";
import { AGENTS_GROUP, agentUser, type AgentCertificateResponse } from "@cluster-os/api";
import { KubeError } from "@cluster-os/kube";
import { Notifier, type Trigger } from "@cluster-os/reconcile";
import { invariant, type Clock, type Instant, type Logger, type Rng } from "@cluster-os/std";
import { requestCertificate } from "@cluster-os/std/drivers";
import { renewalDelayMs } from "./certificate/renewal.ts";
import type { AgentKube } from "./kube.ts";

/** The credentials of this node's agent for the Kubernetes API. They are never written to disk. */
export interface Credentials {
  readonly server: string;
  readonly caPem: string;
  readonly certificatePem: string;
  readonly keyPem: string;
  readonly nodeName: string;
}

export interface AccessOptions {
  /** Queries bootstrap for this node's name. */
  readonly nodeName: (signal: AbortSignal) => Promise<string>;
  readonly issueCertificate: (csrPem: string, signal: AbortSignal) => Promise<AgentCertificateResponse>;
  readonly openKube: (credentials: Credentials) => AgentKube;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

/**
 * Provides access to the Kubernetes API, and renews the client certificate, which is valid for at most an hour. A certificate that
 * the API server rejects is replaced at once.
 */
export class Access implements Disposable {
  readonly #options: AccessOptions;
  readonly #opened = Promise.withResolvers<void>();
  #kube: AgentKube | undefined;
  #credentials: Credentials | undefined;
  #renewAt: Instant = 0;
  readonly #rejections = new Notifier();
  /** Fires when the API server rejects the current certificate. */
  readonly rejected: Trigger = this.#rejections.trigger;

  constructor(options: AccessOptions) {
    this.#options = options;
  }

  /** The current credentials; undefined before the first certificate. */
  get credentials(): Credentials | undefined {
    return this.#credentials;
  }

  /** Gets a certificate if there is none or its renewal is due. Returns the milliseconds until the next renewal. */
  async reconcile(signal: AbortSignal): Promise<number> {
    const { clock } = this.#options;
    if (!this.#kube || clock.now() >= this.#renewAt) {
      const previous = this.#kube;
      this.#kube = await this.#renew(signal);
      this.#opened.resolve();
      previous?.[Symbol.dispose]();
    }
    return this.#renewAt - clock.now();
  }

  /** Resolves when API access is first available, or `signal` is aborted. */
  async opened(signal: AbortSignal): Promise<void> {
    // A past abort is not signaled again, and a promise that never settles makes the process exit with an error.
    if (signal.aborted) return;
    const aborted = new Promise<void>((resolve) =>
      signal.addEventListener("abort", () => resolve(), { once: true }),
    );
    await Promise.race([this.#opened.promise, aborted]);
  }

  /** Runs `action` with the API. */
  async use<T>(action: (kube: AgentKube) => Promise<T>): Promise<T> {
    const kube = this.#kube;
    invariant(kube, "the API client was used before it was opened");
    try {
      return await action(kube);
    } catch (error) {
      // Another pass may have replaced the rejected certificate already.
      if (error instanceof KubeError && error.isUnauthorized && this.#kube === kube) {
        this.#renewAt = 0;
        this.#rejections.notify();
      }
      throw error;
    }
  }

  [Symbol.dispose](): void {
    this.#kube?.[Symbol.dispose]();
  }

  async #renew(signal: AbortSignal): Promise<AgentKube> {
    const { nodeName, issueCertificate, openKube, clock, rng, logger } = this.#options;
    const name = await nodeName(signal);
    const { keyPem, csrPem } = requestCertificate({
      commonName: agentUser(name),
      organizations: [AGENTS_GROUP],
    });
    const response = await issueCertificate(csrPem, signal);
    checkCertificate(response.certificatePem, name, keyPem);
    const validity = { receivedAt: clock.wallTime(), expiresAt: response.expiresAt };
    const renewInMs = renewalDelayMs(validity, rng);
    // Uses the monotonic clock, so that a step of the wall clock does not delay the renewal.
    this.#renewAt = clock.now() + renewInMs;
    logger.info("obtained a client certificate", {
      node: name,
      server: response.server,
      renewInSeconds: Math.round(renewInMs / 1000),
    });
    const { server, caPem, certificatePem } = response;
    this.#credentials = { server, caPem, certificatePem, keyPem, nodeName: name };
    return openKube(this.#credentials);
  }
}

/** Rejects a certificate for another subject or key, which would otherwise cause obscure errors later. */
export function checkCertificate(certificatePem: string, nodeName: string, keyPem: string): void {
  const certificate = new X509Certificate(certificatePem);
  const user = /^CN=(.*)$/m.exec(certificate.subject)?.[1];
  if (user !== agentUser(nodeName))
    throw new Error(`the certificate is for ${user ?? "an unnamed user"}, not for ${agentUser(nodeName)}`);
  if (!certificate.checkPrivateKey(createPrivateKey(keyPem)))
    throw new Error("the certificate is for another key than the requested one");
}
