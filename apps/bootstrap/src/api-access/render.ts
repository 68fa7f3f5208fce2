import { API_LAN_PORT, type ApiAccess } from "@cluster-os/api";
import { API_URL } from "@cluster-os/kubernetes";

/** Stopping it also releases the floating address. */
export const API_ACCESS_UNIT = "cluster-os-api.service";

/** A unit with its config file. Without content, the unit must not run. */
export interface ConfiguredUnit {
  readonly unit: string;
  readonly file: string;
  readonly content: string | undefined;
}

/** This is not a frontend of the balancer, because reloading that closes all of the node's API connections. */
const HAPROXY_CONFIG = `# Written by cluster-os-bootstrap. TLS passes through to the API servers.
global
    # Most of the balancer's connections stay available to the node itself.
    maxconn 500
    nbthread 1
    noreuseport

listen api
    mode tcp
    bind 0.0.0.0:${API_LAN_PORT}
    stick-table type ip size 1k expire 1m store conn_cur
    tcp-request connection track-sc0 src
    tcp-request connection reject if { sc0_conn_cur gt 100 }
    option clitcpka
    clitcpka-idle 60s
    timeout connect 5s
    timeout client 1h
    timeout client-fin 10s
    timeout server 1h
    server balancer 127.0.0.1:${new URL(API_URL).port}
`;

export function renderApiAccess(access: ApiAccess | undefined): readonly ConfiguredUnit[] {
  const { address, dhcpClientId = "" } = access ?? {};
  return [
    { unit: API_ACCESS_UNIT, file: "haproxy.cfg", content: access && HAPROXY_CONFIG },
    {
      unit: "cluster-os-api-address.service",
      file: "address.env",
      content: address && `ADDRESS=${address}\nCLIENT_ID=${dhcpClientId}\n`,
    },
  ];
}
