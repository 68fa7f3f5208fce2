import { execa } from "execa";

const BUILDER_UNIT = "cluster-os-environment-builder.service";

export interface Units {
  /** Starts the unit of one of the agent's commands, unless it is running. Does not wait. */
  start(command: "store" | "build"): Promise<void>;
  /** Resolves to the unit's result, such as "success" or "oom-kill", once all of the builder's processes have exited. */
  runBuilder(): Promise<string>;
  stopBuilder(): Promise<void>;
}

export const systemdUnits: Units = {
  async start(command) {
    await execa("systemctl", ["start", "--no-block", `cluster-os-environment-${command}.service`]);
  },
  async runBuilder() {
    const started = await execa("systemctl", ["start", BUILDER_UNIT], { reject: false });
    if (!started.failed) return "success";
    const { stdout } = await execa("systemctl", ["show", "--property=Result", "--value", BUILDER_UNIT], {
      reject: false,
    });
    // A mistake in a user's file must not leave the node with a failed unit.
    await execa("systemctl", ["reset-failed", BUILDER_UNIT], { reject: false });
    return stdout === "success" ? started.stderr : stdout;
  },
  async stopBuilder() {
    await execa("systemctl", ["stop", BUILDER_UNIT]);
  },
};
