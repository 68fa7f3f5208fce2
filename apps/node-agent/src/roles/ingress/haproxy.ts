/** The parts of haproxy's configuration that pass Ingresses on to Traefik. Host names are in files of their own. */
import type { IngressRoutes } from "@cluster-os/api";
import type { Timeouts } from "@cluster-os/std";

export const INGRESS_FILES = ["ingress-hosts", "reserved-hosts"] as const;

export interface IngressLayout {
  readonly routes: IngressRoutes;
  readonly ports: { readonly http: number; readonly https: number };
  /** Where the hub's frontend listens meanwhile. Only haproxy may reach it, because it believes the client's address. */
  readonly hubSocket: string;
}

export function ingressFiles({ hosts, reserved }: IngressRoutes): readonly (readonly [string, string])[] {
  return [
    [INGRESS_FILES[0], `${hosts.join("\n")}\n`],
    [INGRESS_FILES[1], `${reserved.join("\n")}\n`],
  ];
}

/** Defines the condition `ingress !reserved` for the host name in `sample`. */
export function ingressConditions(sample: string, directory: string): readonly string[] {
  const [hosts, reserved] = INGRESS_FILES.map((name) => `-m str -f ${directory}/${name}`);
  return [
    `  acl ingress ${sample},lower ${hosts}`,
    `  acl ingress '${sample},lower,regsub("^[a-z0-9-]+[.]",*.)' ${hosts}`,
    `  acl reserved ${sample},lower ${reserved}`,
  ];
}

/** These sections come last, because they change the defaults. */
export function ingressSections(
  { routes, ports, hubSocket }: IngressLayout,
  {
    directory,
    https,
    hasHub,
  }: { readonly directory: string; readonly https: string; readonly hasHub: boolean },
  timeouts: Timeouts,
): readonly (string | false)[] {
  // Until Kubernetes notices a dead node, half of the connections go to its pod. Each attempt chooses anew.
  const traefik = (port: number): string[] => [
    `  timeout connect ${timeouts.seconds(2)}s`,
    "  retries 7",
    `  server traefik ${routes.address}:${port} send-proxy-v2`,
  ];
  return [
    "",
    "backend ingress-http",
    `  http-error status 503 content-type text/plain string "The ingress controller is not available. An administrator can find the reason with: cluster-os status"`,
    ...traefik(ports.http),
    "",
    "defaults",
    "  mode tcp",
    "  option tcpka",
    `  timeout connect ${timeouts.seconds(4)}s`,
    "  timeout client 10m",
    "  timeout client-fin 30s",
    "  timeout server 10m",
    "  timeout tunnel 24h",
    "",
    "frontend names",
    `  bind ${https}`,
    "  maxconn 3500",
    `  tcp-request inspect-delay ${timeouts.seconds(10)}s`,
    "  tcp-request content accept if { req.ssl_hello_type 1 }",
    "  tcp-request content reject",
    ...ingressConditions("req.ssl_sni", directory),
    "  use_backend ingress-https if ingress !reserved",
    hasHub && `  default_backend hub-tls\n\nbackend hub-tls\n  server hub ${hubSocket} send-proxy-v2`,
    "",
    "backend ingress-https",
    ...traefik(ports.https),
  ];
}
