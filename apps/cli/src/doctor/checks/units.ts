import { finding, type Finding } from "../catalogue.ts";
import type { HostFacts, UnitFacts } from "../facts.ts";

/** The units to check, and the node state from which each must be running. */
const NEEDED: Readonly<Record<string, "always" | "member" | "kubernetes" | "installed" | "when-failed">> = {
  "cluster-os-bootstrap.service": "always",
  // Only where the kernel has no WireGuard.
  "cluster-os-wireguard.service": "when-failed",
  "chrony.service": "member",
  "containerd.service": "kubernetes",
  "cluster-os-images.service": "when-failed",
  "cluster-os-balancer.service": "kubernetes",
  "kubelet.service": "kubernetes",
  "k3s.service": "when-failed",
  "k3s-agent.service": "when-failed",
  "cluster-os-node-agent.service": "kubernetes",
  "cluster-os-homes.service": "when-failed",
  "cluster-os-storage.service": "installed",
  "cluster-os-ceph-mon.service": "when-failed",
  "cluster-os-ceph-mgr.service": "when-failed",
  "cluster-os-ceph-mds.service": "when-failed",
  "cluster-os-ceph-osd.service": "when-failed",
  "cluster-os-front-door.service": "when-failed",
  "cluster-os-ingress.service": "when-failed",
  "cluster-os-mdns.service": "when-failed",
};

/** kubeadm's units that k3s does not need, because it embeds those components. */
const REPLACED_BY_K3S: readonly string[] = ["containerd.service", "kubelet.service"];

export const UNITS: readonly string[] = Object.keys(NEEDED);

export function checkUnits(facts: HostFacts): readonly Finding[] {
  const units = facts.units ?? [];
  const hasK3s = units.some(({ name, isLoaded }) => name === "k3s.service" && isLoaded);
  return units
    .filter(({ name }) => !(hasK3s && REPLACED_BY_K3S.includes(name)))
    .filter((unit) => isNeeded(unit, facts) && !isHealthy(unit))
    .map((unit) => {
      const { name, lastLine } = unit;
      const why = lastLine === undefined ? {} : { why: `its last log line is: ${lastLine}` };
      return finding("unit-down", describe(unit), {
        ...why,
        remedy: unit.isLoaded
          ? `correct the error in its log (\`journalctl -u ${name}\`), then run \`systemctl start ${name}\``
          : "install the packages cluster-os and cluster-os-kubernetes (or cluster-os-k3s)",
      });
    });
}

function isNeeded({ name, activeState, subState, isLoaded }: UnitFacts, { status }: HostFacts): boolean {
  if (activeState === "failed" || subState === "auto-restart") return true;
  switch (NEEDED[name]) {
    case "always":
      return true;
    case "installed":
      return isLoaded;
    case "member":
      return status?.clusterId !== undefined;
    case "kubernetes":
      return status?.kubernetes.state === "ready" || status?.kubernetes.state === "starting";
    case "when-failed":
    case undefined:
      return false;
    default:
      return NEEDED[name] satisfies never;
  }
}

function isHealthy({ activeState, subState }: UnitFacts): boolean {
  return ["active", "reloading", "activating"].includes(activeState) && subState !== "auto-restart";
}

function describe({ name, isLoaded, activeState, subState, result }: UnitFacts): string {
  if (!isLoaded) return `${name} is not installed`;
  if (subState === "auto-restart") return `${name} keeps crashing (${result})`;
  if (activeState === "failed") return `${name} has failed (${result})`;
  return `${name} is ${activeState}`;
}
