import { stat } from "node:fs/promises";
import { join } from "node:path";
import {
  DIRECTORIES_FILE,
  parseStorageJson,
  SHARED_HOME_FILE,
  STORAGE_DESIRED_PATH,
  STORAGE_MONITOR_KEY_PATH,
  STORAGE_REPORT_PATH,
  StorageNodeSpec,
  StorageNodeStatus,
  StorageRecovery,
} from "@cluster-os/api";
import { fileChanged } from "@cluster-os/host";
import { anyOf, type Trigger } from "@cluster-os/reconcile";
import { readFileIfExists, writeFileAtomic, writeFileIfChanged } from "@cluster-os/std/drivers";

const PRIVATE = { mode: 0o600 };

export interface ReportFile {
  readonly status: StorageNodeStatus;
  /** Unix milliseconds. */
  readonly modifiedAt: number;
}

/** The files that node-agent and storage-agent exchange. All are on local file systems. */
export class StorageFiles {
  readonly #root: string;

  constructor(root = "/") {
    this.#root = root;
  }

  changed(...paths: readonly string[]): Trigger {
    return anyOf(...paths.map((path) => fileChanged(this.#path(path))));
  }

  readDesired(): Promise<StorageNodeSpec | undefined> {
    return this.#readSpec(STORAGE_DESIRED_PATH);
  }

  /** The keys of another file system are archived, because its data may still be on this node. */
  async writeDesired(spec: StorageNodeSpec, previous: StorageNodeSpec | undefined): Promise<void> {
    if (previous && previous.fsid !== spec.fsid)
      await writeFileAtomic(this.#path(archivePath(previous.fsid)), JSON.stringify(previous), PRIVATE);
    await writeFileAtomic(this.#path(STORAGE_DESIRED_PATH), JSON.stringify(spec), PRIVATE);
  }

  async writeDirectories(json: string): Promise<void> {
    await writeFileIfChanged(this.#path(DIRECTORIES_FILE), json, PRIVATE);
  }

  /** Undefined if there is no valid report. */
  async readReport(): Promise<ReportFile | undefined> {
    const text = await this.#read(STORAGE_REPORT_PATH);
    const status = parseStorageJson(text ?? "", StorageNodeStatus);
    return status && { status, modifiedAt: (await stat(this.#path(STORAGE_REPORT_PATH))).mtimeMs };
  }

  async hasSwitchedHome(): Promise<boolean> {
    return (await this.#read(SHARED_HOME_FILE)) !== undefined;
  }

  /** What this node knows as a monitor of the file system on its disks. Undefined if it is no monitor. */
  async readRecovery(fsid: string): Promise<StorageRecovery | undefined> {
    if (!StorageNodeSpec.shape.fsid.safeParse(fsid).success) return undefined;
    const current = await this.readDesired();
    const desired = current?.fsid === fsid ? current : await this.#readSpec(archivePath(fsid));
    if (desired)
      return desired.monitorKey === undefined ? undefined : { fsid, monitorKey: desired.monitorKey, desired };
    return StorageRecovery.safeParse({
      fsid,
      monitorKey: (await this.#read(STORAGE_MONITOR_KEY_PATH))?.trim(),
    }).data;
  }

  async #readSpec(path: string): Promise<StorageNodeSpec | undefined> {
    return parseStorageJson((await this.#read(path)) ?? "", StorageNodeSpec);
  }

  async #read(path: string): Promise<string | undefined> {
    return (await readFileIfExists(this.#path(path)))?.toString("utf8");
  }

  #path(path: string): string {
    return join(this.#root, path);
  }
}

function archivePath(fsid: string): string {
  return `${STORAGE_DESIRED_PATH}.${fsid}`;
}
