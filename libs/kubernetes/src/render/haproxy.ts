import { compareText, Timeouts } from "@cluster-os/std";
import type { BalancerPlacement, ServerAddress } from "../distribution.ts";
import { API_SERVER_PORT, BALANCER_PORT, PATHS } from "../settings.ts";

/**
 * A server in HAProxy's configuration. A single server has its own backend with more lenient checks. There is no alternative to
 * it, however slow its etcd is, and dropping all connections would make all clients reconnect at once and overload it.
 */
export interface BalancedServer {
  readonly backend: "alone" | "several";
  readonly name: string;
  readonly address: string;
}

export function balancedServers(servers: readonly ServerAddress[]): readonly BalancedServer[] {
  const backend = servers.length === 1 ? "alone" : "several";
  const sorted = [...servers].sort((left, right) => compareText(left.nodeName, right.nodeName));
  return sorted.map(({ nodeName, address }) => ({ backend, name: nodeName, address }));
}

/**
 * Health check timing, in milliseconds. HAProxy's timeout for a check's connection, including the handshake, is the check
 * interval. With several servers, one that refuses connections, is frozen or is partitioned leaves the rotation within three
 * seconds, at most `3 * every + again`. A server that completes the handshake keeps its connections while its response is
 * pending, but new ones go to other servers once the response is `late`. A single failed check closes no connection.
 */
export const CHECKS_MS = {
  alone: { every: 1000, again: 500, response: 3000 },
  several: { every: 850, again: 400, late: 1500, response: 3000 },
} as const;
const CONNECT_MS = 1000;

/**
 * Each check is a new connection. A resumed TLS 1.2 session needs no key exchange, while TLS 1.3 always makes one. Checks carry no
 * credentials, and clients' connections are passed through unchanged.
 */
const CHECK_TLS = "check-ssl verify none ssl-max-ver TLSv1.2";

/** What follows a server's name in haproxy's configuration, and in its command "add server". */
export function serverArguments({ backend, address }: BalancedServer, timeouts = Timeouts.DEFAULT): string {
  const { every, again } = CHECKS_MS[backend];
  const times = `inter ${time(every, timeouts)} fastinter ${time(again, timeouts)} downinter ${time(500, timeouts)}`;
  const whenDown = backend === "alone" ? "" : " on-marked-down shutdown-sessions";
  return `${address}:${API_SERVER_PORT} check ${CHECK_TLS} ${times} fall 2 rise 1${whenDown}`;
}

/**
 * Renders the HAProxy configuration of the balancer in front of the API servers. The order of `servers` does not matter. An empty
 * list is valid, and connections are then refused. Host processes connect on loopback, and the node's pods on its mesh address.
 * The timeout scale stretches the checks, because slow nodes respond late and each check costs a TLS handshake.
 */
export function renderBalancer(
  { servers, meshAddress, podNetwork }: BalancerPlacement,
  timeouts = Timeouts.DEFAULT,
): string {
  const fastKeepAlive = `    # These connections outlive the server's move to "several", which stops its checks here. Only keep-alives test them.
    srvtcpka-idle ${time(3000, timeouts)}
    srvtcpka-intvl ${time(1000, timeouts)}
    srvtcpka-cnt 3
`;
  const backend = (name: BalancedServer["backend"], readyz: string, keepAlive = ""): string => `
backend ${name}
    balance leastconn
${keepAlive}    # Check readiness, not just the port, so that a starting or stopping server gets no requests.
    option httpchk GET ${readyz}
    http-check expect status 200
    timeout check ${time(CHECKS_MS[name].response, timeouts)}
${balancedServers(servers)
  .filter((server) => server.backend === name)
  .map((server) => `    server ${server.name} ${serverArguments(server, timeouts)}\n`)
  .join("")}`;
  return `# Rendered by cluster-os-bootstrap from the cluster's membership. Changes are overwritten.
global
    log stdout format raw daemon notice
    stats socket ${PATHS.balancerSocket} mode 600 level admin expose-fd listeners
    user haproxy
    group haproxy
    maxconn 2000
    # The default is a thread per core, each with its own memory and TLS sessions.
    nbthread 1
    # After a reload the old process stops checking servers, so it must not keep connections for long. Changing the
    # server list needs no reload.
    hard-stop-after 3s
    # Otherwise haproxy terminates the script after one slow step, and paused frontends never resume.
.if version_atleast(2.8)
    tune.lua.burst-timeout 0
.endif
    lua-load ${PATHS.balancerScript}

defaults
    mode tcp
    log global
    option dontlog-normal
    timeout connect ${time(CONNECT_MS, timeouts)}
    # Watches and terminals can be idle for a long time. Clients that need keep-alives send their own.
    timeout client 1h
    timeout server 1h
    # Retry a failed connection on another server.
    retries 3
    option redispatch 1
    # A node that has vanished sends no reset, so clients would hang. With several servers, failed checks close its
    # connections. Keep-alives always do, and a live node's kernel responds to them even under heavy load.
    option srvtcpka
    srvtcpka-idle ${time(10_000, timeouts)}
    srvtcpka-intvl ${time(5000, timeouts)}
    srvtcpka-cnt 3

frontend api
    bind 127.0.0.1:${BALANCER_PORT}
    use_backend alone if { nbsrv(alone) gt 0 }
    default_backend several

frontend pods
    # "transparent" allows the bind before the mesh interface has its address.
    bind ${meshAddress}:${BALANCER_PORT} transparent
    # Accept only this node's pods, and leave most connections for the node's own processes.
    tcp-request connection reject unless { src ${podNetwork} }
    maxconn 200
    use_backend alone if { nbsrv(alone) gt 0 }
    default_backend several
${backend("alone", "/readyz?exclude=etcd&exclude=etcd-readiness", fastKeepAlive)}${backend("several", "/readyz")}`;
}

