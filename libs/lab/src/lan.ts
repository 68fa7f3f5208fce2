import { isIPv4 } from "node:net";
import { LabError } from "./lab-error.ts";
import type { LabNames } from "./names.ts";
import type { LanSettings } from "./state.ts";

/** The fixed addresses and names of a lab's LAN. */
export interface Lan {
  readonly subnet: string;
  /** The gateway, the name server and the web server. */
  readonly router: string;
  /** A second address of the router, for tests in which the name server changes. */
  readonly secondNameServer: string;
  readonly laptop: string;
  readonly firstLease: string;
  readonly lastLease: string;
  /** Represents a name on the internet. Only the router resolves it, to its own address. */
  readonly outsideName: string;
}

/** A running lab's LAN, with its names on the host and the directory for its files. */
export type LanSite = Lan & LanSettings & { readonly names: LabNames; readonly directory: string };

/** Leases arrive after bootstrap has started, as they do behind a real router. */
export const DEFAULT_LAN: LanSettings = { subnet: "192.168.77.0/24", leaseDelaySeconds: 3 };

const PRIVATE_24 = /^(10\.\d+\.\d+|172\.(?:1[6-9]|2\d|3[01])\.\d+|192\.168\.\d+)\.0\/24$/;

/** Returns the LAN's addresses within `subnet`. Throws LabError unless it is a private /24. */
export function lanOf(subnet: string): Lan {
  const prefix = PRIVATE_24.exec(subnet)?.[1];
  if (prefix === undefined || !isIPv4(`${prefix}.0`)) {
    throw new LabError(`"${subnet}" is not a private IPv4 network with 24 bits`, {
      hint: `use one like ${DEFAULT_LAN.subnet}`,
    });
  }
  return {
    subnet,
    router: `${prefix}.1`,
    laptop: `${prefix}.2`,
    secondNameServer: `${prefix}.53`,
    firstLease: `${prefix}.100`,
    lastLease: `${prefix}.249`,
    outsideName: "www.example.test",
  };
}

/** The default LAN. */
export const LAN: Lan = lanOf(DEFAULT_LAN.subnet);

/** Returns the router's commands by name. Without `nameServer`, leases include no name server and none runs. */
export function routerCommands(
  site: LanSite,
  nameServer: string | undefined,
): Readonly<Record<string, readonly string[]>> {
  const directory = `${site.directory}/router`;
  // dnsmasq reads none of the host's configuration, and has no upstream server.
  const dnsmasq = [
    "dnsmasq",
    "--keep-in-foreground",
    "--conf-file=/dev/null",
    "--pid-file",
    "--log-facility=-",
    "--no-resolv",
    "--no-hosts",
  ];
  return {
    dhcp: [
      ...dnsmasq,
      "--port=0",
      "--interface=eth0",
      "--dhcp-authoritative",
      "--no-ping",
      `--dhcp-range=${site.firstLease},${site.lastLease},255.255.255.0,12h`,
      `--dhcp-leasefile=${directory}/leases`,
      `--dhcp-reply-delay=${site.leaseDelaySeconds}`,
      `--dhcp-option=option:router,${site.router}`,
      `--dhcp-option=option:dns-server${nameServer === undefined ? "" : `,${nameServer}`}`,
    ],
    ...(nameServer !== undefined && {
      dns: [
        ...dnsmasq,
        "--bind-interfaces",
        `--listen-address=${nameServer}`,
        `--host-record=${site.outsideName},${site.router}`,
        // All other names get NXDOMAIN, so that resolvers try their next search domain at once.
        "--local=/#/",
      ],
    }),
    web: [
      "python3",
      "-I",
      "-u",
      "-m",
      "http.server",
      "--bind",
      site.router,
      "--directory",
      `${directory}/www`,
      "80",
    ],
  };
}
