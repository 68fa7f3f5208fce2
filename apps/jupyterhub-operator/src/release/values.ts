import { createHash } from "node:crypto";
import {
  ACCOUNTS_PORT,
  ACCOUNTS_SERVICE,
  JUPYTER_BUILD_LABEL,
  jupyterBuildOf,
  NAMESPACE,
  SLURM_REST_URL,
  type JupyterHubSpec,
} from "@cluster-os/api";
import { hubConfig, type HubSharing } from "@cluster-os/jupyter-hub-config";
import type { Timeouts } from "@cluster-os/std";
import { HUB_URL } from "../hub/api.ts";
import type { Installation } from "./installation.ts";

export type Values = Readonly<Record<string, unknown>>;

/** The chart's values. They name Secrets and hold none. */
export function chartValues(
  spec: JupyterHubSpec,
  images: Pick<Installation, "notebookImage" | "operatorImage">,
  timeouts: Timeouts,
  addressPlan?: Values,
  sharing: HubSharing = {},
): Values {
  const { notebookImage, idleTimeoutSeconds, ...config } = hubConfig(spec, {
    notebookImage: images.notebookImage,
    accountsUrl: `http://${ACCOUNTS_SERVICE}.${NAMESPACE}.svc:${ACCOUNTS_PORT}`,
    hubConnectUrl: HUB_URL,
    slurmRestUrl: SLURM_REST_URL,
    ...sharing,
  });
  // The hub runs the node's copy of the Python module, which must match this chart. A new build also restarts the hub.
  const build = jupyterBuildOf(images.operatorImage);
  const nodeSelector = build === undefined ? {} : { [JUPYTER_BUILD_LABEL]: build };
  const oidc = spec.authenticator?.oidc;
  const extraEnv = oidc && {
    CLUSTER_OS_OIDC_CLIENT_SECRET: {
      valueFrom: { secretKeyRef: { name: oidc.clientSecretName, key: "client-secret" } },
    },
  };
  const networks = addressPlan && { mesh: addressPlan["mesh"], pods: addressPlan["pods"] };
  const computed = {
    hub: { image: nameAndTag(notebookImage), nodeSelector, ...(extraEnv && { extraEnv }) },
    proxy: { chp: { image: nameAndTag(images.operatorImage), nodeSelector } },
    singleuser: { image: nameAndTag(notebookImage) },
    cull:
      idleTimeoutSeconds === undefined ? { enabled: false } : { enabled: true, timeout: idleTimeoutSeconds },
    clusterOs: { patience: timeouts.scale, config, ...(networks && { networks }) },
  };
  return merge(computed, spec.values ?? {});
}

/** Changes when a release is needed. It fits into a label. */
export function releaseDigest(values: Values, chartDigest: string, redeploy: string | undefined): string {
  return createHash("sha256")
    .update(JSON.stringify([values, chartDigest, redeploy]))
    .digest("hex")
    .slice(0, 32);
}

export function isMap(value: unknown): value is Values {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** As Helm merges files of values: maps by key, while anything else is replaced. */
function merge(base: Values, override: Values): Values {
  const entries = Object.entries(override).map(([key, value]): [string, unknown] => {
    const below = base[key];
    return [key, isMap(value) && isMap(below) ? merge(below, value) : value];
  });
  return { ...base, ...Object.fromEntries(entries) };
}

function nameAndTag(image: string): Values {
  const colon = image.lastIndexOf(":");
  return { name: image.slice(0, colon), tag: image.slice(colon + 1) };
}
