import { execa } from "execa";
import { Timeouts } from "@cluster-os/std";

const TIMEOUT_S = 3;

/**
 * How far this clock is ahead of the first of these time servers to respond, in milliseconds; undefined if none does
 * within three seconds. `chronyd -Q` never sets the clock, and runs beside the chrony service.
 */
export async function measureClock(
  sources: readonly string[],
  signal: AbortSignal,
  timeouts = Timeouts.DEFAULT,
  [program, ...args]: readonly [string, ...string[]] = ["/usr/sbin/chronyd"],
): Promise<number | undefined> {
  // "pool" tries several addresses of a name, and also takes a single address.
  const directives = sources.map((name) => `pool ${name} iburst maxsamples 1`);
  const { stderr } = await execa(program, [...args, "-Q", "-t", String(TIMEOUT_S), ...directives], {
    reject: false,
    stdin: "ignore",
    // A slow node needs longer to start chronyd, but the time servers respond as fast.
    timeout: TIMEOUT_S * 1000 + timeouts.ms(2000),
    killSignal: "SIGKILL",
    cancelSignal: signal,
  });
  signal.throwIfAborted();
  // chronyd prints what would have to be added to the clock.
  const seconds = /System clock wrong by (-?[0-9.]+) seconds/.exec(stderr)?.[1];
  return seconds === undefined ? undefined : -Number(seconds) * 1000;
}
