/** The JSON that the Python module cluster_os_hub reads. Its config.py has the same types. */
import {
  durationSeconds,
  JUPYTER_LABEL,
  JUPYTER_LABEL_VALUE,
  jupyterHubUrl,
  STORAGE_LABEL,
  STORAGE_LABEL_VALUE,
  storageBytes,
  type JupyterHubSpec,
  type JupyterProfile,
  type JupyterSpawner,
} from "@cluster-os/api";

export interface HubSharing {
  /** Whether the sharing mode is Pool. Pods then request all the memory that they may use. */
  readonly isPooled?: boolean;
  /** Whether pods borrow from SLURM, so that its free resources are also theirs. */
  readonly podsBorrow?: boolean;
}

/** What the hub needs to know about the cluster. */
export interface HubSite extends HubSharing {
  /** The image of pod profiles that name none. */
  readonly notebookImage: string;
  readonly accountsUrl: string;
  /** The hub's address for the proxy and for notebook pods. */
  readonly hubConnectUrl: string;
  readonly slurmRestUrl: string;
}

export interface HubProfile {
  readonly name: string;
  readonly displayName: string;
  readonly description: string;
  readonly spawner: JupyterSpawner;
  readonly cpus: number;
  readonly memoryMiB: number;
  readonly gpus: number;
  readonly gpuShards?: number;
  readonly partition?: string;
  readonly timeLimitSeconds?: number;
  readonly image?: string;
  /** The most that a user may choose. Absent if the size is fixed. */
  readonly max?: Partial<Pick<HubProfile, "cpus" | "memoryMiB" | "gpus" | "timeLimitSeconds">>;
}

export interface HubOidc {
  readonly displayName: string;
  readonly clientId: string;
  readonly authorizeUrl: string;
  readonly tokenUrl: string;
  readonly userInfoUrl: string;
  readonly callbackUrl: string;
  readonly usernameClaim: string;
  readonly matchEmail?: boolean;
  readonly scopes: readonly string[];
}

export interface HubConfig extends HubSite {
  readonly version: 1;
  /** Says that the admission policy allows /nas. The hub's code comes from its node, which may be upgraded first. */
  readonly mountsNas: true;
  readonly nodeSelector: Readonly<Record<string, string>>;
  readonly profiles: readonly HubProfile[];
  /** Absent if idle servers keep running. */
  readonly idleTimeoutSeconds?: number;
  readonly oidc?: HubOidc;
  /** The hub's URL, if each user's server has its own name below it. */
  readonly subdomainHost?: string;
}

/** The result holds no secret, so it can go into a ConfigMap. */
export function hubConfig(spec: JupyterHubSpec, site: HubSite): HubConfig {
  const oidc = spec.authenticator?.oidc;
  return {
    version: 1,
    mountsNas: true,
    notebookImage: site.notebookImage,
    accountsUrl: site.accountsUrl,
    hubConnectUrl: site.hubConnectUrl,
    slurmRestUrl: site.slurmRestUrl,
    ...(site.isPooled === true && { isPooled: true, podsBorrow: site.podsBorrow === true }),
    nodeSelector: { [JUPYTER_LABEL]: JUPYTER_LABEL_VALUE, [STORAGE_LABEL]: STORAGE_LABEL_VALUE },
    profiles: spec.profiles.map(hubProfile),
    ...(spec.culling.disabled !== true && {
      idleTimeoutSeconds: seconds("culling.idleTimeout", spec.culling.idleTimeout),
    }),
    ...(spec.tls?.userDomains === true && { subdomainHost: jupyterHubUrl(spec) }),
    ...(oidc && {
      oidc: {
        displayName: oidc.displayName ?? "OpenID Connect",
        clientId: oidc.clientId,
        authorizeUrl: oidc.authorizeUrl,
        tokenUrl: oidc.tokenUrl,
        userInfoUrl: oidc.userInfoUrl,
        callbackUrl: `${jupyterHubUrl(spec)}/hub/oauth_callback`,
        usernameClaim: oidc.usernameClaim,
        scopes: oidc.scopes,
        ...(oidc.matchEmail === true && {
          matchEmail: true,
          scopes: [...new Set([...oidc.scopes, "email"])],
        }),
      },
    }),
  };
}

function hubProfile(profile: JupyterProfile): HubProfile {
  const { name, gpuShards, partition, max, timeLimit = max?.timeLimit, image } = profile;
  return {
    name,
    displayName: profile.displayName ?? name,
    description: profile.description ?? "",
    spawner: profile.spawner,
    cpus: profile.cpus,
    memoryMiB: mebibytes(`memory of the profile ${name}`, profile.memory),
    gpus: profile.gpus ?? 0,
    ...(gpuShards !== undefined && { gpuShards }),
    ...(partition !== undefined && { partition }),
    ...(timeLimit !== undefined && {
      timeLimitSeconds: seconds(`timeLimit of the profile ${name}`, timeLimit),
    }),
    ...(image !== undefined && { image }),
    ...(max && { max: hubMaximum(name, max) }),
  };
}

function hubMaximum(
  name: string,
  { cpus, memory, gpus, timeLimit }: NonNullable<JupyterProfile["max"]>,
): NonNullable<HubProfile["max"]> {
  return {
    ...(cpus !== undefined && { cpus }),
    ...(memory !== undefined && { memoryMiB: mebibytes(`max.memory of the profile ${name}`, memory) }),
    ...(gpus !== undefined && { gpus }),
    ...(timeLimit !== undefined && {
      timeLimitSeconds: seconds(`max.timeLimit of the profile ${name}`, timeLimit),
    }),
  };
}

function mebibytes(field: string, text: string): number {
  const bytes = storageBytes(text);
  if (bytes === undefined) throw new Error(`${field} is "${text}"; use a size such as 4Gi`);
  return Math.ceil(bytes / 2 ** 20);
}

function seconds(field: string, text: string): number {
  const value = durationSeconds(text);
  if (value === undefined) throw new Error(`${field} is "${text}"; use a duration such as 30m or 8h`);
  return value;
}
