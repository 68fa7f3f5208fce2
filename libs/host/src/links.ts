import { execa } from "execa";
import { Notifier, type Trigger } from "@cluster-os/reconcile";

/** `ip monitor` subscribes a moment after it starts, and prints nothing when it has. */
const STARTUP_MS = 1000;
const RESTART_MS = 5000;

/**
 * Fires whenever a program prints something. One process serves all subscribers, and runs only while there are any. If it exits,
 * it is restarted. The trigger also fires shortly after each start, for the events that the program has missed.
 */
export function programOutput(file: string, args: readonly string[]): Trigger {
  const events = new Notifier();
  let stop: (() => void) | undefined;
  const start = (): void => {
    const child = execa(file, args, { reject: false, buffer: false, stdin: "ignore", stderr: "ignore" });
    let isStopped = false;
    let restart: NodeJS.Timeout | undefined;
    const startup = setTimeout(events.notify, STARTUP_MS);
    child.stdout.on("data", events.notify);
    void child.then(() => {
      if (!isStopped) restart = setTimeout(start, RESTART_MS);
    });
    stop = () => {
      isStopped = true;
      clearTimeout(startup);
      clearTimeout(restart);
      child.kill();
    };
  };
  return (fire) => {
    if (!events.hasSubscribers) start();
    const subscription = events.trigger(fire);
    return {
      [Symbol.dispose]: () => {
        subscription[Symbol.dispose]();
        if (!events.hasSubscribers) stop?.();
      },
    };
  };
}

/** Fires when a network interface, address or route changes, including those of pods. */
export const linkChanged: Trigger = programOutput("ip", ["-oneline", "monitor", "link", "address", "route"]);
