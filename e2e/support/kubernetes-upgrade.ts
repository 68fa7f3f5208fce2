import { readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { UpgradeReport } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { execa } from "execa";
import { kubectlJson, must } from "./cluster-os.ts";
import { MINUTE_MS, timed } from "./scenario.ts";

const ROOT = join(import.meta.dirname, "../..");
/** The minor version after the one that the machines are installed with. */
export const NEXT = "v1.35";
/** The newest minor version, and those between {@link NEXT} and it. */
export const NEWEST = "v1.37";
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

/** Builds the package of a later minor version. */
export async function buildNext(minor: string = NEXT): Promise<KubernetesPackage> {
  // A build replaces the other versions of its package in the directory.
  const args = ["--out", join(ROOT, "dist/next", minor), "--kubernetes", minor, "cluster-os-kubernetes"];
  const { stdout } = await execa(process.execPath, [join(ROOT, "tools/deb/build.ts"), ...args], {
    stderr: "inherit",
  });
  const file = stdout.trim();
  const version = (await execa("dpkg-deb", ["--field", file, "Kubernetes-Version"])).stdout.trim();
  return { file, version };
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
