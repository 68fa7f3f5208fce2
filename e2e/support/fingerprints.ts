import type { Machine } from "@cluster-os/lab";
import { CHANGE_FIELD } from "@cluster-os/std";
import { kubectlJson, must } from "./cluster-os.ts";

/** Maps the name of each item to a value that changes whenever the item is written or recreated. */
export type Fingerprints = Readonly<Record<string, string>>;

/** Fingerprints of what Cluster-OS manages on a machine. */
export interface MachineFingerprints {
  /** The invocation IDs of the active systemd units. */
  readonly units: Fingerprints;
  /** The files in /etc and /var/lib/cluster-os. */
  readonly files: Fingerprints;
  /** The network interfaces except those of pods, and the mesh's peers. */
  readonly links: Fingerprints;
}

/** Excludes the replicas of slurmctld's state, which can change at any time. */
const FILES = ["/etc", "/var/lib/cluster-os", "-path", "/var/lib/cluster-os/replicas", "-prune", "-o"];

export async function fingerprintsOf(machine: Machine): Promise<MachineFingerprints> {
  const [units, files, links, peers] = await Promise.all([
    machine.run(["systemctl", "show", "--property=Id,ActiveState,InvocationID", "*.service", "*.socket"]),
    // Ignore find's exit code: a file may be removed during the walk.
    machine.exec(["find", ...FILES, "-type", "f", "-printf", "%p\\t%i %T@\\n"]).then(({ stdout }) => stdout),
    machine.run(["ip", "-oneline", "link", "show"]),
    machine.run(["wg", "show", "cos0", "allowed-ips"]),
  ]);
  return {
    units: unitsIn(units),
    files: Object.fromEntries(linesOf(files).map((line) => line.split("\t") as [string, string])),
    links: {
      ...Object.fromEntries(
        linesOf(links).flatMap((line): readonly (readonly [string, string])[] => {
          const [, index = "", name = ""] = /^(\d+): ([^:@]+)/.exec(line) ?? [];
          return /^(veth|cni)/.test(name) ? [] : [[name, index]];
        }),
      ),
      ...Object.fromEntries(linesOf(peers).map((line) => line.split("\t") as [string, string])),
    },
  };
}

function unitsIn(text: string): Fingerprints {
  const units = text.split("\n\n").map((block) => {
    const valueOf = (name: string): string => new RegExp(`^${name}=(.*)$`, "m").exec(block)?.[1] ?? "";
    return { id: valueOf("Id"), state: valueOf("ActiveState"), run: valueOf("InvocationID") };
  });
  return Object.fromEntries(units.filter(({ state }) => state === "active").map(({ id, run }) => [id, run]));
}

/** Heartbeats, events and metrics change all the time. `differencesOfNodes` compares ClusterNodes. */
const EXCLUDED_KINDS = [
  ...["leases.coordination.k8s.io", "events", "events.events.k8s.io", "componentstatuses"],
  ...["nodes.metrics.k8s.io", "pods.metrics.k8s.io"],
  "clusternodes.cluster-os.dev",
];

interface KubernetesObject {
  readonly kind: string;
  readonly metadata: {
    readonly namespace?: string;
    readonly name: string;
    readonly uid?: string;
    readonly resourceVersion?: string;
    readonly managedFields?: unknown;
  };
  readonly status?: {
    readonly conditions?: readonly Readonly<Record<string, unknown>>[];
    readonly containerStatuses?: readonly { readonly restartCount: number }[];
    readonly replicas?: unknown;
  };
}

/** Returns a fingerprint of every API object, which changes with each write that is more than a heartbeat. */
export async function objectFingerprints(): Promise<Fingerprints> {
  const kinds = linesOf(await must(["kubectl", "api-resources", "--verbs=list", "--output=name"]));
  const { items } = await kubectlJson<{ readonly items: readonly KubernetesObject[] }>(
    ...["get", "--all-namespaces", kinds.filter((kind) => !EXCLUDED_KINDS.includes(kind)).join(",")],
  );
  // Bootstrap tokens expire automatically.
  const kept = items.filter(({ metadata: { name } }) => !name.startsWith("bootstrap-token-"));
  return Object.fromEntries(
    kept.flatMap((object) => {
      const name = `${object.kind} ${object.metadata.namespace ?? ""}/${object.metadata.name}`;
      return [[name, fingerprintOf(object)], ...transitionsOf(name, object)];
    }),
  );
}

/** A SlurmCluster's transition times are separate entries, so that a test can allow one condition to change and change back. */
function transitionsOf(
  name: string,
  { kind, status }: KubernetesObject,
): readonly (readonly [string, string])[] {
  if (kind !== "SlurmCluster") return [];
  return (status?.conditions ?? []).map(({ type, lastTransitionTime }) => [
    `${name}/transitions/${String(type)}`,
    String(lastTransitionTime),
  ]);
}

function fingerprintOf(object: KubernetesObject): string {
  const { metadata, status, ...rest } = object;
  const { uid = "", resourceVersion = "", managedFields: _, ...named } = metadata;
  switch (object.kind) {
    // A pod's readiness is probed again whenever its kubelet restarts.
    case "Pod":
      return [uid, ...(status?.containerStatuses ?? []).map(({ restartCount }) => restartCount)].join(" ");
    // The kubelet writes it with every heartbeat.
    case "Node": {
      const conditions = status?.conditions?.map(({ lastHeartbeatTime: __, ...condition }) => condition);
      return JSON.stringify({ ...rest, named, status: { ...status, conditions } });
    }
    // Its replicas advance whenever slurmctld saves.
    case "SlurmCluster": {
      const conditions = status?.conditions?.map(({ lastTransitionTime: __, ...condition }) => condition);
      return JSON.stringify({
        ...rest,
        named,
        status: { ...status, conditions, replicas: undefined, savedJobs: undefined },
      });
    }
    // The condition shows when a failed probe ended.
    case "APIService":
      return `${resourceVersion} ${JSON.stringify(status?.conditions)}`;
    default:
      return resourceVersion;
  }
}

function linesOf(text: string): readonly string[] {
  return text.split("\n").filter((line) => line !== "");
}

const JOURNALS = ["cluster-os-bootstrap", "cluster-os-node-agent"].map((unit) => `--unit=${unit}`);

/** Returns the changes that bootstrap and node-agent logged on this machine since `since`, in Unix seconds. */
export async function changesSince(
  machine: Machine | undefined,
  since: number,
): Promise<readonly Readonly<Record<string, unknown>>[]> {
  const journal = await machine?.run([
    ...["journalctl", ...JOURNALS, `--since=@${since}`, "--output=cat", "--quiet"],
  ]);
  return (
    (journal ?? "")
      .split("\n")
      // Skip systemd's own messages about the unit.
      .filter((line) => line.startsWith("{"))
      .map((line) => JSON.parse(line) as Readonly<Record<string, unknown>>)
      .filter((line) => CHANGE_FIELD in line)
  );
}
