import { CommandError } from "@cluster-os/std";
import type { Context } from "../../cluster/context.ts";

const NVIDIA_DRIVER = "/usr/lib/cluster-os/libexec/nvidia-driver";

/** Runs on the terminal, because mokutil asks for the password itself. */
export async function enrollKey({ lab, localHost, program }: Context): Promise<void> {
  // A checkout must never change the firmware of the developer's computer.
  if (lab.isPossible)
    throw new CommandError("this command changes the firmware's keys of a node, and must run there", {
      hint: `${program} shell m1`,
    });
  if ((await localHost.run([NVIDIA_DRIVER, "enroll-key"])) !== 0)
    throw new CommandError("no key was submitted to the firmware; the cause is shown above");
}
