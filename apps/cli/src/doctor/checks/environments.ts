import { shortMessage } from "../../output/environments.ts";
import { finding, type Finding } from "../catalogue.ts";
import type { HostFacts } from "../facts.ts";

export function checkEnvironments({ environments }: HostFacts): readonly Finding[] {
  const { report, all = [] } = environments ?? {};
  const ofNode = (report?.images ?? [])
    .filter(({ state }) => state === "Failed")
    .map(({ id, message = "no reason was reported" }) => `the image ${id} is not mounted: ${message}`);
  if (report?.message !== undefined) ofNode.unshift(report.message);
  return [
    ...ofNode.map((what) => finding("environment-not-mounted", what)),
    ...all
      .filter(({ stage }) => stage === "Failed" || stage === "Retrying")
      .map(({ name, message }) =>
        finding("environment-failed", `the environment ${name} failed: ${shortMessage(message)}`),
      ),
  ];
}
