/**
 * The table of Debian packages. A new feature package needs an entry here and its files in infra/deb/NAME; builds, images, releases
 * and the lab read this table. Shell scripts and the lab get names from it by kind:
 *
 *     node tools/deb/packages.ts core|feature|image|optional...
 *
 * With KUBERNETES=k3s, that command prints cluster-os-k3s instead of cluster-os-kubernetes.
 */

/**
 * core: every node has it. feature: images have it, a lab can choose, and an upgrade does not install it. image: only disk images
 * have it. optional: built on request.
 */
export type PackageKind = "core" | "feature" | "image" | "optional";

export interface PackageEntry {
  readonly kind: PackageKind;
  /** Apps that are bundled into /usr/lib/cluster-os/APP.js. */
  readonly programs?: readonly string[];
  /** Glob patterns of its units, drop-in directories and libexec programs in infra/systemd. cluster-os has all the others. */
  readonly units?: readonly string[];
  /** The units that an upgrade restarts. Units that carry traffic, jobs or data keep running. */
  readonly restarted?: readonly string[];
}

/** In the order of installation. Kubernetes is first because it seldom changes, so that its layer is reused. */
export const PACKAGES = {
  "cluster-os-kubernetes": {
    kind: "core",
    units: ["kubelet.service*", "containerd.service.d", "cluster-os-images.service", "import-images"],
  },
  "cluster-os": {
    kind: "core",
    programs: ["bootstrap", "node-agent", "cli"],
    restarted: [
      "cluster-os-bootstrap.service",
      "cluster-os-node-agent.service",
      "cluster-os-pod-images.service",
    ],
  },
  "cluster-os-slurm": {
    kind: "core",
    units: [
      "cluster-os-{slurm,completions}*",
      "{munge,sackd,slurmd}.service.d",
      "{start,try}-slurmctld",
      "slurm-*",
      "print-completions",
    ],
  },
  "cluster-os-storage": {
    kind: "feature",
    programs: ["storage-agent"],
    units: ["cluster-os-{storage,ceph}*", "{storage,ceph}-*", "srv-cluster*", "cri-containerd-.scope.d"],
    restarted: ["cluster-os-storage.service"],
  },
  // Its server tree and images come from tools/jupyter.
  "cluster-os-jupyter": {
    kind: "feature",
    units: ["cluster-os-{jupyter,front-door,mdns}*", "{jupyter,front-door}-*"],
  },
  // Its builder comes from tools/environments.
  "cluster-os-environments": {
    kind: "feature",
    programs: ["environment-agent"],
    units: ["cluster-os-environment*", "environment-*"],
  },
  // It needs the k3s program: see tools/k3s.
  "cluster-os-k3s": { kind: "optional", units: ["k3s*"] },
  "cluster-os-image": {
    kind: "image",
    units: [
      "cluster-os-{console,emulated,installer,setup,ssh-host-keys,wifi-retry}.*",
      "cluster-os-setup-*",
      "{getty@*,iwd,systemd-networkd-wait-online}.service.d",
      "has-login",
      "rescue-getty",
    ],
    restarted: ["cluster-os-console.service"],
  },
} as const satisfies Readonly<Record<string, PackageEntry>>;

export type PackageName = keyof typeof PACKAGES;

export const ALL_PACKAGES = Object.keys(PACKAGES) as readonly PackageName[];

export function entryOf(name: PackageName): PackageEntry {
  return PACKAGES[name];
}

export function packagesOfKind(...kinds: readonly string[]): readonly PackageName[] {
  return ALL_PACKAGES.filter((name) => kinds.includes(PACKAGES[name].kind));
}

/** The directory in /usr/lib/cluster-os for the code that a package's programs share or load lazily. */
export function chunksOf(name: PackageName): string {
  return name === "cluster-os" ? "chunks" : `chunks/${name}`;
}

/** What `make node` builds. */
export const PACKAGE_NAMES = packagesOfKind("core", "feature");

if (import.meta.main) {
  const names = packagesOfKind(...process.argv.slice(2)).join("\n");
  const isK3s = process.env["KUBERNETES"] === "k3s";
  console.log(isK3s ? names.replace("cluster-os-kubernetes", "cluster-os-k3s") : names);
}
