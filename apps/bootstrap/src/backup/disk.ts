import { createHash, randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { BACKUP_DISK_LABEL, BACKUP_DISK_PORT } from "@cluster-os/api";
import { systemUnits, tryProgram } from "@cluster-os/host";
import { delay, readFileIfExists, writeFileAtomic, writeFileIfChanged } from "@cluster-os/std/drivers";
import { PeerApiError } from "../peer-api/protocol.ts";

export const DIRECTORY = "/run/cluster-os-backup-disk";
const UNIT = "cluster-os-backup-disk.service";

export interface LocalDisk {
  readonly device: string;
  readonly uuid: string;
}

export async function findLocalDisks(signal: AbortSignal): Promise<LocalDisk[]> {
  const args = ["--cache-file=/dev/null", `--match-token=LABEL=${BACKUP_DISK_LABEL}`, "--match-tag=UUID"];
  const { stdout } = await tryProgram("blkid", args, { signal });
  return [...stdout.matchAll(/^(\/dev\/[\w/.-]+): UUID="([\w-]+)"/gm)].map(([, device = "", uuid = ""]) => ({
    device,
    uuid,
  }));
}

/** Serves this node's backup disk for the next three minutes, and returns the REST server's password. Calls must not overlap. */
export async function serveLocalDisk(meshAddress: string, signal: AbortSignal): Promise<string> {
  const [disk] = await findLocalDisks(signal);
  if (!disk) throw new PeerApiError(409, "the disk was removed");
  if (!existsSync("/usr/bin/restic-rest-server"))
    throw new PeerApiError(409, "run `apt-get install restic-rest-server` there");
  const password = await ensurePassword();
  const address = `${meshAddress}:${BACKUP_DISK_PORT}`;
  const request = `DEVICE=${disk.device}\nUUID=${disk.uuid}\nADDRESS=${address}\n`;
  const isSame = (await readFileIfExists(`${DIRECTORY}/request`))?.toString() === request;
  await writeFileAtomic(`${DIRECTORY}/request`, request, { mode: 0o600 });
  await systemUnits.command(isSame ? "start" : "restart", UNIT, { signal });
  while (!(await fetch(`http://${address}/`, { method: "HEAD", signal }).catch(() => undefined))) {
    if ((await systemUnits.state(UNIT, signal)) !== "active")
      throw new PeerApiError(
        409,
        `${disk.device} must hold an intact ext4 file system; see \`journalctl -u ${UNIT}\` there`,
      );
    await delay(200, signal);
  }
  return password;
}

async function ensurePassword(): Promise<string> {
  await mkdir(DIRECTORY, { recursive: true, mode: 0o755 });
  const password =
    (await readFileIfExists(`${DIRECTORY}/password`))?.toString() ?? randomBytes(32).toString("hex");
  await writeFileIfChanged(`${DIRECTORY}/password`, password, { mode: 0o600 });
  // A random password of this length needs no slow hash.
  const hash = createHash("sha1").update(password).digest("base64");
  await writeFileIfChanged(`${DIRECTORY}/htpasswd`, `backup:{SHA}${hash}\n`, { mode: 0o644 });
  return password;
}
