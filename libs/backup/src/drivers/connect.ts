import { rmSync } from "node:fs";
import { mkdir, mkdtemp, writeFile } from "node:fs/promises";
import { totalmem } from "node:os";
import { storageCacheMib, type BackupDiskAccess, type ProxySettings } from "@cluster-os/api";
import { describeError } from "@cluster-os/std";
import { BackupError } from "../errors.ts";
import type { Connection } from "./restic.ts";
import type { BackupSecret } from "./store.ts";

export interface Access {
  readonly target: string;
  readonly secret: BackupSecret;
  readonly clusterId: string;
  readonly proxy?: ProxySettings | undefined;
}

/** Makes the node with the backup disk serve it. Without a name, all nodes are queried. */
export type OpenDisk = (node?: string) => Promise<BackupDiskAccess>;

export const CACHE = "/var/cache/cluster-os-backup";
/** A node unmounts the disk three minutes after the last request. */
const KEEP_DISK_MS = 30_000;
const CURL_DELETE = "curl -q --config - -fsS --max-time 120 --request DELETE";
const SSH_OPTIONS = [
  "BatchMode=yes",
  "LogLevel=ERROR",
  "IdentitiesOnly=yes",
  "StrictHostKeyChecking=yes",
  "GlobalKnownHostsFile=none",
  "ConnectTimeout=30",
  "ServerAliveInterval=30",
  "ServerAliveCountMax=10",
];

/** Creates a directory in memory that only root can read. */
export async function privateDirectory(resources: DisposableStack): Promise<string> {
  const directory = await mkdtemp("/run/cluster-os-backup-keys-");
  resources.defer(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** The connection works until `resources` is disposed. */
export async function connect(
  access: Access,
  openDisk: OpenDisk,
  resources: DisposableStack,
): Promise<Connection> {
  const { target, secret } = access;
  if (!secret.password) throw new BackupError("WrongPassword", "the cluster has none stored");
  await mkdir(CACHE, { recursive: true, mode: 0o700 });
  const { env, ...connection } = await (target === "disk"
    ? connectDisk(openDisk, resources)
    : (target.startsWith("sftp:") ? connectSftp : connectS3)(access, await privateDirectory(resources)));
  return {
    ...connection,
    env: {
      PATH: process.env["PATH"] ?? "/usr/sbin:/usr/bin",
      RESTIC_REPOSITORY: target,
      RESTIC_PASSWORD: secret.password,
      RESTIC_CACHE_DIR: CACHE,
      TMPDIR: CACHE,
      // For `--time`.
      TZ: "UTC",
      // restic frees memory to stay below this. A server's reserve has the part that grows.
      GOMEMLIMIT: `${384 + Math.floor(storageCacheMib(totalmem() / 2 ** 20) / 2)}MiB`,
      // Each snapshot and mount has its own device number, which would make every directory look changed.
      RESTIC_FEATURES: "device-id-for-hardlinks",
      ...env,
    },
  };
}

async function connectDisk(openDisk: OpenDisk, resources: DisposableStack): Promise<Connection> {
  const {
    node,
    url,
    password,
    usedPercent = 0,
  } = await openDisk().catch((error: unknown) => {
    throw new BackupError("TargetMissing", describeError(error));
  });
  // restic reports a disk that has gone.
  const timer = setInterval(() => void openDisk(node).catch(() => undefined), KEEP_DISK_MS);
  resources.defer(() => clearInterval(timer));
  return {
    args: [],
    remove: `echo "user backup:$RESTIC_REST_PASSWORD" | ${CURL_DELETE} "\${RESTIC_REPOSITORY#rest:}$0"`,
    warnings: usedPercent < 85 ? [] : [`the backup disk is ${usedPercent}% full; set up a larger one soon`],
    env: { RESTIC_REPOSITORY: `rest:${url}`, RESTIC_REST_USERNAME: "backup", RESTIC_REST_PASSWORD: password },
  };
}

async function connectSftp(
  { target, secret: { sshKey, knownHosts } }: Access,
  directory: string,
): Promise<Connection> {
  if (!sshKey || !knownHosts) throw new BackupError("AccessDenied", "the Secret lacks sshKey or knownHosts");
  await writeFile(`${directory}/key`, `${sshKey}\n`, { mode: 0o600 });
  await writeFile(`${directory}/hosts`, `${knownHosts}\n`);
  const options = [...SSH_OPTIONS, `IdentityFile=${directory}/key`, `UserKnownHostsFile=${directory}/hosts`];
  const sshLog = `${directory}/log`;
  const flags = `-F none ${options.map((option) => `-o${option}`).join(" ")}`;
  return {
    sshLog,
    args: [`--option=sftp.args=-E ${sshLog} ${flags}`],
    remove: `echo "rm $0" | sftp -b - ${flags} "\${RESTIC_REPOSITORY${target.startsWith("sftp://") ? "//+/%2B" : "#sftp:"}}"`,
    env: {},
  };
}

async function connectS3({ secret, proxy }: Access, directory: string): Promise<Connection> {
  const { accessKeyId, secretAccessKey, region, caCertificate } = secret;
  // Without both, restic would query a cloud's metadata service.
  if (!accessKeyId || !secretAccessKey)
    throw new BackupError("AccessDenied", "the Secret lacks accessKeyId or secretAccessKey");
  if (caCertificate) await writeFile(`${directory}/ca.pem`, caCertificate);
  return {
    args: caCertificate ? [`--cacert=${directory}/ca.pem`] : [],
    remove: `printf 'user %s:%s' "$AWS_ACCESS_KEY_ID" "$AWS_SECRET_ACCESS_KEY" | ${CURL_DELETE} \\
      --aws-sigv4 "aws:amz:\${AWS_DEFAULT_REGION:-us-east-1}:s3" ${caCertificate ? `--cacert ${directory}/ca.pem` : ""} \
      "$(echo "\${RESTIC_REPOSITORY#s3:}/$0" | sed -E 's,([^:])/+,\\1/,g')"`,
    env: {
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
      ...(region ? { AWS_DEFAULT_REGION: region } : {}),
      ...(proxy && { HTTP_PROXY: proxy.url, HTTPS_PROXY: proxy.url, NO_PROXY: proxy.noProxy?.join() ?? "" }),
    },
  };
}
