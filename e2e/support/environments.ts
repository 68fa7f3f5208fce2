import type { SoftwareEnvironmentObject, SoftwareEnvironmentStatus } from "@cluster-os/api";
import { expect } from "chai";
import { kubectlJson } from "./cluster-os.ts";
import { eventually, MINUTE_MS } from "./scenario.ts";

/** The file in docs/examples that defines the environment `science`. */
export const SCIENCE_EXAMPLE = "softwareenvironment.yaml";

/** Throws unless the status is about the current spec. */
export async function environmentStatus(name: string): Promise<SoftwareEnvironmentStatus> {
  const { metadata, status = {} } = await kubectlJson<SoftwareEnvironmentObject>(
    "get",
    "softwareenvironment",
    name,
  );
  expect(status.observedGeneration, `the observed generation of ${name}`).to.equal(metadata.generation);
  return status;
}

/** Waits for one of `stages`. Stops at once if the build has failed permanently. */
export async function waitForStage(
  name: string,
  stages: readonly string[],
  timeoutMs = 5 * MINUTE_MS,
): Promise<SoftwareEnvironmentStatus> {
  let status: SoftwareEnvironmentStatus = {};
  const check = async (): Promise<void> => {
    status = await environmentStatus(name);
    expect(status.stage, status.message).to.be.oneOf([...stages, "Failed"]);
  };
  await eventually(`${name} is ${stages.join(" or ")}`, check, timeoutMs);
  expect(status.stage, status.message).to.be.oneOf(stages);
  return status;
}

/** Waits until the current spec is the default on all ready nodes, and returns the ID of its version. */
export async function waitForVersion(name: string, timeoutMs = 15 * MINUTE_MS): Promise<string> {
  return (await waitForStage(name, ["Ready"], timeoutMs)).id ?? expect.fail(`${name} has no version`);
}
