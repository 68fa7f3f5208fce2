/** Distinguishes a temporary outage of the Kubernetes API from errors that waiting does not fix. */
import { CommandError } from "./command.ts";
import type { Observation } from "./machines.ts";
import { isMember } from "./best-informed.ts";

/** The API did not respond. A request that failed in this way may still have been applied. */
export class ApiOutageError extends CommandError {}

const UNAVAILABLE: readonly RegExp[] = [
  /connection refused|connection to the server .* was refused/,
  /: (unexpected )?EOF\b|connection reset by peer|broken pipe|http2: (client connection lost|server sent GOAWAY)/,
  /TLS handshake timeout|i\/o timeout|Client\.Timeout|context deadline exceeded/,
  /\((ServiceUnavailable|Timeout|ServerTimeout|TooManyRequests)\)|apiserver is shutting down/,
  /etcdserver: (leader changed|no leader|request timed out|too many requests)/,
];
/** A definitive response from the API. It may quote any text. */
const DEFINITIVE_RESPONSE = /\((AlreadyExists|BadRequest|Conflict|Forbidden|Invalid|NotFound)\)| is invalid:/;
/** kubectl also concludes this when its discovery requests fail, which it logs on earlier lines. */
const UNKNOWN_TYPE = /doesn't have a resource type|ensure CRDs are installed/;

/** kubectl's error, without the warnings before it. */
export function reasonOf(stderr: string): string {
  return stderr.trim().split("\n").at(-1) ?? "";
}

/** Whether kubectl's error output shows that it got no response from the API. */
export function isOutage(stderr: string): boolean {
  const reason = reasonOf(stderr);
  if (DEFINITIVE_RESPONSE.test(reason)) return false;
  const evidence = UNKNOWN_TYPE.test(reason) ? stderr : reason;
  return UNAVAILABLE.some((pattern) => pattern.test(evidence));
}

/** Whether a server is about to be ready. Bootstrap reports `starting` while its API server fails the readiness check. */
export function hasStartingServer(observations: readonly Observation[]): boolean {
  return observations.some(
    ({ status }) => status?.role === "server" && status.kubernetes.state === "starting" && isMember(status),
  );
}
