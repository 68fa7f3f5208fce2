/** A server inside sandbox.sh. Its snapshots are bind mounts, which keep inode numbers as CephFS does. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import {
  baseObjects,
  CLUSTER_CONFIGURATION_DEFAULTS,
  clusterConfigurationObject,
  type BackupRecord,
} from "@cluster-os/api";
import { systemClock } from "@cluster-os/std/drivers";
import { startApiServer } from "@cluster-os/tools/api-server";
import { requireKubectlSuccess } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { execa } from "execa";
import type { OpenDisk } from "../../src/drivers/connect.ts";
import { runBackup, type RunMode, type Runner } from "../../src/drivers/run.ts";
import { setUp, type SetupRequest, type SetupResult } from "../../src/drivers/setup.ts";
import type { Source } from "../../src/drivers/source.ts";
import { readRecord, type Api } from "../../src/drivers/store.ts";
import { strictClient } from "../client.ts";

export const LIBEXEC = join(import.meta.dirname, "../../../../infra/systemd/libexec");

export async function sh(script: string): Promise<string> {
  return (await execa("bash", ["-ec", script])).stdout;
}

export function failureOf(work: Promise<unknown>): Promise<string> {
  return work.then(() => expect.fail("it succeeded"), String);
}

export function sourceAt(path: string): Source {
  return {
    fsid: "a",
    wrapper: ["unshare", "--mount", "sh", "-ec", 'mount --bind "$0" /srv/cluster-os; exec "$@"', path],
    hasStableInodes: true,
    cutProgram: join(LIBEXEC, "storage-backup-part"),
    warnings: [],
    exists: async () => true,
    [Symbol.asyncDispose]: async () => {},
  };
}

export interface Site {
  readonly api: Api;
  readonly record: () => Promise<BackupRecord>;
  readonly setUp: (request: Partial<SetupRequest>, typedPassword?: string) => Promise<SetupResult>;
  readonly backUp: (mode?: RunMode, overrides?: Partial<Runner>) => Promise<BackupRecord>;
}

async function startApi(): Promise<Api> {
  const server = await startApiServer("/hyperkube");
  const kubectl = async (line: string, input?: unknown): Promise<void> =>
    void requireKubectlSuccess(await server.kubectl(line.split(" "), { input }));
  await kubectl(
    "create --validate=false -f -",
    baseObjects().find(({ metadata }) => metadata.name === "clusterconfigurations.cluster-os.dev"),
  );
  await kubectl("wait crd --all --for=condition=Established");
  await kubectl("create --validate=false -f -", clusterConfigurationObject(CLUSTER_CONFIGURATION_DEFAULTS));
  const client = await strictClient(server.kubeconfig);
  return { call: (_, call) => call(client) };
}

export async function openSite(openDisk: OpenDisk = () => expect.fail("there is no disk")): Promise<Site> {
  if (!existsSync("/hyperkube")) throw new Error("run this suite with sandbox.sh");
  await sh(`mkdir -p /srv/cluster-os/{home,system/drafts} /var/lib/cluster-os-backup/state /snap; cd /srv/cluster-os
    echo thesis >home/thesis; echo draft >system/drafts/draft`);
  const common = { api: await startApi(), clock: systemClock, openDisk };
  const runner: Runner = {
    ...common,
    node: "n-a",
    signal: new AbortController().signal,
    exportState: (directory) => sh(`echo {} >${directory}/state.json`).then(() => ({ warnings: [] })),
    takeSnapshot: async () => sourceAt("/srv/cluster-os"),
  };
  const record = async (): Promise<BackupRecord> =>
    (await readRecord(common.api)) ?? expect.fail("there is no record");
  return {
    api: common.api,
    record,
    setUp: (request, typed = "wrong") =>
      setUp({ ...common, note: () => {}, readPassword: async () => typed }, { secret: {}, ...request }),
    backUp: (mode = "now", overrides = {}) => runBackup({ ...runner, ...overrides }, mode).then(record),
  };
}

export const SFTP_TARGET = "sftp://nas@127.0.0.1:2222//nas/my backups";

/** Starts sshd with a file system of 8 MiB, and authorizes the key that the first setup prints. */
export async function setUpSftp(site: Site): Promise<SetupResult> {
  await sh(`useradd -p '*' nas; mkdir /nas; mount -t tmpfs -o size=8m tmpfs /nas; ssh-keygen -q -t ed25519 -N '' -f /host-key
    /usr/sbin/sshd -f /dev/null -h /host-key -o ListenAddress=127.0.0.1:2222 -o AuthorizedKeysFile=/authorized -o 'Subsystem=sftp internal-sftp'
    until ss -ltn | grep -q :2222; do sleep 0.05; done`);
  const rejection = await failureOf(site.setUp({ target: SFTP_TARGET }));
  await sh(`echo '${/^ssh-ed25519 .*/m.exec(rejection)?.[0] ?? expect.fail(rejection)}' >/authorized`);
  return site.setUp({ target: SFTP_TARGET });
}
