import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { findArtifacts, Lab, type Machine } from "@cluster-os/lab";
import { waitFor } from "@cluster-os/std/drivers";
import type { Subject } from "./failures.ts";
import { readyNodes } from "./observed.ts";
import { ServerApi } from "./server-api.ts";

const PACKAGE = "cluster-os-kubernetes_";
const READY_MS = 5 * 60_000;
const CONTAINERD = "/var/lib/cluster-os/kubernetes/containerd.toml";

/** The number of servers that Cluster-OS would choose for a cluster of this size. */
const SERVERS = 3;

/**
 * Creates a cluster with plain kubeadm, from the same binaries, images and machines. It runs `init` and then each `join` in
 * sequence, without pauses. The endpoint is the first server, because there is no load balancer. The cgroup settings match the
 * host, and no image is pulled. Everything else uses kubeadm's defaults.
 */
export async function bootKubeadm(
  name: string,
  nodes: number,
): Promise<{ readonly subject: Subject; readonly upS: number }> {
  const lab = new Lab({ name });
  const artifacts = await findArtifacts(join(import.meta.dirname, "../../.."), process.env);

  const debs = artifacts.debs.filter((path) => path.includes(PACKAGE));
  let startedAt: number | undefined;
  const machines = await lab.up({
    ...artifacts,
    debs,
    nodes,
    config: "",
    onStep: ({ what }) => {
      if (what.startsWith("started ")) startedAt ??= performance.now();
    },
  });
  await Promise.all(machines.map((machine) => machine.waitBooted()));
  await Promise.all(machines.map((machine) => prepare(machine, machines)));
  const key = randomBytes(32).toString("hex");
  const [first, ...others] = machines;
  if (first === undefined) throw new Error("no machine");
  const command = await init(first, key);
  for (const machine of others)
    await joinCluster(machine, command, machine.number <= SERVERS ? key : undefined);
  const servers = machines
    .slice(0, SERVERS)
    .map((machine) => new ServerApi(machine, `https://${addressOf(machine)}:6443`));
  await waitFor(async () => (await readyNodes(servers[0] ?? fail(), 0)).length === nodes, {
    what: "all nodes Ready",
    timeoutMs: READY_MS,
    everyMs: 250,
  });
  const upS = (performance.now() - (startedAt ?? fail())) / 1000;
  return { subject: { name: "kubeadm", machines, servers: () => running(servers), heals: false }, upS };
}

async function running(servers: readonly ServerApi[]): Promise<readonly ServerApi[]> {
  const statuses = await Promise.all(servers.map(({ machine }) => machine.status()));
  return servers.filter((_, index) => statuses[index]?.isRunning === true);
}

/** Sets up kubeadm's prerequisites on a machine: hostname, address, container runtime and CNI. */
async function prepare(machine: Machine, machines: readonly Machine[]): Promise<void> {
  const hosts = machines.map((one) => `${addressOf(one)} ${nameOf(one)}\n`).join("");
  await write(machine, "/etc/hosts", `127.0.0.1 localhost\n${hosts}`);
  await write(machine, "/etc/systemd/system/address.service", addressUnit(machine));
  await write(machine, CONTAINERD, containerdConfig(await hasCgroupV2(machine)));
  await write(machine, "/etc/cni/net.d/10-bridge.conflist", cniConfig(machine));
  await write(machine, "/etc/systemd/system/kubelet.service.d/20-plain.conf", KUBELET);
  await machine.run(["systemctl", "daemon-reload"]);
  await machine.run(["systemctl", "enable", "--now", "address", "containerd", "cluster-os-images"]);
  // The Cluster-OS package leaves starting the kubelet to bootstrap. The upstream package starts it at boot.
  await machine.run(["systemctl", "add-wants", "multi-user.target", "kubelet"]);
}

/** Initializes the first server, and returns kubeadm's join command. */
async function init(machine: Machine, key: string): Promise<string> {
  const version = (await machine.run(["cat", "/usr/lib/cluster-os/kubernetes/version"])).trim();
  const configuration = initConfiguration(machine, key, version, await hasCgroupV2(machine));
  await write(machine, "/root/init.yaml", configuration, "600");
  await machine.run(["kubeadm", "init", "--config=/root/init.yaml", "--upload-certs"]);
  const args = [
    "kubeadm",
    "token",
    "create",
    "--print-join-command",
    "--kubeconfig=/etc/kubernetes/admin.conf",
  ];
  return machine.run(args);
}

/** Joins as a server if there is a certificate key, otherwise as a worker. */
async function joinCluster(machine: Machine, command: string, key: string | undefined): Promise<void> {
  const token = /--token (\S+)/.exec(command)?.[1] ?? fail();
  const hash = /--discovery-token-ca-cert-hash (\S+)/.exec(command)?.[1] ?? fail();
  await write(machine, "/root/join.yaml", joinConfiguration(machine, { token, hash, key }), "600");
  await machine.run(["kubeadm", "join", "--config=/root/join.yaml"]);
}

