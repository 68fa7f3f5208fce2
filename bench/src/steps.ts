/** A progress line of `cluster-os up`. */
export interface Step {
  /** Seconds since `up` started. */
  readonly seconds: number;
  /** The machine it happened on; undefined for the lab as a whole. */
  readonly machine: string | undefined;
  readonly what: string;
}

/** Parses the progress lines of `cluster-os up`, in order. */
export function parseSteps(output: string): readonly Step[] {
  return [...output.matchAll(/^ +([0-9]+\.[0-9]) s {2}(?:(m[0-9]+) )?(.+)$/gm)].map(
    ([, seconds, machine, what]) => ({
      seconds: Number(seconds),
      machine,
      what: what ?? "",
    }),
  );
}

/** Returns one row per step, with the times of the first and last machine to reach it. Lab-wide steps have a single time. */
export function stepRows(progress: readonly Step[], machines: number): readonly (readonly string[])[] {
  const steps = [...new Set(progress.map(({ machine, what }) => nameOf(machine, what)))];
  return steps.map((step) => {
    const times = progress
      .filter(({ machine, what }) => nameOf(machine, what) === step)
      .map(({ seconds }) => seconds);
    const isPerMachine =
      times.length > 1 || progress.some(({ machine, what }) => machine !== undefined && what === step);
    const first = Math.min(...times).toFixed(1);
    return [
      step,
      first,
      isPerMachine ? Math.max(...times).toFixed(1) : first,
      isPerMachine ? `${times.length}/${machines}` : "",
    ];
  });
}

/** Normalizes a step's text, so that it is the same for all machines and does not contain the random node name. */
function nameOf(machine: string | undefined, what: string): string {
  if (machine !== undefined) return /^is n-/.test(what) ? "local API responds" : what;
  if (/^n-\S+ is Ready$/.test(what)) return "ClusterNode is Ready";
  return what.replace(/ m[0-9]+$/, " a machine");
}
