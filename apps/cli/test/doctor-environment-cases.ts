import type { HostFacts } from "../src/doctor/facts.ts";

const id = "0123456789abcdef";

export const ENVIRONMENT_CASES: readonly {
  name: string;
  change: Partial<HostFacts>;
  expected: string[];
}[] = [
  {
    name: "nothing in an environment that is being distributed",
    change: {
      environments: {
        report: { images: [{ id, state: "Fetching" }] },
        all: [{ name: "science", stage: "Distributing", message: "" }],
      },
    },
    expected: [],
  },
  {
    name: "a failed build, and an image that the node cannot fetch",
    change: {
      environments: {
        report: { images: [{ id, state: "Failed", message: "the disk is full" }] },
        all: [{ name: "science", stage: "Failed", message: "No candidates\nfor nunpy" }],
      },
    },
    expected: [
      "environment-not-mounted error: the disk is full",
      "environment-failed warning: No candidates for nunpy",
    ],
  },
];
