import { percentile } from "../latencies.ts";

const SOURCES = { directory: "a local directory", image: "the image", home: "/home" } as const;

/** The seconds of one import from each source. */
export type ImportRun = Readonly<
  Record<keyof typeof SOURCES, { readonly cold: number; readonly warm: number }>
>;

export interface Distribution {
  readonly buildS: number;
  /** From the image being in the shared file system until all nodes have mounted it. */
  readonly mountedS: number;
  /** From the same moment until `module load` gives it on all nodes. */
  readonly defaultS: number;
}

type Row = readonly string[];

export const HEADERS = ["measurement", "target", "median", "range"];

/** Each ratio is taken within one run, so that the host's load affects both sides alike. */
export function importRows(runs: readonly ImportRun[]): readonly Row[] {
  return (["warm", "cold"] as const).flatMap((cache) => [
    ...(["directory", "image", "home"] as const).map((source) =>
      row(`${cache} import from ${SOURCES[source]} (s)`, runs, (run) => run[source][cache]),
    ),
    ...(["image", "home"] as const).map((source) =>
      row(
        `${cache} import from ${SOURCES[source]} (times local)`,
        runs,
        (run) => run[source][cache] / run.directory[cache],
        source === "image" ? "1.1" : "",
      ),
    ),
  ]);
}

export function distributionRows(builds: readonly Distribution[]): readonly Row[] {
  return [
    row("build (s)", builds, ({ buildS }) => buildS),
    row("built image to mounted on all nodes (s)", builds, ({ mountedS }) => mountedS),
    row("built image to default on all nodes (s)", builds, ({ defaultS }) => defaultS),
  ];
}

function row<T>(name: string, runs: readonly T[], of: (run: T) => number, target = ""): Row {
  const sorted = runs.map(of).toSorted((left, right) => left - right);
  const at = (share: number): string => percentile(sorted, share).toFixed(2);
  return [name, target, at(0.5), `${at(0)} to ${at(1)}`];
}
