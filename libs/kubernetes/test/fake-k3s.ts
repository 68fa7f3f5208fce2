import { createHash, X509Certificate } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parse, stringify } from "yaml";
import { K3S, K3S_SERVER_LABELS } from "../src/k3s-settings.ts";
import type { FakeCluster, FakeNode } from "./fake-cluster.ts";
import { CA_CERTIFICATE, NEW_CERTIFICATE, NOW } from "./fixtures.ts";
import { DOCUMENTED } from "./k3s-documented.ts";

type Config = Readonly<Record<string, unknown>>;

export interface FakeK3sNode extends FakeNode {
  readonly release: string;
  /** Whether a connection through the node's balancer succeeds. */
  reachesServer(): boolean;
}

const ETCD_DATA = `${K3S.server}/db/etcd/member/snap/db`;
const RESET_FLAG = `${K3S.server}/db/reset-flag`;

/** The shared server token of each fake cluster, once it is initialized. */
const serverTokens = new WeakMap<FakeCluster, string>();

/**
 * Simulates the effects of a k3s start that the driver can see, on the files below `root`. The model is based on k3s's source and
 * was never compared with the real binary. Throws the errors that k3s would log.
 */
export function startFakeK3s(
  kind: "server" | "agent",
  node: FakeK3sNode,
  root: string,
  cluster: FakeCluster,
): void {
  const config = parse(readFileSync(join(root, K3S.config), "utf8")) as Config;
  rejectUnknownOptions(kind, config);
  if (kind === "server") startServer(node, root, cluster, config);
  else startAgent(node, root, cluster, config);
  write(root, `${K3S.agent}/server-ca.crt`, CA_CERTIFICATE);
  renewIfNeeded(root, `${K3S.agent}/client-kubelet.crt`);
  write(root, `${K3S.agent}/client-kubelet.key`, "key");
  write(root, `${K3S.agent}/kubelet.kubeconfig`, `server: ${String(config["server"])}`);
  write(root, "/etc/rancher/node/password", "secret of the node");
  cluster.nodes.set(node.name, node.address);
  if (kind === "server") cluster.labels.set(node.name, new Set(K3S_SERVER_LABELS));
}

/** k3s renews expiring certificates at each start (docs.k3s.io, "k3s certificate"). */
function renewIfNeeded(root: string, path: string): void {
  if (expiryOf(root, path) - NOW < 120 * 86_400_000) write(root, path, NEW_CERTIFICATE);
}

function expiryOf(root: string, path: string): number {
  const fullPath = join(root, path);
  return existsSync(fullPath) ? Date.parse(new X509Certificate(readFileSync(fullPath)).validTo) : 0;
}

/** `k3s server --cluster-reset` (pkg/cli/server/server.go, pkg/cluster/managed.go). A snapshot is the list of Nodes. */
export function resetFakeK3s(
  args: readonly string[],
  node: FakeNode,
  root: string,
  cluster: FakeCluster,
): void {
  const option = (name: string) => args.find((arg) => arg.startsWith(`--${name}=`))?.split("=")[1];
  const read = (path: string) => readFileSync(join(root, path), "utf8");
  const snapshot = option("cluster-reset-restore-path");
  if (node.isServing) throw new Error("address already in use");
  if ("server" in (parse(read(option("config") ?? K3S.config)) as Config))
    throw new Error("cannot perform cluster-reset while server URL is set");
  if (snapshot !== undefined) {
    const nodes = JSON.parse(read(snapshot)) as [string, string][];
    cluster.nodes.clear();
    for (const [name, address] of nodes) cluster.nodes.set(name, address);
  } else if (existsSync(join(root, RESET_FLAG))) throw new Error("cluster-reset was already performed");
  cluster.bootstrap(node);
  write(root, ETCD_DATA, node.memberName);
  write(root, RESET_FLAG, "");
}

/**
 * A server that reaches no other reads its keys from its own data. Until k3s pull request 13368 it did so through a temporary etcd,
 * which got every etcd-arg but no certificate (pkg/cluster/bootstrap.go, reconcileEtcd).
 */
