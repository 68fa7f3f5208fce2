import { lstatSync } from "node:fs";
import { chmod, copyFile, cp, mkdir, readdir, readFile, symlink, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { kubernetesVersion } from "../images/kubernetes-version.ts";
import { K3S_VERSION } from "../k3s/program.ts";
import { HAS_TRAEFIK, TRAEFIK_FILE, traefikProgram } from "../traefik/program.ts";
import { buildAddonsImage } from "./addons.ts";
import { REPOSITORY } from "./args.ts";
import { HOST_PROGRAMS } from "./bundle.ts";
import { renderManifests } from "./chart.ts";
import { compileReservePorts } from "./compile.ts";
import { stageCompletions, stageManual } from "./completion.ts";
import { linkFallbackLocales } from "./locales.ts";
import { stageNetworkDefaults } from "./network-defaults.ts";
import { entryOf, packagesOfKind, type PackageName } from "./packages.ts";
import * as parts from "./parts.ts";
import { stageStaticFiles } from "./static-files.ts";
import { isDropIn, programsCalled, UNIT_DIRECTORY, unitsOf, type Units } from "./units.ts";

const LIB = "usr/lib/cluster-os";
/** The command names that cluster-os-kubernetes installs. */
export const KUBERNETES_PROGRAMS: readonly string[] = [
  "kubelet",
  "kubeadm",
  "kubectl",
  "kube-proxy",
  "kube-apiserver",
  "kube-controller-manager",
  "kube-scheduler",
  "etcd",
  "etcdutl",
];

const K3S_IMAGES = ["pause.tar", "coredns.tar", "probe.tar"];

/** The directories of the bundled programs that run on the host and in pods. */
export interface Bundled {
  readonly host: string;
  readonly pod: string;
}

/** Stages cluster-os below `root`. */
export async function stageClusterOs(root: string, bundled: Bundled, version: string): Promise<void> {
  await write(join(root, LIB, "package.json"), '{ "type": "module" }\n', 0o644);
  await install(await parts.nodeRuntime(), join(root, LIB, "bin/node"), 0o755);
  await install(await parts.wireguardGo(), join(root, LIB, "bin/wireguard-go"), 0o755);
  const toolkit = await parts.nvidiaToolkit();
  for (const name of await readdir(toolkit))
    await install(join(toolkit, name), join(root, LIB, "bin", name), 0o755);
  if (HAS_TRAEFIK) await install(await traefikProgram(), join(root, TRAEFIK_FILE), 0o755);
  await compileReservePorts(join(root, LIB, "bin/reserve-ports"));
  await install(await parts.nodeWireguard(), join(root, LIB, "native/netlink.node"), 0o644);
  await install(join(REPOSITORY, "infra/deb/cluster-os/cluster-os"), join(root, "usr/bin/cluster-os"), 0o755);
  // kubectl finds plugins by name; an underscore stands for a hyphen: kubectl cluster-os.
  await symlink("cluster-os", join(root, "usr/bin/kubectl-cluster_os"));
  await stageCompletions(root, join(root, LIB, "cli.js"));
  await stageManual(root, join(root, LIB, "cli.js"));
  for (const kind of ["sysusers", "tmpfiles"]) {
    const source = join(REPOSITORY, `infra/deb/cluster-os/${kind}.conf`);
    await install(source, join(root, `usr/lib/${kind}.d/cluster-os.conf`), 0o644);
  }
  const monitoring = join(REPOSITORY, "infra/monitoring");
  const dashboards = (await readdir(join(monitoring, "dashboards"))).map((name) => `dashboards/${name}`);
  for (const file of ["alerts.yaml", ...dashboards])
    await install(join(monitoring, file), join(root, "usr/share/cluster-os/monitoring", file), 0o644);
  await linkFallbackLocales(root);
  await mkdir(join(root, "etc/cluster-os"), { recursive: true });
  const image = await parts.operatorsImage(bundled.pod, version);
  await install(image.file, join(root, LIB, "pod-images", basename(image.file)), 0o644);
  const addons = await buildAddonsImage();
  await install(addons.file, join(root, LIB, "pod-images", basename(addons.file)), 0o644);
  const manifests = await renderManifests({ version, addonsImage: addons.reference, image: image.reference });
  await write(join(root, LIB, "manifests.json"), `${JSON.stringify(manifests)}\n`, 0o644);
}

/** Stages cluster-os-kubernetes below `root`. */
export async function stageKubernetes(root: string, minor: parts.Minor): Promise<void> {
  const hyperkube = await parts.hyperkube(minor);
  await install(hyperkube, join(root, LIB, "kubernetes/hyperkube"), 0o755);
  // Lets the version be read without running the binary.
  await write(join(root, LIB, "kubernetes/version"), `${await kubernetesVersion(hyperkube)}\n`, 0o644);
  await mkdir(join(root, "usr/bin"), { recursive: true });
  for (const name of KUBERNETES_PROGRAMS)
    await symlink("../lib/cluster-os/kubernetes/hyperkube", join(root, "usr/bin", name));
  const images = await parts.images(minor);
  for (const name of (await readdir(images)).filter((one) => one.endsWith(".tar"))) {
    await install(join(images, name), join(root, LIB, "images", name), 0o644);
  }
  const sysctl = join(REPOSITORY, "infra/deb/cluster-os-kubernetes/sysctl.conf");
  await install(sysctl, join(root, "usr/lib/sysctl.d/60-cluster-os.conf"), 0o644);
  // The kubelet logs an error at every start if its static pod directory is missing.
  await mkdir(join(root, "etc/kubernetes/manifests"), { recursive: true });
}

/** Stages cluster-os-k3s below `root`. k3s includes everything except DNS and the pause container. */
export async function stageK3s(root: string, program: string): Promise<void> {
  await install(program, join(root, "usr/bin/k3s"), 0o755);
  await write(join(root, LIB, "k3s/version"), `${K3S_VERSION}\n`, 0o644);
  // k3s is a multi-call binary.
  for (const name of ["kubectl", "crictl"]) await symlink("k3s", join(root, "usr/bin", name));
  const images = await parts.images(undefined);
  for (const name of K3S_IMAGES) await install(join(images, name), join(root, LIB, "images", name), 0o644);
  const sources = join(REPOSITORY, "infra/deb/cluster-os-k3s");
  await install(join(sources, "sysctl.conf"), join(root, "usr/lib/sysctl.d/60-cluster-os.conf"), 0o644);
  await install(join(sources, "tmpfiles.conf"), join(root, "usr/lib/tmpfiles.d/cluster-os-k3s.conf"), 0o644);
}

/** Stages cluster-os-slurm below `root`. SLURM itself is Debian's. */
export async function stageSlurm(root: string): Promise<void> {
  await install(await parts.fencer(), join(root, LIB, "bin/fencer"), 0o755);
  const sources = join(REPOSITORY, "infra/deb/cluster-os-slurm");
  await install(join(sources, "slurm-completions"), join(root, "usr/bin/slurm-completions"), 0o755);
  await install(
    join(sources, "tmpfiles.conf"),
    join(root, "usr/lib/tmpfiles.d/cluster-os-slurm.conf"),
    0o644,
  );
  await install(join(sources, "sackd.conf"), join(root, LIB, "sackd.conf"), 0o644);
  const preset = join(root, "usr/lib/systemd/system-preset/20-cluster-os-slurm.preset");
  await install(join(sources, "preset.conf"), preset, 0o644);
  const sshd = join(root, "etc/ssh/sshd_config.d/60-cluster-os-slurm.conf");
  await install(join(sources, "sshd.conf"), sshd, 0o644);
  await stageNetworkDefaults(root);
}

/** Stages what any package can have: its apps, its files in infra/deb/NAME/root and its units. */
export async function stageCommon(root: string, name: PackageName, bundled: Bundled): Promise<void> {
  const units = await unitsOf(name);
  if (entryOf(name).programs) await cp(bundled.host, join(root, LIB), { recursive: true });
  await stageStaticFiles(root, name);
  await stageUnits(root, units);
}

async function stageUnits(root: string, units: Units): Promise<void> {
  for (const entry of units.entries)
    await install(join(UNIT_DIRECTORY, entry), join(root, "usr/lib/systemd/system", entry), 0o644);
  for (const name of units.libexec)
    await install(join(UNIT_DIRECTORY, "libexec", name), join(root, LIB, "libexec", name), 0o755);
}

/**
 * Throws if a unit calls a missing program, so that the build fails instead of every node. The core packages' programs count as
 * present.
 */
export async function requireCalledPrograms(root: string, units: Units): Promise<void> {
  const core = await Promise.all(packagesOfKind("core").map(unitsOf));
  const ofCore = [
    "bin/node",
    ...HOST_PROGRAMS.map((name) => `${name}.js`),
    ...core.flatMap(({ libexec }) => libexec.map((name) => `libexec/${name}`)),
  ].map((path) => `${LIB}/${path}`);
  const isAvailable = (program: string): boolean =>
    ofCore.includes(program.slice(1)) ||
    lstatSync(join(root, program), { throwIfNoEntry: false }) !== undefined;
  for (const entry of units.entries.filter((name) => !isDropIn(name))) {
    for (const program of programsCalled(await readFile(join(UNIT_DIRECTORY, entry), "utf8"))) {
      if (!isAvailable(program)) throw new Error(`${entry} calls ${program}, which is not in the package`);
    }
  }
}

async function install(source: string, destination: string, mode: number): Promise<void> {
  await mkdir(dirname(destination), { recursive: true });
  await copyFile(source, destination);
  await chmod(destination, mode);
}

async function write(path: string, content: string, mode: number): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, content);
  await chmod(path, mode);
}
