import { systemUnits } from "@cluster-os/host";
import { describeError } from "@cluster-os/std";

const BUILDER_UNIT = "cluster-os-environment-builder.service";

export interface Units {
  /** Starts the unit of one of the agent's commands, unless it is running. Does not wait. */
  start(command: "store" | "build"): Promise<void>;
  /** Resolves to the unit's result, such as "success" or "oom-kill", once all of the builder's processes have exited. */
  runBuilder(): Promise<string>;
  stopBuilder(): Promise<void>;
}

export const systemdUnits: Units = {
  start: (command) =>
    systemUnits.command("start", `cluster-os-environment-${command}.service`, { wait: false }),
  async runBuilder() {
    try {
      await systemUnits.command("start", BUILDER_UNIT);
      return "success";
    } catch (error) {
      const shown = await systemUnits.properties(BUILDER_UNIT, ["Result"]).catch(() => undefined);
      // A mistake in a user's file must not leave the node with a failed unit.
      await systemUnits.command("reset-failed", BUILDER_UNIT).catch(() => undefined);
      return shown && shown.Result !== "success" ? shown.Result : describeError(error);
    }
  },
  stopBuilder: () => systemUnits.command("stop", BUILDER_UNIT),
};
