/** The compose file of three nodes, and the same containers as options of `podman run`. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { parse } from "yaml";
import { NODE_CONTEXT } from "./node.ts";

export interface ComposeService {
  readonly image: string;
  readonly privileged: boolean;
  readonly cgroup: string;
  readonly pids_limit: number;
  readonly tmpfs: readonly string[];
  readonly networks: readonly string[];
  readonly ports: readonly string[];
  readonly volumes: readonly string[];
  readonly secrets: readonly { readonly source: string; readonly target: string }[];
  readonly stop_grace_period: string;
  readonly environment?: unknown;
}

export interface Compose {
  readonly services: Readonly<Record<string, ComposeService>>;
  readonly networks: Readonly<Record<string, unknown>>;
  readonly volumes: Readonly<Record<string, unknown>>;
  readonly secrets: Readonly<Record<string, { readonly file: string }>>;
}

export interface Project {
  /** Prefix of the names of containers, networks and volumes. */
  readonly name: string;
  /** The directory that has a file for each secret. */
  readonly directory: string;
}

export async function readCompose(): Promise<Compose> {
  return parse(await readFile(join(NODE_CONTEXT, "compose.yaml"), "utf8"), { merge: true }) as Compose;
}

/** The options and the image. The restart policy is left out, so that a container that fails stays down. */
export function podmanRunArguments(service: ComposeService, project: Project): readonly string[] {
  return [
    ...(service.privileged ? ["--privileged"] : []),
    `--cgroupns=${service.cgroup}`,
    `--pids-limit=${service.pids_limit}`,
    `--stop-timeout=${Number.parseInt(service.stop_grace_period, 10)}`,
    ...service.tmpfs.map((mount) => `--tmpfs=${mount}`),
    ...service.networks.map((network) => `--network=${project.name}-${network}`),
    ...service.ports.map((port) => `--publish=${port}`),
    ...service.volumes.map((volume) => `--volume=${project.name}-${volume}`),
    ...service.secrets.map(
      ({ source, target }) => `--volume=${join(project.directory, source)}:${target}:ro`,
    ),
    service.image,
  ];
}
