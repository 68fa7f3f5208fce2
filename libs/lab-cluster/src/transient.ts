/** Recognizes failures that are unrelated to the behavior under test: the API or slurmctld was briefly unavailable. */

const API_UNAVAILABLE: readonly RegExp[] = [
  /no server is ready|connection refused|connection to the server .* was refused/,
  /: (unexpected )?EOF\b|connection reset by peer|http2: (client connection lost|server sent GOAWAY)/,
  /TLS handshake timeout|i\/o timeout|Client\.Timeout|context deadline exceeded/,
  /\((ServiceUnavailable|Timeout|ServerTimeout|TooManyRequests)\)|apiserver is shutting down/,
  /etcdserver: (leader changed|no leader|request timed out|too many requests)/,
];

const CONTROLLER_UNAVAILABLE =
  /Unable to contact slurm controller|Socket timed out on send\/recv|Zero Bytes were transmitted|in standby mode/;

export function isApiUnavailable(message: string): boolean {
  return API_UNAVAILABLE.some((pattern) => pattern.test(message));
}

export function isControllerUnavailable(message: string): boolean {
  return CONTROLLER_UNAVAILABLE.test(message);
}

/** Whether kubectl with these arguments has the same effect when it runs twice. */
export function isRepeatable([verb = "", ...rest]: readonly string[]): boolean {
  if (verb === "patch") return rest.includes("--type=merge");
  if (verb === "delete") return rest.includes("--ignore-not-found");
  return ["get", "logs", "apply", "wait"].includes(verb);
}
