/**
 * Calls `stop` once, on the first SIGTERM or SIGINT.
 *
 * The listeners stay registered afterwards. While a child process runs, execa has its own listener, which
 * runs after this one. If it is the only one left, it kills this process immediately, without cleanup or
 * logging.
 */
export function onShutdown(stop: (signal: NodeJS.Signals) => void): void {
  let isStopping = false;
  for (const name of ["SIGTERM", "SIGINT"] as const)
    process.on(name, () => {
      if (isStopping) return;
      isStopping = true;
      stop(name);
    });
}
