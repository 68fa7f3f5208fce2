import {
  findCondition,
  STORAGE_REPORT_PATH,
  STORAGE_STATE_DIRECTORY,
  StorageNodeStatus,
  type SharedFilesystemObject,
  type SharedFilesystemStatus,
} from "@cluster-os/api";
import type { ExecResult, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { kubectlJson } from "./cluster-os.ts";
import type { LabNode } from "./machines.ts";
import { eventually } from "./scenario.ts";

export async function storageStatus(): Promise<SharedFilesystemStatus> {
  return (await kubectlJson<SharedFilesystemObject>("get", "sharedfilesystem", "default")).status ?? {};
}

/** Whether every file has three replicas. */
export async function isRedundant(): Promise<boolean> {
  const { conditions, replicas } = await storageStatus();
  return replicas === 3 && findCondition(conditions, "Redundant")?.status === "True";
}

/** The report of a node's storage-agent, which does not need the Kubernetes API. */
export async function storageReport(machine: Machine): Promise<StorageNodeStatus> {
  return StorageNodeStatus.parse(JSON.parse(await machine.run(["cat", STORAGE_REPORT_PATH])));
}

export async function hasSharedHome(machine: Machine): Promise<boolean> {
  const { mount, home } = await storageReport(machine);
  return mount.state === "Mounted" && home?.state === "Shared";
}

/** Queries Ceph on one of these nodes that runs a monitor. Tests use it only to observe, never to repair. */
export async function queryCeph<T>(nodes: readonly LabNode[], ...command: readonly string[]): Promise<T> {
  for (const { machine, name } of nodes) {
    if ((await storageReport(machine)).monitor !== "InQuorum") continue;
    const ceph = ["ceph", `--conf=${STORAGE_STATE_DIRECTORY}/ceph.conf`, `--name=client.admin.${name}`];
    return JSON.parse(
      await machine.run(["timeout", String(30 * machine.slowness), ...ceph, ...command, "--format=json"]),
    ) as T;
  }
  return expect.fail("none of the nodes has a monitor in the quorum");
}

interface FilesystemDump {
  readonly filesystems: readonly {
    readonly mdsmap: {
      readonly info: Readonly<Record<string, { readonly name: string; readonly state: string }>>;
    };
  }[];
}

/** The node with the active metadata server. */
export async function metadataNode(nodes: readonly LabNode[]): Promise<LabNode> {
  const { filesystems } = await queryCeph<FilesystemDump>(nodes, "fs", "dump");
  const active = Object.values(filesystems[0]?.mdsmap.info ?? {}).find(({ state }) => state === "up:active");
  return nodes.find(({ name }) => active?.name.endsWith(name)) ?? expect.fail("no metadata server is active");
}

/** Appends 60 MiB to a file until a quota stops it. The kernel's client learns a directory's size some seconds late. */
export function expectQuotaStops(
  file: string,
  shell: (script: string) => Promise<ExecResult>,
): Promise<void> {
  const append = `dd if=/dev/zero of=${file} bs=1M count=60 oflag=append conv=notrunc,fsync`;
  return eventually("the quota", async () =>
    expect((await shell(append)).stderr).to.include("Disk quota exceeded"),
  );
}