function readLocalData({ release }: FakeK3sNode, config: Config): void {
  const hasTemporaryEtcd = release.localeCompare("v1.34.4", "en", { numeric: true }) < 0;
  if (hasTemporaryEtcd && (config["etcd-arg"] as string[]).some((arg) => arg.includes("=https://")))
    throw new Error("the temporary etcd has no certificate for an HTTPS address");
}

function rejectUnknownOptions(kind: "server" | "agent", config: Config): void {
  const { server, agent, agentOnly } = DOCUMENTED;
  const known = new Set(kind === "server" ? [...server, ...agent] : [...agent, ...agentOnly]);
  for (const key of Object.keys(config)) {
    if (!known.has(key)) throw new Error(`flag provided but not defined: -${key}`);
  }
}

function startServer(node: FakeK3sNode, root: string, cluster: FakeCluster, config: Config): void {
  const token = readToken(root, config["token-file"]);
  readToken(root, config["agent-token-file"]);
  const hasData = existsSync(join(root, ETCD_DATA));
  if (config["cluster-init"] === true && !hasData) {
    if (token.startsWith("K10")) throw new Error("the token names an authority that does not exist yet");
    serverTokens.set(cluster, token);
    cluster.bootstrap(node);
  } else {
    if (token !== `${prefix()}server:${serverTokens.get(cluster)}`) throw new Error("not authorized");
    if (!hasData) joinEtcd(node, cluster);
    else if (!node.reachesServer()) readLocalData(node, config);
  }
  rmSync(join(root, RESET_FLAG), { force: true });
  write(root, ETCD_DATA, node.memberName);
  write(root, K3S.serverCa, CA_CERTIFICATE);
  for (const name of ["client-admin", "serving-kube-apiserver"])
    renewIfNeeded(root, `${K3S.server}/tls/${name}.crt`);
  for (const name of ["server-ca.crt", "client.crt", "client.key"])
    write(root, `${K3S.etcdPki}/${name}`, name);
  const encoded = Buffer.from("pem").toString("base64");
  const admin = readFileSync(join(root, K3S.server, "tls/client-admin.crt"), "base64");
  const kubeconfig = {
    "current-context": "admin",
    contexts: [{ name: "admin", context: { cluster: "local", user: "admin" } }],
    clusters: [
      {
        name: "local",
        cluster: {
          "certificate-authority-data": encoded,
          server: `https://${String(config["bind-address"])}:6443`,
        },
      },
    ],
    users: [{ name: "admin", user: { "client-certificate-data": admin, "client-key-data": encoded } }],
  };
  write(root, K3S.kubeconfig, stringify(kubeconfig));
}

/** Joins etcd as k3s does: the member is added as a learner, started, and promoted by the leader. */
function joinEtcd(node: FakeK3sNode, cluster: FakeCluster): void {
  if (!node.reachesServer()) throw new Error("failed to get CA certs");
  cluster.addLearner(node);
  cluster.started(node);
  for (const member of cluster.members) delete member.isLearner;
}

/** An agent requests certificates at each start. Its old one is accepted only while its Node exists (pkg/nodepassword). */
function startAgent(node: FakeK3sNode, root: string, cluster: FakeCluster, config: Config): void {
  const token = readToken(root, config["token-file"]);
  if (!node.reachesServer()) throw new Error("failed to get CA certs");
  if (expiryOf(root, `${K3S.agent}/client-kubelet.crt`) > NOW) {
    if (cluster.nodes.has(node.name)) return;
    throw new Error("unable to verify node identity");
  }
  const [id] = token.slice(prefix().length).split(".");
  const secret = cluster.objects.get(`/api/v1/namespaces/kube-system/secrets/bootstrap-token-${id}`);
  const text = JSON.stringify(secret ?? {});
  if (!token.startsWith(prefix()) || !text.includes("system:bootstrappers:k3s:default-node-token"))
    throw new Error("not authorized");
}

function readToken(root: string, path: unknown): string {
  const file = join(root, String(path));
  if ((statSync(file).mode & 0o077) !== 0) throw new Error(`${file} can be read by others`);
  return readFileSync(file, "utf8").trim();
}

function prefix(): string {
  return `K10${createHash("sha256").update(CA_CERTIFICATE).digest("hex")}::`;
}

function write(root: string, path: string, content: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), content, { mode: 0o600 });
}