function initConfiguration(
  machine: Machine,
  certificateKey: string,
  kubernetesVersion: string,
  isVersion2: boolean,
): string {
  return documents(
    {
      apiVersion: "kubeadm.k8s.io/v1beta4",
      kind: "InitConfiguration",
      certificateKey,
      localAPIEndpoint: { advertiseAddress: addressOf(machine), bindPort: 6443 },
      skipPhases: ["addon/coredns"],
      nodeRegistration: registration(machine),
    },
    {
      apiVersion: "kubeadm.k8s.io/v1beta4",
      kind: "ClusterConfiguration",
      kubernetesVersion,
      controlPlaneEndpoint: `${addressOf(machine)}:6443`,
      imageRepository: "registry.local",
      networking: { podSubnet: "10.244.0.0/16" },
    },
    {
      apiVersion: "kubelet.config.k8s.io/v1beta1",
      kind: "KubeletConfiguration",
      failSwapOn: false,
      ...(isVersion2 ? {} : { cgroupDriver: "cgroupfs", failCgroupV1: false }),
      resolvConf: "",
    },
    {
      apiVersion: "kubeproxy.config.k8s.io/v1alpha1",
      kind: "KubeProxyConfiguration",
      conntrack: { maxPerCore: 0, min: 0 },
    },
  );
}

function joinConfiguration(
  machine: Machine,
  { token, hash, key }: { readonly token: string; readonly hash: string; readonly key: string | undefined },
): string {
  return documents({
    apiVersion: "kubeadm.k8s.io/v1beta4",
    kind: "JoinConfiguration",
    discovery: {
      bootstrapToken: { token, apiServerEndpoint: `${addressOf({ number: 1 })}:6443`, caCertHashes: [hash] },
    },
    nodeRegistration: registration(machine),
    ...(key !== undefined && {
      controlPlane: {
        localAPIEndpoint: { advertiseAddress: addressOf(machine), bindPort: 6443 },
        certificateKey: key,
      },
    }),
  });
}

function registration(machine: Machine): object {
  return {
    name: nameOf(machine),
    criSocket: "unix:///run/containerd/containerd.sock",
    imagePullPolicy: "Never",
    // kubeadm rejects cgroup v1 since 1.35, also if the kubelet allows it.
    ignorePreflightErrors: ["SystemVerification"],
    kubeletExtraArgs: [{ name: "node-ip", value: addressOf(machine) }],
  };
}

/** YAML is a superset of JSON. */
function documents(...objects: readonly object[]): string {
  return objects.map((object) => `---\n${JSON.stringify(object)}\n`).join("");
}

const KUBELET = `[Service]
ExecStart=
ExecStart=/usr/bin/kubelet $KUBELET_KUBECONFIG_ARGS $KUBELET_CONFIG_ARGS $KUBELET_KUBEADM_ARGS
`;

/** Renders a unit that sets the hostname and address at every boot, because a lab machine has neither. */
function addressUnit(machine: Machine): string {
  return `[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/bin/hostname ${nameOf(machine)}
ExecStart=/usr/sbin/sysctl --quiet --write net.ipv4.ip_forward=1
ExecStart=/usr/sbin/ip address replace ${addressOf(machine)}/24 dev eth0
[Unit]
Before=kubelet.service
[Install]
WantedBy=multi-user.target
`;
}

function containerdConfig(isVersion2: boolean): string {
  return `version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "registry.local/pause:3.10.1"
  restrict_oom_score_adj = true
  disable_apparmor = true
  [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
    runtime_type = "io.containerd.runc.v2"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
      SystemdCgroup = ${isVersion2}
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "/etc/cni/net.d"
`;
}

function cniConfig({ number }: Machine): string {
  const ipam = { type: "host-local", ranges: [[{ subnet: `10.244.${number}.0/24` }]] };
  const plugins = [{ type: "bridge", bridge: "cni0", isGateway: true, ipam }];
  return JSON.stringify({ cniVersion: "1.0.0", name: "plain", plugins });
}

async function hasCgroupV2(machine: Machine): Promise<boolean> {
  const type = await machine.run(["stat", "--file-system", "--format=%T", "/sys/fs/cgroup"]);
  return type.trim() === "cgroup2fs";
}

/** Writes a file, setting its mode before its content. */
async function write(machine: Machine, path: string, text: string, mode = "644"): Promise<void> {
  await machine.run(["install", "-D", "-m", mode, "/dev/null", path]);
  await machine.run(["dd", "status=none", `of=${path}`], { stdin: Buffer.from(text) });
}

function nameOf({ number }: Pick<Machine, "number">): string {
  return `n${number}`;
}

function addressOf({ number }: Pick<Machine, "number">): string {
  return `10.9.0.${number}`;
}

function fail(): never {
  throw new Error("unexpected output from kubeadm");
}
