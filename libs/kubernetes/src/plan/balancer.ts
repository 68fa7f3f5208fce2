import { Timeouts } from "@cluster-os/std";
import { serverArguments, type BalancedServer } from "../render/haproxy.ts";

/** A server in a running HAProxy. */
export interface RunningServer extends BalancedServer {
  /** Whether the server was disabled earlier and gets no connections. */
  readonly isDisabled: boolean;
}

/** The bit of `srv_admin_state` for forced maintenance (HAProxy management guide, "show servers state"). */
const FORCED_MAINTENANCE = 0x01;

/** Parses the response to "show servers state": a version, the field names, and one line per server. */
export function parseServersState(response: string): readonly RunningServer[] {
  const [names = "", ...lines] = response.split("\n").slice(1);
  const fields = names.replace(/^# /, "").split(" ");
  return lines
    .filter((line) => line !== "")
    .map((line) => {
      const values = line.split(" ");
      const field = (name: string): string => values[fields.indexOf(name)] ?? "";
      return {
        backend: field("be_name") as BalancedServer["backend"],
        name: field("srv_name"),
        address: field("srv_addr"),
        isDisabled: (Number(field("srv_admin_state")) & FORCED_MAINTENANCE) !== 0,
      };
    });
}

/**
 * Returns the runtime API commands that switch a running HAProxy to the wanted servers: none if it already has them, and
 * undefined if a reload is needed. Connections to remaining servers survive, also when a single server becomes one of several. A
 * removed server is only disabled, and can be enabled again by name.
 */
export function planServers(
  running: readonly RunningServer[],
  wanted: readonly BalancedServer[],
  timeouts = Timeouts.DEFAULT,
): readonly string[] | undefined {
  const known = new Map(running.map((server) => [idOf(server), server]));
  if (wanted.some((server) => (known.get(idOf(server)) ?? server).address !== server.address))
    return undefined;
  const enableCommands = wanted.flatMap((server) => {
    const id = idOf(server);
    const isEnabled = known.get(id)?.isDisabled === false;
    if (isEnabled) return [];
    const added = [`add server ${id} ${serverArguments(server, timeouts)}`, `enable health ${id}`];
    // HAProxy assumes that a new server is up. One that was never checked must pass a health check first.
    const wasChecked = running.some(({ name, isDisabled: isOut }) => name === server.name && !isOut);
    return [
      ...(known.has(id) ? [] : added),
      `enable server ${id}`,
      ...(wasChecked ? [] : [`set server ${id} health down`]),
    ];
  });
  const kept = new Set(wanted.map(idOf));
  const disableCommands = running
    .filter((server) => !server.isDisabled && !kept.has(idOf(server)))
    .flatMap((server) => {
      const isGone = !wanted.some(({ name }) => name === server.name);
      // Also close its connections in the "alone" backend.
      const entries = isGone ? running.filter(({ name }) => name === server.name) : [];
      return [
        `disable server ${idOf(server)}`,
        ...entries.map((entry) => `shutdown sessions server ${idOf(entry)}`),
      ];
    });
  // Enable first, so that a server is always available.
  return [...enableCommands, ...disableCommands];
}

function idOf({ backend, name }: BalancedServer): string {
  return `${backend}/${name}`;
}
