import { randomBytes } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import {
  encodeSecretJson,
  FRONT_DOOR_CA_SECRET,
  FRONT_DOOR_KEY,
  FRONT_DOOR_SECRET,
  FrontDoorSpec,
  JUPYTERHUB_NAME,
  JUPYTERHUB_NAMESPACE,
  JUPYTERHUB_OPERATOR_NAME,
  MANAGED_BY,
  NAMESPACE,
  parseSecretJson,
  type CertifiedKey,
  type JupyterHubObject,
} from "@cluster-os/api";
import { RESOURCES, when, type Secret } from "@cluster-os/kube";
import { z } from "zod";
import type { JupyterContext } from "../context.ts";
import { createAuthority } from "./authority.ts";
import { planCertificates } from "./certificates.ts";
import { certifiedAddresses, chooseAnnouncers, doorNodeOf, frontDoorCondition } from "./nodes.ts";
import type { FrontDoorReport, FrontDoorReporter } from "./report.ts";

const PROXY = { namespace: JUPYTERHUB_NAMESPACE, name: "proxy-public" };
const ProxyService = z.object({ spec: z.object({ clusterIP: z.ipv4() }) });
const PROXY_PORT = 80;

export type TlsContext = Pick<JupyterContext, "client" | "jupyterHubs" | "clusterNodes" | "clock" | "logger">;

/** Keeps the CA and the Secret from which every node runs its front door. */
export class FrontDoorReconciler implements FrontDoorReporter {
  readonly #context: TlsContext;
  readonly #listeners: (() => void)[] = [];
  #report: FrontDoorReport | undefined;

  constructor(context: TlsContext) {
    this.#context = context;
  }

  get report(): FrontDoorReport | undefined {
    return this.#report;
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  async reconcile(signal: AbortSignal): Promise<void> {
    const hub = this.#context.jupyterHubs.store.get(JUPYTERHUB_NAME);
    const isWanted = hub !== undefined && hub.metadata.deletionTimestamp === undefined;
    if (!isWanted) await this.#close(signal);
    const report = isWanted ? await this.#publish(hub, signal) : undefined;
    if (isDeepStrictEqual(report, this.#report)) return;
    this.#report = report;
    for (const listener of this.#listeners) listener();
  }

  async #publish(hub: JupyterHubObject, signal: AbortSignal): Promise<FrontDoorReport> {
    const { client, clusterNodes, clock, logger } = this.#context;
    const tls = hub.spec?.tls;
    // The operator has no permissions in the hub's namespace until it has prepared the first release.
    const forbidden = when(({ isForbidden }) => isForbidden, undefined);
    const [authority, secret, siteSecret, service] = await Promise.all([
      this.#authority(signal),
      client.find(RESOURCES.secret, { namespace: NAMESPACE, name: FRONT_DOOR_SECRET }, { signal }),
      tls &&
        client
          .find(RESOURCES.secret, { namespace: JUPYTERHUB_NAMESPACE, name: tls.secretName }, { signal })
          .catch(forbidden),
      client.find(RESOURCES.service, PROXY, { signal }).catch(forbidden),
    ]);
    const published = parseSecretJson(FrontDoorSpec, secret?.data?.[FRONT_DOOR_KEY]);
    const nodes = clusterNodes.store.list().flatMap((node) => doorNodeOf(node) ?? []);
    const { condition, ...certificates } = planCertificates({
      authority,
      tls,
      siteSecret: siteSecret && pairOf(siteSecret),
      published,
      addresses: certifiedAddresses(nodes),
      nowMs: clock.wallTime(),
    });
    const address = ProxyService.safeParse(service).data?.spec.clusterIP ?? published?.backend?.address;
    const spec: FrontDoorSpec = {
      version: 1,
      ...certificates,
      ...(address !== undefined && { backend: { address, port: PROXY_PORT } }),
      addressKey: published?.addressKey ?? randomBytes(32).toString("base64"),
      announcers: chooseAnnouncers(nodes),
    };
    if (
      !isDeepStrictEqual(spec, published) ||
      secret?.metadata.ownerReferences?.[0]?.uid !== hub.metadata.uid
    ) {
      await this.#apply(frontDoorSecret(spec, hub), signal);
      logger.info("published the front door", {
        url: spec.url,
        backend: address,
        certificate: condition.reason,
      });
    }
    return {
      url: spec.url,
      ...(spec.cluster && { caFingerprint: spec.cluster.caFingerprint }),
      conditions: [condition, frontDoorCondition(nodes)],
    };
  }

  /** The Secret is immutable, so not even two leaders can replace a CA that users have imported. */
  async #authority(signal: AbortSignal): Promise<CertifiedKey> {
    const ref = { namespace: NAMESPACE, name: FRONT_DOOR_CA_SECRET };
    const stored = await this.#context.client.find(RESOURCES.secret, ref, { signal });
    if (stored) return pairOf(stored);
    const authority = createAuthority();
    const data = { "tls.crt": btoa(authority.certificate), "tls.key": btoa(authority.key) };
    const metadata = { ...ref, labels: MANAGED_BY };
    await this.#apply(
      { apiVersion: "v1", kind: "Secret", metadata, type: "kubernetes.io/tls", immutable: true, data },
      signal,
    );
    this.#context.logger.info("created the cluster's CA");
    return authority;
  }

  async #apply(secret: Secret, signal: AbortSignal): Promise<void> {
    const options = { fieldManager: JUPYTERHUB_OPERATOR_NAME, force: true, signal };
    await this.#context.client.apply(RESOURCES.secret, secret, options);
  }

  #close(signal: AbortSignal): Promise<void> {
    return this.#context.client
      .delete(RESOURCES.secret, { namespace: NAMESPACE, name: FRONT_DOOR_SECRET }, { signal })
      .catch(when(({ isNotFound }) => isNotFound, undefined));
  }
}

function frontDoorSecret(spec: FrontDoorSpec, { apiVersion, kind, metadata }: JupyterHubObject): Secret {
  const { name, uid } = metadata;
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: {
      namespace: NAMESPACE,
      name: FRONT_DOOR_SECRET,
      labels: MANAGED_BY,
      ...(uid !== undefined && { ownerReferences: [{ apiVersion, kind, name, uid }] }),
    },
    type: "Opaque",
    data: { [FRONT_DOOR_KEY]: encodeSecretJson(spec) },
  };
}

function pairOf({ data }: Secret): CertifiedKey {
  const text = (entry: string): string => Buffer.from(data?.[entry] ?? "", "base64").toString("utf8");
  return { certificate: text("tls.crt"), key: text("tls.key") };
}
