/**
 * The versions of Kubernetes, etcd, Node.js and Debian, and their ends of support. CONTRIBUTING.md explains how to raise them.
 * `make release` loads this file without the workspace's export condition, so it must import nothing.
 */

/** A series of versions with one end of support, such as Kubernetes 1.34. */
export interface Series {
  /** The last day of upstream support, in UTC. */
  readonly ends: string;
}

interface KubernetesSeries extends Series {
  /** The version that tools/kube builds. */
  readonly version: string;
  /** etcd publishes no dates. It is compiled into the Kubernetes binary, so its support ends with that of Kubernetes. */
  readonly etcd: string;
}

interface DebianSeries extends Series {
  readonly codename: string;
  /** The last day of Debian's long-term support, which follows the regular support. */
  readonly ltsEnds: string;
}

export interface SupportTable {
  readonly kubernetes: Readonly<Record<string, KubernetesSeries>>;
  readonly node: Readonly<Record<string, Series>>;
  readonly debian: Readonly<Record<string, DebianSeries>>;
}

/** A series stays listed after its pin is gone, because nodes may still run it. */
export const END_OF_SUPPORT: SupportTable = {
  kubernetes: {
    "1.34": { version: "1.34.4", etcd: "3.6.4", ends: "2026-10-27" },
    "1.35": { version: "1.35.12", etcd: "3.6.18", ends: "2027-02-28" },
    "1.36": { version: "1.36.8", etcd: "3.6.18", ends: "2027-06-28" },
    "1.37": { version: "1.37.3", etcd: "3.7.5", ends: "2027-10-28" },
  },
  node: {
    "24": { ends: "2028-04-30" },
    "26": { ends: "2029-04-30" },
  },
  debian: {
    "13": { codename: "trixie", ends: "2028-08-09", ltsEnds: "2030-06-30" },
  },
};

const WARNING_DAYS = 60;
const DAY_MS = 86_400_000;

export type Component = keyof SupportTable;

/** Versions in any of their usual forms, such as "v1.34.9+k3s1", "24.21.0" and "13". */
export type Versions = { readonly [Name in Component]?: string | undefined };

export interface SupportWarning {
  readonly component: Component;
  /** For example "support for Node.js 24 ends on 2028-04-30". */
  readonly message: string;
}

/** Returns the table's key for a version: "1.34" for Kubernetes, and the major version for the others. */
export function seriesOf(component: Component, version: string | undefined): string {
  return (component === "kubernetes" ? /^v?(\d+\.\d+)/ : /^v?(\d+)/).exec(version ?? "")?.[1] ?? "";
}

/** Lists the versions whose support has ended, or ends within 60 days. A version that is not listed gets no warning. */
export function supportWarnings(versions: Versions, nowMs: number): readonly SupportWarning[] {
  return (["kubernetes", "node", "debian"] as const).flatMap((component) => {
    const series = seriesOf(component, versions[component]);
    const entry = END_OF_SUPPORT[component][series];
    if (entry === undefined) return [];
    const lastDayMs = Date.parse(entry.ends);
    if (nowMs < lastDayMs - WARNING_DAYS * DAY_MS) return [];
    const name = {
      kubernetes: `Kubernetes ${series} and its etcd`,
      node: `Node.js ${series}`,
      debian: `Debian ${series}`,
    }[component];
    const verb = nowMs < lastDayMs + DAY_MS ? "ends" : "ended";
    const lts = "ltsEnds" in entry ? ` (LTS until ${entry.ltsEnds})` : "";
    return [{ component, message: `support for ${name} ${verb} on ${entry.ends}${lts}` }];
  });
}
