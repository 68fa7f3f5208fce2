/** The supported distributions, in order of preference if several are installed. */
export const DISTRIBUTIONS = ["kubeadm", "k3s"] as const;
export type DistributionName = (typeof DISTRIBUTIONS)[number];

/** Each distribution's package, and the binary that shows it is installed. */
export const PROVIDERS: Readonly<
  Record<DistributionName, { readonly package: string; readonly program: string }>
> = {
  kubeadm: { package: "cluster-os-kubernetes", program: "/usr/bin/kubeadm" },
  k3s: { package: "cluster-os-k3s", program: "/usr/bin/k3s" },
};

/** The configured distribution is not installed. */
export class NoDistributionError extends Error {
  override readonly name = "NoDistributionError";
}

/**
 * Chooses the configured distribution, or else the installed one. Without either it chooses kubeadm, which can be installed
 * later; the node is a mesh member in the meantime.
 */
export function chooseDistribution(
  wanted: DistributionName | undefined,
  installed: ReadonlySet<DistributionName>,
): DistributionName {
  if (wanted !== undefined) {
    if (installed.has(wanted)) return wanted;
    const { package: name, program } = PROVIDERS[wanted];
    throw new NoDistributionError(
      `cluster-os.yaml sets "kubernetes: ${wanted}", but ${program} is not installed: install the package ${name}`,
    );
  }
  return DISTRIBUTIONS.find((name) => installed.has(name)) ?? DISTRIBUTIONS[0];
}
