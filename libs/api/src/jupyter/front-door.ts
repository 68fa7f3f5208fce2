/** The front door: haproxy on every node with the package cluster-os-jupyter, its certificates, and its mDNS name. */
import { z } from "zod";
import { NODE_PORTS } from "../ports.ts";
import type { AgentRules } from "../features/feature.ts";
import { SETUP_CODE_SECRET } from "./accounts.ts";

/** The name that one node announces by mDNS. */
export const FRONT_DOOR_HOST = "cluster-os.local";
export const FRONT_DOOR_URL = `https://${FRONT_DOOR_HOST}`;

/** The cluster's CA, in the namespace cluster-os. `tls.crt` is its certificate. It outlives the JupyterHub. */
export const FRONT_DOOR_CA_SECRET = "jupyter-ca";

/** The Secret in the namespace cluster-os that holds a {@link FrontDoorSpec} as JSON. Without it, front doors close. */
export const FRONT_DOOR_SECRET = "jupyter-front-door";
export const FRONT_DOOR_KEY = "front-door.json";

/** A JSON file of the package cluster-os-jupyter that names its images. */
export const JUPYTER_PACKAGE_PATH = "/usr/lib/cluster-os/jupyter-package.json";

/** node-agent's files for the front door. Only root can enter it. */
export const JUPYTER_RUN_DIRECTORY = "/run/cluster-os-jupyter";

/** A {@link JupyterConsole} as JSON. Absent while the cluster has no JupyterHub. */
export const JUPYTER_CONSOLE_PATH = `${JUPYTER_RUN_DIRECTORY}/console.json`;

/** A {@link RunningFrontDoor} as JSON. Absent while this node's front door is closed. */
export const FRONT_DOOR_RUNNING_PATH = `${JUPYTER_RUN_DIRECTORY}/running.json`;

export const FRONT_DOOR_UNIT = "cluster-os-front-door.service";
export const MDNS_UNIT = "cluster-os-mdns.service";

/** Conditions of the JupyterHub. */
export const CERTIFICATE_READY_CONDITION = "CertificateReady";
export const FRONT_DOOR_READY_CONDITION = "FrontDoorReady";

const DNS_NAME = /^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/;

/** `spec.tls` of the JupyterHub. */
export const JupyterTls = z
  .object({
    secretName: z
      .string()
      .max(253)
      .regex(DNS_NAME)
      .describe(
        "Name of a Secret in the namespace jupyterhub. `tls.crt` holds the certificate followed by its intermediates, and `tls.key` the unencrypted key.",
      ),
    hostname: z
      .string()
      .max(253)
      .regex(DNS_NAME)
      .describe(
        "The name that users open. The certificate must cover it, and your DNS must point it at nodes.",
      ),
    userDomains: z
      .boolean()
      .optional()
      .describe(
        "Serves each user's server at its own name below `hostname`, so that browsers isolate it. The certificate and your DNS must also cover `*.HOSTNAME`. Logins then work only at `hostname`. Stop all servers before you change it.",
      ),
  })
  .describe(
    "The site's own certificate. Without it, the cluster's CA issues one for cluster-os.local and the nodes' private addresses.",
  );
export type JupyterTls = z.output<typeof JupyterTls>;

/** A certificate chain and its key, in PEM. */
export const CertifiedKey = z.object({ certificate: z.string(), key: z.string() });
export type CertifiedKey = z.output<typeof CertifiedKey>;

/** The desired state of every front door. jupyterhub-operator writes it. */
export const FrontDoorSpec = z.object({
  version: z.literal(1),
  url: z.string(),
  /** The ClusterIP of the Service proxy-public. Absent until the first release. */
  backend: z.object({ address: z.ipv4(), port: z.int().min(1).max(65_535) }).optional(),
  /** Issued by the cluster's CA, and served by default. Absent if the site's certificate covers cluster-os.local. */
  cluster: CertifiedKey.extend({ ca: z.string(), caFingerprint: z.string() }).optional(),
  site: CertifiedKey.optional(),
  /** The key, in base64, with which front doors sign browsers' addresses. Older versions neither write nor use it. */
  addressKey: z.base64().min(1).optional(),
  /**
   * The nodes that may announce cluster-os.local, with mesh addresses. The first one whose front door
   * responds announces it.
   */
  announcers: z.array(z.object({ name: z.string(), address: z.ipv4() })),
});
export type FrontDoorSpec = z.output<typeof FrontDoorSpec>;

/** What this node's haproxy runs with. bootstrap opens the ports in the firewall. */
export const RunningFrontDoor = z.object({
  digest: z.string(),
  ports: z.array(z.enum([...NODE_PORTS.hub.ports, ...NODE_PORTS.mdns.ports])),
});
export type RunningFrontDoor = z.output<typeof RunningFrontDoor>;

/** Returns undefined for a missing or damaged file. */
export function parseRunningFrontDoor(json: string | undefined): RunningFrontDoor | undefined {
  try {
    return RunningFrontDoor.safeParse(JSON.parse(json ?? "null")).data;
  } catch {
    return undefined;
  }
}

/** What the console and `cluster-os status` show to root. */
export const JupyterConsole = z.object({
  url: z.string(),
  /** SHA-256 of the CA's certificate, as uppercase hexadecimal bytes with colons. */
  caFingerprint: z.string().optional(),
  setupCode: z.string().optional(),
});
export type JupyterConsole = z.output<typeof JupyterConsole>;

export const JupyterNodeStatus = z
  .object({
    operatorImage: z
      .string()
      .max(256)
      .optional()
      .describe("Image of jupyterhub-operator in the node's package."),
    frontDoor: z
      .enum(["Off", "Serving", "PortInUse", "Failed"])
      .describe(
        "State of port 443. Off: the cluster has no JupyterHub. PortInUse: another program listens there.",
      ),
    mdns: z
      .enum(["Announcing", "NameInUse", "Failed"])
      .optional()
      .describe(
        "Set on the node that is elected to announce cluster-os.local. NameInUse: another host has the name.",
      ),
    message: z.string().max(1024).optional().describe("What is wrong, and how to fix it."),
  })
  .describe("The front door of JupyterHub on this node.");
export type JupyterNodeStatus = z.output<typeof JupyterNodeStatus>;

/** What a node's agent needs for the front door and the console. */
export function frontDoorAgentRules(): AgentRules {
  return {
    cluster: [],
    namespaced: [
      {
        apiGroups: [""],
        resources: ["secrets"],
        resourceNames: [FRONT_DOOR_SECRET, SETUP_CODE_SECRET],
        verbs: ["get", "list", "watch"],
      },
    ],
  };
}
