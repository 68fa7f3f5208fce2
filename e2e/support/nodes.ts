import { findCondition, type ClusterNodeObject } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { kubectlJson, labMachine, must } from "./cluster-os.ts";

export type { ClusterNodeObject };

/** All ClusterNodes, by their index. */
export async function clusterNodes(): Promise<readonly ClusterNodeObject[]> {
  const { items } = await kubectlJson<{ readonly items: readonly ClusterNodeObject[] }>(
    "get",
    "clusternodes",
  );
  return items.toSorted((left, right) => (left.status?.index ?? 0) - (right.status?.index ?? 0));
}

export function isReady(node: ClusterNodeObject | undefined): boolean {
  return findCondition(node?.status?.conditions, "Ready")?.status === "True";
}

/** Whether there are exactly `count` ClusterNodes and all are Ready. */
export async function allReady(count: number): Promise<boolean> {
  const nodes = await clusterNodes();
  return nodes.length === count && nodes.every(isReady);
}

/** The node name of machine `number`. */
export async function nodeNameOf(number: number): Promise<string> {
  return (await must(["shell", `m${number}`, "--", "hostname"])).trim();
}

/** A node's address in the mesh. */
export function meshAddressOf(node: ClusterNodeObject): string {
  return node.status?.addresses?.find(({ type }) => type === "Mesh")?.address ?? "";
}

interface EtcdMembers {
  readonly members: readonly { readonly name: string; readonly isLearner?: boolean }[];
}

/** curl's arguments for the member list of a server's own etcd. */
async function memberListRequest(server: Machine): Promise<readonly string[]> {
  const request = (ca: string, client: string, address: string): readonly string[] => [
    ...["--cacert", ca, "--cert", `${client}.crt`, "--key", `${client}.key`],
    ...["--data", "{}", `https://${address}/v3/cluster/member/list`],
  ];
  if (process.env["KUBERNETES"] !== "k3s") {
    const keys = "/etc/kubernetes/pki/etcd";
    return request(`${keys}/ca.crt`, `${keys}/healthcheck-client`, "127.0.0.1:2379");
  }
  const keys = "/var/lib/rancher/k3s/server/tls/etcd";
  const address = await server.run(["sed", "-n", "s/^node-ip: //p", "/etc/rancher/k3s/config.yaml"]);
  return request(`${keys}/server-ca.crt`, `${keys}/client`, `${address.trim()}:2382`);
}

/** Returns the node names of etcd's voters, as etcd on this server reports them. */
export async function etcdVoters(machine: number): Promise<readonly string[]> {
  const server = await labMachine(machine);
  const curl = ["curl", "--silent", "--fail", "--max-time", "5", ...(await memberListRequest(server))];
  const { members } = JSON.parse(await server.run(curl)) as EtcdMembers;
  // k3s appends eight random digits to the node name.
  return members
    .filter(({ isLearner }) => isLearner !== true)
    .map(({ name }) => name.replace(/-[0-9a-f]{8}$/, ""));
}

/** Returns each peer's last handshake as WireGuard reports it, in Unix seconds; 0 means never. */
export async function handshakes(machine: number): Promise<readonly number[]> {
  const lines = (await must(["shell", `m${machine}`, "--", "wg", "show", "cos0", "latest-handshakes"]))
    .trim()
    .split("\n");
  return lines.map((line) => Number(line.split("\t")[1]));
}
