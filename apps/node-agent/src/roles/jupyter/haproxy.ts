import type { CertifiedKey, FrontDoorSpec } from "@cluster-os/api";
import { Timeouts } from "@cluster-os/std";
import {
  INGRESS_FILES,
  ingressConditions,
  ingressFiles,
  ingressSections,
  type IngressLayout,
} from "../ingress/haproxy.ts";

export const HAPROXY_CONFIG = "haproxy.cfg";
export const HAPROXY_FILES: readonly string[] = [
  "cluster.pem",
  "ca.crt",
  "site.pem",
  "away.html",
  ...INGRESS_FILES,
  HAPROXY_CONFIG,
];

export interface Layout {
  /** Where the files will be. */
  readonly directory: string;
  /** Listen addresses. Without `http` there is no redirect. */
  readonly https: string;
  readonly http: string | undefined;
  /** The account of the worker processes. */
  readonly user: string | undefined;
  readonly ingress?: IngressLayout | undefined;
}

const AWAY_PAGE = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<meta http-equiv="refresh" content="10">
<title>JupyterHub is not available</title>
<body style="font-family: system-ui, sans-serif; max-width: 36em; margin: 15vh auto; padding: 0 1em">
<h1>JupyterHub is not available right now</h1>
<p>It is starting, or moving to another node. This usually takes less than two minutes, and this page reloads automatically.</p>
<p>If it takes longer, an administrator can find the reason with <code>cluster-os doctor</code>.</p>
</body>
</html>
`;

/** Proves to the accounts service that a front door wrote X-Forwarded-For. Users can reach the hub without one. */
const SIGNATURE_HEADER = "X-Cluster-Os-Signature";

/** The forms that take a password. The proxy routes none of them to a user's server, which could replay a signature. */
const SIGNED_PATHS = "^/hub/([a-z-]+|api/users/[a-z_][a-z0-9_.-]*/tokens)$";

/** Response headers by which one user's server could change how a browser treats the whole origin. */
const ORIGIN_WIDE_HEADERS = [
  "Service-Worker-Allowed",
  "Clear-Site-Data",
  "Strict-Transport-Security",
  "Alt-Svc",
  "NEL",
  "Report-To",
];

/** Headers by which a client could claim another address, scheme or host. */
const UNTRUSTED_HEADERS = ["Forwarded", "X-Forwarded-Host", "X-Forwarded-Port", "X-Real-Ip", "X-Scheme"];

/** haproxy's files by name. The config file is last. No text of a user gets into it. */
export function renderHaproxy(
  spec: FrontDoorSpec | undefined,
  layout: Layout,
  timeouts = Timeouts.DEFAULT,
): ReadonlyMap<string, string> {
  const { cluster, site } = spec ?? {};
  return new Map([
    ...(cluster ? [["cluster.pem", bundle(cluster)] as const, ["ca.crt", cluster.ca] as const] : []),
    ...(site ? [["site.pem", bundle(site)] as const] : []),
    ["away.html", AWAY_PAGE] as const,
    ...(layout.ingress ? ingressFiles(layout.ingress.routes) : []),
    [HAPROXY_CONFIG, config(spec, layout, timeouts)] as const,
  ]);
}

function bundle({ certificate, key }: CertifiedKey): string {
  return `${certificate.trim()}\n${key.trim()}\n`;
}

function config(
  spec: FrontDoorSpec | undefined,
  { directory, https, http, user, ingress }: Layout,
  timeouts: Timeouts,
): string {
  const { cluster, site, backend, addressKey } = spec ?? {};
  // The first is the default, for clients that connect by address.
  const certificates = [...(cluster ? ["cluster.pem"] : []), ...(site ? ["site.pem"] : [])];
  const away = `content-type "text/html; charset=utf-8" file ${directory}/away.html hdr Cache-Control no-store hdr Retry-After 10`;
  const serveCa =
    cluster &&
    `  http-request return status 200 content-type application/x-x509-ca-cert file ${directory}/ca.crt if { path /ca.crt }`;
  const hub = [
    "",
    "frontend https",
    `  bind ${ingress ? `${ingress.hubSocket} mode 666 accept-proxy` : https} ssl alpn http/1.1 ${certificates.map((name) => `crt ${directory}/${name}`).join(" ")}`,
    serveCa,
    ...[...UNTRUSTED_HEADERS, SIGNATURE_HEADER].map((name) => `  http-request del-header ${name}`),
    "  http-request set-header X-Forwarded-For %[src]",
    "  http-request set-header X-Forwarded-Proto https",
    addressKey &&
      `  http-request set-header ${SIGNATURE_HEADER} %[req.fhdr(x-forwarded-for),hmac(sha256,${addressKey}),hex] if METH_POST { path_reg '${SIGNED_PATHS}' }`,
    "  # A service worker controls its script's directory, so one at /user/NAME would control all users' servers.",
    "  http-request deny if { req.hdr(service-worker) -m found } !{ path_reg ^/user/[^/]+/ }",
    ...ORIGIN_WIDE_HEADERS.map((name) => `  http-response del-header ${name}`),
    "  default_backend hub",
    "",
    "backend hub",
    "  # Replace the proxy's bare error while the hub is away. The errors of the hub and of notebooks pass.",
    "  http-request set-var(txn.is_page) bool(true) if { req.fhdr(accept) -m sub text/html } !{ path_beg /user/ }",
    `  http-response return status 503 ${away} if { status 503 } { var(txn.is_page) -m found } !{ res.hdr(x-jupyterhub-version) -m found }`,
    backend && `  server proxy ${backend.address}:${backend.port}`,
  ];
  const unlessIngress = ingress ? " if !ingress || reserved" : "";
  const plain = [
    "",
    "frontend http",
    `  bind ${http}`,
    "  maxconn 500",
    ...(ingress ? ingressConditions("req.hdr(host),field(1,:)", directory) : []),
    serveCa && `${serveCa}${ingress ? " !ingress || { path /ca.crt } reserved" : ""}`,
    `  http-request ${spec ? "redirect scheme https" : "deny deny_status 404"}${unlessIngress}`,
    ingress && `  http-request del-header ${SIGNATURE_HEADER}\n  default_backend ingress-http`,
  ];
  const lines = [
    "# Written by cluster-os-node-agent. There is no access log, because URLs can hold tokens.",
    "global",
    user !== undefined && `  user ${user}\n  group ${user}`,
    // With Ingresses, each connection to the hub passes two frontends.
    `  maxconn ${ingress ? 7500 : 4000}`,
    "  # Never share a port with another program.",
    "  noreuseport",
    "  # The HTTP client is unused, and loading the system's CAs for it takes most of the start time.",
    "  httpclient.ssl.verify none",
    "  ssl-default-bind-options ssl-min-ver TLSv1.2",
    "",
    "defaults",
    "  mode http",
    "  # An idle connection to a proxy on a dead node would swallow the next request.",
    "  option http-server-close",
    "  option srvtcpka",
    "  srvtcpka-idle 20s",
    "  srvtcpka-intvl 5s",
    "  srvtcpka-cnt 4",
    "  option clitcpka",
    "  retries 1",
    `  timeout connect ${timeouts.seconds(4)}s`,
    `  timeout http-request ${timeouts.seconds(30)}s`,
    "  timeout http-keep-alive 60s",
    "  timeout client 10m",
    "  timeout client-fin 30s",
    "  timeout server 10m",
    "  timeout tunnel 24h",
    `  http-error status 503 ${away}`,
    ...(spec ? hub : []),
    ...(http === undefined ? [] : plain),
    ...(ingress ? ingressSections(ingress, { directory, https, hasHub: spec !== undefined }, timeouts) : []),
  ];
  return `${lines.filter((line) => typeof line === "string").join("\n")}\n`;
}
