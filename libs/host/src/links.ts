import { createInterface } from "node:readline";
import { execa } from "execa";
import type { Trigger } from "@cluster-os/reconcile";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";

/** `ip monitor` subscribes a moment after it starts, and prints nothing when it has. */
const STARTUP_MS = 1000;
/** The pause before a restart. It doubles up to RESYNC_MS while the program keeps exiting. */
const RESTART_MS = 5000;
const LONGEST_DETAIL = 400;

/** Creates a trigger for those lines of a program's output that `accepts` selects. */
export type LineTriggers = (accepts: (line: string) => boolean) => Trigger;

/**
 * Triggers from a program that prints a line per event. One process serves all subscribers, and runs only while there are any. If it
 * exits, it is restarted with backoff, and a process warning reports why. Events may have been missed shortly after each start and when it prints an error, so all triggers fire then.
 */
export function programLines(file: string, args: readonly string[]): LineTriggers {
  const subscribers = new Set<{ readonly accepts: (line: string) => boolean; readonly fire: () => void }>();
  const notify = (line?: string): void => {
    for (const { accepts, fire } of [...subscribers]) if (line === undefined || accepts(line)) fire();
  };
  let stop: (() => void) | undefined;
  const start = (pauseMs: number): void => {
    const startedAt = performance.now();
    let lastError = "";
    const child = execa(file, args, { reject: false, buffer: false, stdin: "ignore" });
    let isStopped = false;
    let isStarted = false;
    let restart: NodeJS.Timeout | undefined;
    const startup = setTimeout(() => {
      isStarted = true;
      notify();
    }, STARTUP_MS);
    createInterface({ input: child.stdout })
      .on("line", notify)
      .on("error", () => child.kill());
    child.stderr.on("data", (text: Buffer) => {
      lastError = (lastError + text.toString()).slice(-LONGEST_DETAIL);
      if (isStarted) notify();
    });
    void child.then(({ shortMessage = `${file} exited` }) => {
      if (isStopped) return;
      const afterMs = performance.now() - startedAt > RESYNC_MS ? RESTART_MS : pauseMs;
      if (afterMs === RESTART_MS)
        process.emitWarning(
          `changes are noticed late until ${file} runs again: ${shortMessage} ${lastError}`,
        );
      restart = setTimeout(start, afterMs, Math.min(2 * afterMs, RESYNC_MS));
    });
    stop = () => {
      isStopped = true;
      clearTimeout(startup);
      clearTimeout(restart);
      child.kill();
    };
  };
  return (accepts) => (fire) => {
    if (subscribers.size === 0) start(RESTART_MS);
    const subscriber = { accepts, fire };
    subscribers.add(subscriber);
    return {
      [Symbol.dispose]: () => {
        if (subscribers.delete(subscriber) && subscribers.size === 0) stop?.();
      },
    };
  };
}

/** Fires whenever a program prints a line. See {@link programLines}. */
export function programOutput(file: string, args: readonly string[]): Trigger {
  return programLines(file, args)(() => true);
}

/** Fires for selected lines of `ip monitor`, each of which reports a changed interface, address or route. */
export const linkChangedWhere: LineTriggers = programLines("ip", [
  "-oneline",
  "monitor",
  "link",
  "address",
  "route",
]);

/** Fires when a network interface, address or route changes, including those of pods. */
export const linkChanged: Trigger = linkChangedWhere(() => true);
