import { Timeouts } from "@cluster-os/std";

/** The environment variable that passes the timeout scale to a pod, both in charts and in the objects that bootstrap installs. */
export const TIMEOUT_SCALE_VARIABLE = "CLUSTER_OS_PATIENCE";

interface Probe {
  readonly periodSeconds?: number;
  readonly timeoutSeconds?: number;
}

interface Container {
  readonly env?: readonly { readonly name: string; readonly value?: string }[];
  readonly livenessProbe?: Probe;
  readonly readinessProbe?: Probe;
  readonly startupProbe?: Probe;
}

interface Pod {
  readonly containers?: readonly Container[];
  readonly tolerations?: readonly { readonly tolerationSeconds?: number }[];
}

interface Workload {
  readonly kind?: string;
  readonly spec?: { readonly template?: { readonly spec?: Pod } };
}

/** The API server's defaults (Probe in core/v1). */
const DEFAULT_PERIOD_S = 10;
const DEFAULT_TIMEOUT_S = 1;

/**
 * Applies the timeout scale to the pods of Deployments and DaemonSets. It multiplies their probe timeouts, probe periods and
 * toleration times, and sets {@link TIMEOUT_SCALE_VARIABLE} in the containers that declare it.
 */
export function scalePodTimeouts<T extends object>(
  objects: readonly T[],
  timeoutScale: number,
): readonly T[] {
  if (timeoutScale === 1) return objects;
  const timeouts = new Timeouts(timeoutScale);
  return objects.map((object) => {
    const { kind, spec } = object as Workload;
    const containers = spec?.template?.spec?.containers;
    if (!containers || (kind !== "Deployment" && kind !== "DaemonSet")) return object;
    const tolerations = spec.template?.spec?.tolerations?.map((one) =>
      one.tolerationSeconds === undefined
        ? one
        : { ...one, tolerationSeconds: timeouts.seconds(one.tolerationSeconds) },
    );
    const pod = {
      ...spec.template?.spec,
      ...(tolerations && { tolerations }),
      containers: containers.map((one) => scaleContainer(one, timeouts)),
    };
    return { ...object, spec: { ...spec, template: { ...spec.template, spec: pod } } };
  });
}

function scaleContainer(container: Container, timeouts: Timeouts): Container {
  const { env, livenessProbe, readinessProbe, startupProbe } = container;
  return {
    ...container,
    ...(env && {
      env: env.map((one) =>
        one.name === TIMEOUT_SCALE_VARIABLE ? { ...one, value: String(timeouts.scale) } : one,
      ),
    }),
    ...(livenessProbe && { livenessProbe: scaleProbe(livenessProbe, timeouts) }),
    ...(readinessProbe && { readinessProbe: scaleProbe(readinessProbe, timeouts) }),
    ...(startupProbe && { startupProbe: scaleProbe(startupProbe, timeouts) }),
  };
}

/** Scales a probe, rounding up to the whole seconds that the API requires. */
function scaleProbe(probe: Probe, timeouts: Timeouts): Probe {
  return {
    ...probe,
    periodSeconds: timeouts.seconds(probe.periodSeconds ?? DEFAULT_PERIOD_S),
    timeoutSeconds: timeouts.seconds(probe.timeoutSeconds ?? DEFAULT_TIMEOUT_S),
  };
}
