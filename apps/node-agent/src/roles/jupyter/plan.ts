import { createHash } from "node:crypto";
import {
  JUPYTER_RUN_DIRECTORY,
  type FrontDoorSpec,
  type IngressNodeStatus,
  type IngressRoutes,
  type JupyterConsole,
  type JupyterNodeStatus,
  type RunningFrontDoor,
} from "@cluster-os/api";
import type { UnitState } from "@cluster-os/host";
import type { Timeouts } from "@cluster-os/std";
import { renderHaproxy } from "./haproxy.ts";

/** tmpfiles.d creates the directory, which only haproxy can enter. */
const HUB_SOCKET = "/run/cluster-os-front-door/hub.sock";

export type IngressState = Omit<IngressNodeStatus, "hasTraefik">;

export interface DoorFacts {
  readonly routes?: IngressRoutes | undefined;
  readonly spec: FrontDoorSpec | undefined;
  readonly unit: UnitState;
  /** What haproxy was last started or reloaded with. */
  readonly running: RunningFrontDoor | undefined;
  /** The TCP ports on which any process listens. */
  readonly listening: readonly number[];
}

export type DoorPlan =
  | { readonly action: "wait" }
  | { readonly action: "close" | "keep"; readonly status: JupyterNodeStatus }
  | {
      readonly action: "start" | "reload";
      /** Applies once the action has succeeded. */
      readonly status: JupyterNodeStatus;
      readonly files: ReadonlyMap<string, string>;
      readonly running: RunningFrontDoor;
    };

/** Decides what to do with haproxy. It takes only ports that are free. */
export function planDoor(
  { spec, routes, unit, running, listening }: DoorFacts,
  timeouts?: Timeouts,
): DoorPlan {
  const hub = (spec?.cluster ?? spec?.site) ? spec : undefined;
  if (!hub && !routes) return { action: "close", status: { frontDoor: "Off" } };
  if (unit === "activating" || unit === "deactivating") return { action: "wait" };
  const isActive = unit === "active";
  if (!isActive && listening.includes(443))
    return {
      action: "close",
      status: {
        frontDoor: "PortInUse",
        message: portInUse(443, `this node cannot serve ${hub ? "JupyterHub" : "Ingresses"}`),
      },
    };
  const hasHttp = !listening.includes(80) || (isActive && running?.ports.includes("80/tcp") === true);
  const status: JupyterNodeStatus = {
    frontDoor: "Serving",
    ...(!hasHttp && {
      message: portInUse(
        80,
        routes ? "this node serves only https://" : "http:// is not redirected to https://",
      ),
    }),
  };
  const files = renderHaproxy(
    hub,
    {
      directory: JUPYTER_RUN_DIRECTORY,
      https: "0.0.0.0:443",
      http: hasHttp ? "0.0.0.0:80" : undefined,
      user: "haproxy",
      ingress: routes && { routes, ports: { http: 80, https: 443 }, hubSocket: HUB_SOCKET },
    },
    timeouts,
  );
  const digest = createHash("sha256")
    .update(JSON.stringify([...files]))
    .digest("hex");
  if (isActive && running?.digest === digest) return { action: "keep", status };
  // mDNS is open on every node, so that the next announcer detects a conflict from its first probe on.
  const ports: RunningFrontDoor["ports"] = [
    "443/tcp",
    ...(hasHttp ? ["80/tcp" as const] : []),
    ...(hub ? ["5353/udp" as const] : []),
  ];
  return { action: isActive ? "reload" : "start", status, files, running: { digest, ports } };
}

/** `isApplied` is false if haproxy has failed, or still has the previous routes. */
export function statusOfIngress({ message }: JupyterNodeStatus, isApplied: boolean): IngressState {
  return message === undefined
    ? { state: "Serving" }
    : { state: isApplied ? "PortInUse" : "Failed", message };
}

export function planConsole({ url, cluster }: FrontDoorSpec, setupCode: string | undefined): JupyterConsole {
  return {
    url,
    ...(cluster && { caFingerprint: cluster.caFingerprint }),
    ...(setupCode !== undefined && { setupCode }),
  };
}

function portInUse(port: number, consequence: string): string {
  return `another process is listening on port ${port}, so ${consequence}; find it with \`ss -ltnp 'sport = :${port}'\` and stop or move it`;
}