function time(ms: number, timeouts: Timeouts): string {
  return `${timeouts.ms(ms)}ms`;
}

/** Returns a configuration without its server lines. A change to the remainder needs a reload. */
export function withoutServers(configuration: string): string {
  return configuration.replaceAll(/^ {4}server .*\n/gm, "");
}

/**
 * Renders the Lua script for the behaviour that HAProxy's configuration cannot express:
 *
 * - Refuse connections while no server is up. By default HAProxy accepts and closes them, which clients treat as a transient
 *   error: Go clients retry ten times, a second apart, and a kubelet is blocked meanwhile. After a power cut, that delays the API
 *   server that the kubelet is waiting for.
 * - Close a server's connections in the "alone" backend when it goes down in "several". They are most of a new cluster's
 *   connections, and their watches would stall until the kernel times them out. This does not work before HAProxy 2.8, whose
 *   scripts do not see servers that were added at runtime.
 * - Send no new connections to a server that completes the handshake and then hangs, as it does with a stalled disk. A shorter
 *   check timeout would instead close all connections to all servers whenever etcd is slow.
 */
export function renderBalancerScript(timeouts = Timeouts.DEFAULT): string {
  return `-- Rendered by cluster-os-bootstrap. Changes are overwritten.
local POLL_MS = ${timeouts.ms(250)}
local LATE_MS = ${timeouts.ms(CHECKS_MS.several.late)}
-- Longer than an earlier worker lives after a reload: "hard-stop-after".
local ALONE_AFTER_MS = 4000

local function set_listening(wanted)
  for _, name in ipairs({ "api", "pods" }) do
    local frontend = core.frontends[name]
    if wanted then frontend:resume() else frontend:pause() end
  end
end

-- Uses the statistics, because haproxy 2.6 has no function for this.
local function count_servers()
  return core.backends["alone"]:get_stats()["act"] + core.backends["several"]:get_stats()["act"]
end

-- A server that has moved from "alone" to "several" is checked only in "several".
local function close_stale_sessions()
  local several = core.backends["several"].servers
  for name, server in pairs(core.backends["alone"].servers) do
    local one_of_several = several[name]
    if one_of_several and one_of_several:get_stats()["status"] == "DOWN" then server:shut_sess() end
  end
end

-- The duration of each server's current check in milliseconds, by server name.
local checked_for = {}

-- Whether a server's current or last check is late. haproxy marks a running check with an asterisk.
local function is_late(name, stats)
  local is_under_way = (stats["check_status"] or ""):sub(1, 1) == "*"
  checked_for[name] = is_under_way and (checked_for[name] or 0) + POLL_MS or 0
  return math.max(checked_for[name], stats["check_duration"] or 0) >= LATE_MS
end

-- A server with weight 0 keeps its connections and gets no new ones. If all servers are late, all stay in use.
local function prefer_responsive()
  local servers = core.backends["several"].servers
  local late, is_any_responsive = {}, false
  for name, server in pairs(servers) do
    local stats = server:get_stats()
    late[name] = is_late(name, stats)
    if stats["status"] == "UP" and not late[name] then is_any_responsive = true end
  end
  for name, server in pairs(servers) do
    local weight = (late[name] and is_any_responsive) and 0 or 1
    if server:get_weight() ~= weight then server:set_weight(tostring(weight)) end
  end
end

local is_listening, is_alone, waited = true, false, 0

local function poll()
  prefer_responsive()
  local has_servers = count_servers() > 0
  if has_servers ~= is_listening then
    set_listening(has_servers)
    is_listening = has_servers
  end
  -- Workers share their sockets, so an old worker may have paused them for this one just before it exited.
  if not is_alone and waited >= ALONE_AFTER_MS then
    if is_listening then
      set_listening(false)
      set_listening(true)
    end
    is_alone = true
  end
  close_stale_sessions()
end

-- haproxy does not restart a task, so an error must not stop this one.
core.register_task(function()
  local last_error
  while true do
    local is_done, message = pcall(poll)
    if not is_done and message ~= last_error then core.Warning("the balancer's script failed: " .. tostring(message)) end
    last_error = message
    core.msleep(POLL_MS)
    waited = waited + POLL_MS
  end
end)
`;
}
