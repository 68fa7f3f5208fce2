/** The tag of the first image that a pod's manifest names, for example "v1.34.4"; undefined if it names none. */
export function imageTag(manifest: string): string | undefined {
  return /^[\s-]*image: \S+:(\S+)$/m.exec(manifest)?.[1];
}

/** A version of Kubernetes, `vMAJOR.MINOR.PATCH`, of k3s with `+k3sREVISION`. */
export interface KubernetesVersion {
  readonly major: number;
  readonly minor: number;
  readonly patch: number;
  /** The k3s revision, since k3s has several releases per Kubernetes version. Otherwise 0. */
  readonly revision: number;
}

/** Parses a version, or returns undefined if it is invalid. Ignores other suffixes, such as "-rc.1". */
export function parseVersion(text: string): KubernetesVersion | undefined {
  const found = /^v(\d+)\.(\d+)\.(\d+)(?:\+k3s(\d+)|[-+].*)?$/.exec(text);
  if (!found) return undefined;
  const [major = 0, minor = 0, patch = 0, revision = 0] = found.slice(1).map((number) => Number(number ?? 0));
  return { major, minor, patch, revision };
}

/** Returns a negative number if `left` is older, and 0 if both are equal. An invalid version is older than any valid one. */
export function compareVersions(left: string, right: string): number {
  const [a, b] = [parseVersion(left), parseVersion(right)];
  if (!a || !b) return Number(a !== undefined) - Number(b !== undefined);
  return a.major - b.major || a.minor - b.minor || a.patch - b.patch || a.revision - b.revision;
}
