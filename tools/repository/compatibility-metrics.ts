import type { Checkout } from "./compatibility-checkout.ts";

interface Metric {
  readonly name: string;
  readonly labelNames: readonly string[];
}

/** The status of a ready server, which has every metric of bootstrap. */
const SERVER_STATUS = {
  members: { alive: 1 },
  controlPlane: {
    voters: [],
    learners: [],
    autopilot: { epoch: 0, wanted: 1, action: "nothing", isLeader: true },
  },
  kubernetes: { state: "ready" },
  problems: [],
  counters: { sent: 1 },
};

/** The metrics of bootstrap and the operators, and their labels. */
export async function metrics(checkout: Checkout): Promise<readonly string[]> {
  const render = await checkout.load<(status: unknown) => string>("apps/bootstrap", "renderMetrics");
  const slurm = await checkout.load<(status: () => undefined) => readonly Metric[]>(
    "apps/slurm-operator",
    "slurmMetrics",
  );
  const Kube = await checkout.load<new () => { registry: { getMetricsAsArray(): readonly Metric[] } }>(
    "libs/kube",
    "KubeMetrics",
  );
  return [
    ...parseSamples(render(SERVER_STATUS)),
    ...slurm(() => undefined),
    ...new Kube().registry.getMetricsAsArray(),
  ].flatMap(({ name, labelNames }) => [name, ...labelNames.map((label) => `${name} label ${label}`)]);
}

/** Parses Prometheus' text format. */
function parseSamples(text: string): readonly Metric[] {
  return [...text.matchAll(/^(\w+)(\{.*\})? /gm)].map(([, name = "", labels = ""]) => ({
    name,
    labelNames: labels.match(/\w+(?==")/g) ?? [],
  }));
}
