import {
  FRONT_DOOR_HOST,
  INGRESS_CLASS,
  INGRESS_LABEL,
  MANAGED_BY,
  MAX_INGRESS_HOSTS,
  type JupyterTls,
} from "@cluster-os/api";
import { keyOf, type AnyObject, type KubeObject } from "@cluster-os/kube";
import { byAge } from "./plan-load-balancers.ts";

const DEFAULT_CLASS = "ingressclass.kubernetes.io/is-default-class";

export interface Ingress extends KubeObject {
  readonly spec?: {
    readonly ingressClassName?: string;
    readonly rules?: readonly {
      readonly host?: string;
      readonly http?: {
        readonly paths: readonly { readonly backend: { readonly service?: { readonly name: string } } }[];
      };
    }[];
  };
  readonly status?: { readonly loadBalancer?: { readonly ingress?: readonly { readonly ip?: string }[] } };
}

export interface IngressFacts {
  readonly isEnabled: boolean;
  readonly ingresses: readonly Ingress[];
  readonly classes: readonly KubeObject[];
  /** The users' namespaces without an administrator's permission. */
  readonly forbidden: ReadonlySet<string | undefined>;
  /** As NAMESPACE/NAME. */
  readonly services: ReadonlySet<string>;
  readonly hubTls: JupyterTls | undefined;
}

export interface Fault {
  readonly reason: string;
  readonly note: string;
}

/** An Ingress without hosts is not accepted. One with hosts can still have a fault in another rule. */
export interface Verdict {
  readonly hosts: readonly string[];
  readonly fault?: Fault | undefined;
}

export interface IngressPlan {
  /** Undefined if Cluster-OS must have none. */
  readonly ingressClass: AnyObject | undefined;
  /** Leaves out the Ingresses of other controllers. */
  readonly verdicts: ReadonlyMap<Ingress, Verdict>;
  readonly hosts: readonly string[];
  readonly reserved: readonly string[];
}

const DISABLED: Fault = {
  reason: "Disabled",
  note: `Cluster-OS does not serve Ingresses in this cluster. To turn that on, run: kubectl patch clusterconfiguration cluster --type=merge -p '{"spec":{"ingress":"Enabled"}}'`,
};

export function isOwnClass({ metadata: { name, labels = {} } }: KubeObject): boolean {
  return name === INGRESS_CLASS && Object.entries(MANAGED_BY).every(([key, value]) => labels[key] === value);
}

export function isDefaultClass({ metadata }: KubeObject): boolean {
  return metadata.annotations?.[DEFAULT_CLASS] === "true";
}

export function isAccepted({ metadata }: Ingress): boolean {
  return metadata.labels?.[INGRESS_LABEL] !== undefined;
}

/** Decides which host names the nodes pass on to Traefik. If there are too many, the older Ingresses keep theirs. */
export function planIngresses(facts: IngressFacts): IngressPlan {
  const others = facts.classes.filter((one) => !isOwnClass(one));
  const foreign = others.map(({ metadata }) => metadata.name);
  const hasClass = facts.isEnabled && !foreign.includes(INGRESS_CLASS);
  const isDefault = !others.some(isDefaultClass);
  const reserved = [FRONT_DOOR_HOST, "localhost", ...(facts.hubTls ? [facts.hubTls.hostname] : [])];
  const hosts = new Set<string>();
  const verdicts = new Map<Ingress, Verdict>();
  for (const ingress of facts.ingresses.toSorted(byAge)) {
    const { metadata, spec, status } = ingress;
    const name = spec?.ingressClassName ?? metadata.annotations?.["kubernetes.io/ingress.class"];
    if (name === undefined ? !isDefault : foreign.includes(name)) continue;
    if (hasClass && (name ?? INGRESS_CLASS) === INGRESS_CLASS) {
      const verdict = judge(ingress, facts, reserved, hosts);
      for (const host of verdict.hosts) hosts.add(host);
      verdicts.set(ingress, verdict);
    } else if (isAccepted(ingress) || !status?.loadBalancer?.ingress?.length) {
      // An address would show that a controller without an IngressClass serves it.
      const note = `The cluster has no IngressClass ${name ?? "by default"}. Set spec.ingressClassName to ${INGRESS_CLASS}.`;
      verdicts.set(ingress, {
        hosts: [],
        fault: facts.isEnabled ? { reason: "UnknownClass", note } : DISABLED,
      });
    }
  }
  const ingressClass = {
    apiVersion: "networking.k8s.io/v1",
    kind: "IngressClass",
    metadata: {
      name: INGRESS_CLASS,
      labels: MANAGED_BY,
      annotations: { [DEFAULT_CLASS]: String(isDefault) },
    },
    spec: { controller: "traefik.io/ingress-controller" },
  };
  return { ingressClass: hasClass ? ingressClass : undefined, verdicts, hosts: [...hosts].sort(), reserved };
}

function judge(
  { metadata: { namespace = "" }, spec: { rules = [] } = {} }: Ingress,
  { forbidden, services, hubTls }: IngressFacts,
  reserved: readonly string[],
  taken: ReadonlySet<string>,
): Verdict {
  if (forbidden.has(namespace)) {
    const note = `An Ingress in a user's namespace needs permission. An administrator can run: kubectl label namespace ${namespace} ${INGRESS_LABEL}=allowed`;
    return { hosts: [], fault: { reason: "NotAllowed", note } };
  }
  const faultOf = (host: string): Fault | undefined => {
    // A wildcard such as *.0.2.1 would match an address.
    if (/^$|\.\d+$/.test(host))
      return {
        reason: "NoHost",
        note: "Requests reach an Ingress only by name. Give each rule a host, such as wiki.lab.example.",
      };
    if (reserved.includes(host) || (hubTls?.userDomains && host.endsWith(`.${hubTls.hostname}`)))
      return {
        reason: "HostReserved",
        note: `The name ${host} is reserved for JupyterHub. Choose another host.`,
      };
    return undefined;
  };
  const names = rules.length > 0 ? rules.map(({ host = "" }) => host) : [""];
  const hosts = [...new Set(names)].filter((host) => !faultOf(host));
  if (taken.size + hosts.filter((host) => !taken.has(host)).length > MAX_INGRESS_HOSTS) {
    const note = `Ingresses can have ${MAX_INGRESS_HOSTS} hosts in total. Use a wildcard, or remove some.`;
    return { hosts: [], fault: { reason: "TooManyHosts", note } };
  }
  const missing = rules
    .flatMap(({ http }) => http?.paths ?? [])
    .flatMap(({ backend: { service } }) => (service ? keyOf({ namespace, name: service.name }) : []))
    .filter((key) => !services.has(key))
    .map((key) => ({
      reason: "NoService",
      note: `The Service ${key} does not exist. Create it, or correct the rule.`,
    }));
  return { hosts, fault: names.map(faultOf).find(Boolean) ?? missing[0] };
}
