import { createHash } from "node:crypto";
import {
  JUPYTER_RUN_DIRECTORY,
  type FrontDoorSpec,
  type JupyterConsole,
  type JupyterNodeStatus,
  type RunningFrontDoor,
} from "@cluster-os/api";
import type { UnitState } from "@cluster-os/host";
import type { Timeouts } from "@cluster-os/std";
import { renderHaproxy } from "./haproxy.ts";

export interface DoorFacts {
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
export function planDoor({ spec, unit, running, listening }: DoorFacts, timeouts?: Timeouts): DoorPlan {
  if (!spec?.cluster && !spec?.site) return { action: "close", status: { frontDoor: "Off" } };
  if (unit === "activating" || unit === "deactivating") return { action: "wait" };
  const isActive = unit === "active";
  if (!isActive && listening.includes(443))
    return {
      action: "close",
      status: { frontDoor: "PortInUse", message: portInUse(443, "this node cannot serve JupyterHub") },
    };
  const hasHttp = !listening.includes(80) || (isActive && running?.ports.includes("80/tcp") === true);
  const status: JupyterNodeStatus = {
    frontDoor: "Serving",
    ...(!hasHttp && { message: portInUse(80, "http:// is not redirected to https://") }),
  };
  const files = renderHaproxy(
    spec,
    {
      directory: JUPYTER_RUN_DIRECTORY,
      https: "0.0.0.0:443",
      http: hasHttp ? "0.0.0.0:80" : undefined,
      user: "haproxy",
    },
    timeouts,
  );
  const digest = createHash("sha256")
    .update(JSON.stringify([...files]))
    .digest("hex");
  if (isActive && running?.digest === digest) return { action: "keep", status };
  // mDNS is open on every node, so that the next announcer detects a conflict from its first probe on.
  const ports: RunningFrontDoor["ports"] = hasHttp
    ? ["443/tcp", "80/tcp", "5353/udp"]
    : ["443/tcp", "5353/udp"];
  return { action: isActive ? "reload" : "start", status, files, running: { digest, ports } };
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
