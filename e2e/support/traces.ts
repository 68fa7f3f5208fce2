import type { Machine } from "@cluster-os/lab";
import { CHANGE_FIELD } from "@cluster-os/std";
import { kubectlJson, must } from "./cluster-os.ts";

/** By name of a thing: what becomes another one whenever that is written or made anew. */
export type Traces = Readonly<Record<string, string>>;

/** What Cluster-OS keeps on a machine. */
export interface MachineTraces {
  /** systemd's units that are active, by the ID of their run. */
  readonly units: Traces;
  /** Of /etc and Cluster-OS's own folder. */
  readonly files: Traces;
  /** Network interfaces but pods', and the mesh's peers. */
  readonly links: Traces;
}

/** What slurmctld saves is copied whenever it likes. */
const FILES = ["/etc", "/var/lib/cluster-os", "-path", "/var/lib/cluster-os/replicas", "-prune", "-o"];

export async function tracesOf(machine: Machine): Promise<MachineTraces> {
  const [units, files, links, peers] = await Promise.all([
    machine.run(["systemctl", "show", "--property=Id,ActiveState,InvocationID", "*.service", "*.socket"]),
    // A file that goes while it is looked at is none.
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

function unitsIn(text: string): Traces {
  const units = text.split("\n\n").map((block) => {
    const valueOf = (name: string): string => new RegExp(`^${name}=(.*)$`, "m").exec(block)?.[1] ?? "";
    return { id: valueOf("Id"), state: valueOf("ActiveState"), run: valueOf("InvocationID") };
  });
  return Object.fromEntries(units.filter(({ state }) => state === "active").map(({ id, run }) => [id, run]));
}

/** Kinds whose objects tell that somebody lives, or what happened; ClusterNodes have `differencesOfNodes`. */
const LEFT_OUT = [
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

/** Every object of the API by what becomes another with each write that says something new. */
export async function tracesOfObjects(): Promise<Traces> {
  const kinds = linesOf(await must(["kubectl", "api-resources", "--verbs=list", "--output=name"]));
  const { items } = await kubectlJson<{ readonly items: readonly KubernetesObject[] }>(
    ...["get", "--all-namespaces", kinds.filter((kind) => !LEFT_OUT.includes(kind)).join(",")],
  );
  // Tokens for a join end by themselves.
  const kept = items.filter(({ metadata: { name } }) => !name.startsWith("bootstrap-token-"));
  return Object.fromEntries(
    kept.flatMap((object) => {
      const name = `${object.kind} ${object.metadata.namespace ?? ""}/${object.metadata.name}`;
      return [[name, traceOf(object)], ...transitionsOf(name, object)];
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

function traceOf(object: KubernetesObject): string {
  const { metadata, status, ...rest } = object;
  const { uid = "", resourceVersion = "", managedFields: _, ...named } = metadata;
  switch (object.kind) {
    // Whether it is ready is asked anew whenever its kubelet begins.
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
      return JSON.stringify({ ...rest, named, status: { ...status, conditions, replicas: undefined } });
    }
    default:
      return resourceVersion;
  }
}

function linesOf(text: string): readonly string[] {
  return text.split("\n").filter((line) => line !== "");
}

const JOURNALS = ["cluster-os-bootstrap", "cluster-os-node-agent"].map((unit) => `--unit=${unit}`);

/** What bootstrap and node-agent changed of their machine since then (seconds since 1970), by their own logs. */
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
      // systemd says things of the unit as well.
      .filter((line) => line.startsWith("{"))
      .map((line) => JSON.parse(line) as Readonly<Record<string, unknown>>)
      .filter((line) => CHANGE_FIELD in line)
  );
}
