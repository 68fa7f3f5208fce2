/** Reads the JSON report of ginkgo, the runner of Kubernetes' e2e suite. */
import { z } from "zod";

const Spec = z.object({
  ContainerHierarchyTexts: z.array(z.string()).nullable(),
  LeafNodeType: z.string(),
  LeafNodeText: z.string(),
  State: z.string(),
  Failure: z.object({ Message: z.string() }).optional(),
});
const Report = z.array(z.object({ SpecReports: z.array(Spec).nullable() }));

export interface Outcome {
  readonly passed: readonly string[];
  /** Each is a test's name and the first line of its message. A failed setup of the suite is one too. */
  readonly failed: readonly string[];
  /** The tests that skipped themselves, with their reasons. */
  readonly skipped: readonly string[];
}

export function outcomeOf(report: string): Outcome {
  const outcome = { passed: [] as string[], failed: [] as string[], skipped: [] as string[] };
  for (const spec of Report.parse(JSON.parse(report)).flatMap(({ SpecReports }) => SpecReports ?? [])) {
    const name = [...(spec.ContainerHierarchyTexts ?? []), spec.LeafNodeText || spec.LeafNodeType].join(" ");
    const message = spec.Failure?.Message.split("\n", 1)[0];
    if (spec.State === "passed") {
      if (spec.LeafNodeType === "It") outcome.passed.push(name);
    } else if (spec.State !== "skipped" && spec.State !== "pending") {
      outcome.failed.push(`${name}: ${message ?? spec.State}`);
    } else if (message !== undefined) {
      // A test that was not selected has no message.
      outcome.skipped.push(`${name}: ${message}`);
    }
  }
  return outcome;
}
