import { Remembered, type Clock } from "@cluster-os/std";
import type { Context } from "../context.ts";
import type { Host } from "./host.ts";

/** systemd has a link here, for journald, named after each unit that is neither inactive nor failed (src/core/unit.c). */
export const UNIT_LINKS = "/run/systemd/units";
const TRUE_MS = 15_000;

/**
 * Whether units run, for who asks at every look: a process of systemctl each time takes more of the processor than most of what is done with the
 * answer. A unit that ran stands for running as long as systemd has its link, and systemd is asked anew every 15 s.
 */
export function unitWatch(options: {
  readonly host: Pick<Host, "list" | "run">;
  readonly clock: Pick<Clock, "now">;
}): Context["isActive"] {
  const { host, clock } = options;
  const answers = new Remembered<boolean>(TRUE_MS, clock);
  return async (unit, signal) => {
    const ask = async (): Promise<boolean> => {
      const command = { file: "systemctl", args: ["is-active", "--quiet", unit], timeoutMs: 5000 };
      return (await host.run(command, signal)).exitCode === 0;
    };
    if ((await host.list(UNIT_LINKS)).includes(`invocation:${unit}`))
      return answers.get(unit, ask, (isActive) => isActive);
    answers.forget();
    return ask();
  };
}
