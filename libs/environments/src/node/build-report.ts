import {
  environmentSolutionOf,
  MAX_ENVIRONMENT_MESSAGE_LENGTH,
  type EnvironmentBuildEvent,
  type EnvironmentBuildReport,
  type EnvironmentManifest,
} from "@cluster-os/api";

export type BuildState = Omit<EnvironmentBuildReport, "id">;
export type BuildFailure = Omit<Extract<EnvironmentBuildEvent, { event: "failure" }>, "version" | "event">;

export function runningBuild(stage: string, message: string): BuildState {
  return {
    state: "Running",
    stage: stage.slice(0, 32),
    message: message.slice(0, MAX_ENVIRONMENT_MESSAGE_LENGTH),
  };
}

export function failedBuild({ stage, message, reason, retryable }: BuildFailure): BuildState {
  return {
    ...runningBuild(stage, message),
    state: "Failed",
    reason: reason.slice(0, 64),
    transient: retryable,
  };
}

export function succeededBuild(manifest: EnvironmentManifest): BuildState {
  const { id, digest, sizeBytes, kernel } = manifest;
  return {
    state: "Succeeded",
    solution: environmentSolutionOf(manifest),
    image: { id, digest, sizeBytes, hasKernel: kernel },
  };
}

/** Why the builder failed, from its last event and the `Result` of its systemd unit. */
export function builderFailure(last: EnvironmentBuildEvent | undefined, result: string): BuildFailure {
  if (last?.event === "failure") return last;
  const stage = last?.event === "progress" ? last.stage : "Starting";
  if (result === "timeout") {
    const message =
      "the build was stopped at its time limit; use a closer mirror, or build it elsewhere with cluster-os env build";
    return { stage, reason: "TimedOut", message, retryable: false };
  }
  const cause =
    result === "oom-kill" || result === "signal"
      ? "was killed, probably because the node ran out of memory"
      : `ended unexpectedly (${result})`;
  const message = `the builder ${cause}; see journalctl --unit=cluster-os-environment-builder on that node`;
  return { stage, reason: "BuilderFailed", message, retryable: true };
}
