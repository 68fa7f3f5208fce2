import type { Host } from "./host.ts";

/**
 * Wraps a host so that all timeouts are multiplied by the timeout scale. Slow hardware can need minutes instead of seconds, and
 * an operation that is repeatedly killed and restarted there would never complete.
 */
export function scaleHostTimeouts(host: Host, patience: number): Host {
  if (patience === 1) return host;
  return {
    ...host,
    patience,
    run: (command, signal) => host.run({ ...command, timeoutMs: command.timeoutMs * patience }, signal),
    download: (request, target, signal) =>
      host.download({ ...request, timeoutMs: request.timeoutMs * patience }, target, signal),
    request: (request, signal) =>
      host.request({ ...request, timeoutMs: request.timeoutMs * patience }, signal),
  };
}
