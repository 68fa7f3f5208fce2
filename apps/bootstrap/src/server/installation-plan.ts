const END = { text: "1", number: 0 };

/** Identifies one build of the cluster's manifests. */
export interface Installation {
  /** The version of the cluster-os package. */
  readonly version: string;
  /** Digest of the objects, which distinguishes builds of the same version. */
  readonly digest: string;
}

/**
 * Returns whether `own` should replace the installed manifests. It never downgrades: during a rolling upgrade, old and new
 * servers alternate as leader, and would otherwise overwrite each other's manifests.
 */
export function isInstallationDue(installed: Installation | undefined, own: Installation): boolean {
  if (installed === undefined) return true;
  const order = compareVersions(own.version, installed.version);
  return order > 0 || (order === 0 && own.digest !== installed.digest);
}

/** Negative if `left` is older. It orders as dpkg does, except that `-rc1` marks a pre-release, like `~rc1`. */
function compareVersions(left: string, right: string): number {
  const [a, b] = [partsOf(left), partsOf(right)];
  for (let index = 0; index < Math.max(a.length, b.length); index += 1) {
    const [one, other] = [a[index] ?? END, b[index] ?? END];
    if (one.text !== other.text) return one.text < other.text ? -1 : 1;
    if (one.number !== other.number) return one.number - other.number;
  }
  return 0;
}

/** Splits a version into pairs of text and number. The text is recoded, so that `<` sorts: tilde, end, letters, other characters. */
function partsOf(version: string): readonly (typeof END)[] {
  return [...version.matchAll(/(\D*)(\d*)/g)].map(([, text = "", digits]) => ({
    text: text.replaceAll(/[^A-Za-z~-]/g, "|$&").replaceAll(/[~-]/g, "0") + END.text,
    number: Number(digits),
  }));
}
