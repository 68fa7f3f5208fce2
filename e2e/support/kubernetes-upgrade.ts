import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { UpgradeReport } from "@cluster-os/api";
import { DEFAULT_LAN, findArtifacts, type Machine } from "@cluster-os/lab";
import type { Cluster } from "@cluster-os/lab-cluster";
import { LAST_RELEASE, releasedPackages } from "@cluster-os/tools/released-packages";
import { expect } from "chai";
import { execa } from "execa";
import { kubectlJson, must } from "./cluster-os.ts";
import { MINUTE_MS, timed } from "./scenario.ts";

const ROOT = join(import.meta.dirname, "../..");
/** The minor version after that of the releases. */
export const NEXT = "v1.35";
/** The minor versions between that of the releases and that of new clusters. */
export const STEPS: readonly string[] = [NEXT, "v1.36"];

/** A Kubernetes package and the version that it installs, for example "v1.35.4". */
export interface KubernetesPackage {
  readonly file: string;
  readonly version: string;
}

interface KubeNode {
  readonly metadata: { readonly name: string };
  readonly status: { readonly nodeInfo: { readonly kubeletVersion: string } };
}

/** Builds the package of a minor version, or without one that of new clusters. */
export async function buildKubernetes(minor?: string): Promise<KubernetesPackage> {
  // A build replaces the other versions of its package in the directory.
  const options =
    minor === undefined ? [] : ["--out", join(ROOT, "dist/steps", minor), "--kubernetes", minor];
  const build = [join(ROOT, "tools/deb/build.ts"), ...options, "cluster-os-kubernetes"];
  return readPackage((await execa(process.execPath, build, { stderr: "inherit" })).stdout.trim());
}

/** The package of the last release, which an upgraded cluster keeps. */
export async function releasedKubernetes(): Promise<KubernetesPackage> {
  const file = (await releasedPackages(ROOT, LAST_RELEASE)).find(isKubernetes);
  return readPackage(file ?? expect.fail("the release has no Kubernetes package"));
}

async function readPackage(file: string): Promise<KubernetesPackage> {
  return { file, version: (await execa("dpkg-deb", ["--field", file, "Kubernetes-Version"])).stdout.trim() };
}

function isKubernetes(deb: string): boolean {
  return basename(deb).startsWith("cluster-os-kubernetes_");
}

/** Boots the checkout's packages with {@link releasedKubernetes}, as a cluster has them after it has installed a bundle. */
export async function bootWithReleasedKubernetes(
  cluster: Cluster,
  features: readonly string[] = [],
): Promise<void> {
  const { file } = await releasedKubernetes();
  const artifacts = await findArtifacts(ROOT, process.env, cluster.driver, features);
  await cluster.down();
  await bootPackages(
    cluster,
    artifacts.debs.map((deb) => (isKubernetes(deb) ? file : deb)),
    features,
  );
}

/** Boots the cluster's machines with these packages on the checkout's Debian tree. */
export async function bootPackages(
  cluster: Cluster,
  debs: readonly string[],
  features: readonly string[],
): Promise<void> {
  const { nodes, timeoutScale } = cluster.spec;
  const artifacts = await findArtifacts(ROOT, process.env, cluster.driver, features);
  const lines = [`joinKey: ${randomBytes(32).toString("base64")}`, `expect: ${nodes}`];
  if (timeoutScale !== undefined) lines.push(`timeoutScale: ${timeoutScale}`);
  const config = `${lines.join("\n")}\n`;
  await cluster.lab.up({ ...artifacts, debs, features, nodes, config, lan: DEFAULT_LAN });
  // It finds the machines running, and only waits.
  await cluster.up();
}

/** Copies a file from this host into a machine's /root, and returns its path there. */
export async function copyToMachine(machine: Machine, file: string): Promise<string> {
  const path = `/root/${basename(file)}`;
  await machine.run(["dd", `of=${path}`, "bs=1M", "status=none"], { stdin: await readFile(file) });
  return path;
}

/** Returns the version that each node's kubelet reports. */
export async function kubeletVersions(): Promise<ReadonlyMap<string, string>> {
  const { items } = await kubectlJson<{ readonly items: readonly KubeNode[] }>("get", "nodes");
  return new Map(items.map(({ metadata, status }) => [metadata.name, status.nodeInfo.kubeletVersion]));
}

export async function upgradeStatus(): Promise<UpgradeReport> {
  return UpgradeReport.parse(JSON.parse(await must(["upgrade", "status", "-o", "json"])));
}

/** Waits until kube-proxy runs with this version on `count` nodes. Only the package of that version has its image. */
export async function waitForKubeProxy(version: string, count: number): Promise<void> {
  const template =
    '{range .items[*]}{.spec.containers[0].image} {.status.containerStatuses[0].ready}{"\\n"}{end}';
  const args = [
    "get",
    "pods",
    "--namespace=kube-system",
    "--selector=k8s-app=kube-proxy",
    `--output=jsonpath=${template}`,
  ];
  const isRunning = async (): Promise<boolean> =>
    (await must(["kubectl", ...args])) === `registry.local/kube-proxy:${version} true\n`.repeat(count);
  await timed(`kube-proxy ${version} runs`, isRunning, 5 * MINUTE_MS);
}
