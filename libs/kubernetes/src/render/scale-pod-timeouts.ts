import { Timeouts } from "@cluster-os/std";
import { isVerySlow } from "./controllers.ts";

/** The environment variable that passes the timeout scale to a pod, both in charts and in the objects that bootstrap installs. */
export const TIMEOUT_SCALE_VARIABLE = "CLUSTER_OS_PATIENCE";

interface Probe {
  readonly periodSeconds?: number;
  readonly timeoutSeconds?: number;
}

interface Variable {
  readonly name: string;
  readonly value?: string;
}

interface Container {
  readonly name?: string;
  readonly env?: readonly Variable[];
  readonly resources?: { readonly requests?: object };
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
 * An operator's CPU request on a very slow node. The usual 20m becomes a cgroup weight of 1, the same as no request. This
 * becomes 3, like the controller manager's.
 */
const SLOW_OPERATOR_CPU = "60m";

/**
 * Applies the timeout scale to the pods of Deployments and DaemonSets. It multiplies their probe timeouts, probe periods and
 * toleration times and HTTP/2 timeouts, and sets {@link TIMEOUT_SCALE_VARIABLE} in the containers that declare it. On very slow
 * nodes it also raises the operators' CPU requests.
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
  const { name, env, resources, livenessProbe, readinessProbe, startupProbe } = container;
  return {
    ...container,
    ...(env && { env: env.map((one) => scaleVariable(one, timeouts)) }),
    ...(name === "operator" &&
      isVerySlow(timeouts) && {
        resources: { ...resources, requests: { ...resources?.requests, cpu: SLOW_OPERATOR_CPU } },
      }),
    ...(livenessProbe && { livenessProbe: scaleProbe(livenessProbe, timeouts) }),
    ...(readinessProbe && { readinessProbe: scaleProbe(readinessProbe, timeouts) }),
    ...(startupProbe && { startupProbe: scaleProbe(startupProbe, timeouts) }),
  };
}

function scaleVariable(variable: Variable, timeouts: Timeouts): Variable {
  const { name, value } = variable;
  if (name === TIMEOUT_SCALE_VARIABLE) return { name, value: String(timeouts.scale) };
  if (value === undefined || !/^HTTP2_\w+_SECONDS$/.test(name)) return variable;
  return { name, value: String(timeouts.seconds(Number(value))) };
}

/** Scales a probe, rounding up to the whole seconds that the API requires. */
function scaleProbe(probe: Probe, timeouts: Timeouts): Probe {
  return {
    ...probe,
    periodSeconds: timeouts.seconds(probe.periodSeconds ?? DEFAULT_PERIOD_S),
    timeoutSeconds: timeouts.seconds(probe.timeoutSeconds ?? DEFAULT_TIMEOUT_S),
  };
}
