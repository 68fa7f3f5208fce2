import { Timeouts } from "@cluster-os/std";
import type { Host } from "./host.ts";

/**
 * Wraps a host so that all timeouts are multiplied by the timeout scale. Slow hardware can need minutes instead of seconds, and
 * an operation that is repeatedly killed and restarted there would never complete.
 */
export function scaleHostTimeouts(host: Host, timeoutScale: number): Host {
  if (timeoutScale === 1) return host;
  const timeouts = new Timeouts(timeoutScale);
  return {
    ...host,
    patience: timeoutScale,
    run: (command, signal) => host.run({ ...command, timeoutMs: timeouts.ms(command.timeoutMs) }, signal),
    download: (request, target, signal) =>
      host.download({ ...request, timeoutMs: timeouts.ms(request.timeoutMs) }, target, signal),
    request: (request, signal) =>
      host.request({ ...request, timeoutMs: timeouts.ms(request.timeoutMs) }, signal),
    converse: (socketPath, line, timeoutMs = 1000) => host.converse(socketPath, line, timeouts.ms(timeoutMs)),
  };
}
