/** Checks a target, and makes it the cluster's. Until the check has passed, the previous target keeps working. */
import { randomInt } from "node:crypto";
import { backupRecordFor, BackupSettings } from "@cluster-os/api";
import { CommandError, UsageError, type Clock } from "@cluster-os/std";
import type { Access, OpenDisk } from "./connect.ts";
import { hasReason, NoRepositoryError } from "../errors.ts";
import type { ListedBackup } from "../parts.ts";
import { openTarget } from "./repository.ts";
import { pinHostKey, sshKeyPair } from "./ssh-keys.ts";
import {
  changeRecord,
  readStored,
  storeSecret,
  storeSettings,
  type Api,
  type BackupSecret,
} from "./store.ts";

/** What is absent keeps its stored value. */
export interface SetupRequest {
  readonly target?: string | undefined;
  readonly schedule?: string | undefined;
  readonly hostKey?: string | undefined;
  readonly secret: BackupSecret;
}

export interface SetupSession {
  readonly api: Api;
  readonly clock: Pick<Clock, "wallTime">;
  readonly openDisk?: OpenDisk;
  readonly note: (line: string) => void;
  /** Prompts for the password of an existing repository. */
  readonly readPassword: () => Promise<string>;
}

export interface SetupResult extends BackupSettings {
  readonly recoveryPassword: string;
  readonly backups: readonly ListedBackup[];
}

interface Checked {
  readonly password: string;
  readonly backups: readonly ListedBackup[];
}

export function parseSettings(target: string, schedule: string | undefined): BackupSettings {
  const { data, error } = BackupSettings.safeParse({ target, schedule });
  if (data) return data;
  throw new UsageError(
    error.issues.map(({ path, message }) => `the ${String(path[0])} ${message}`).join("; "),
  );
}

export async function setUp(session: SetupSession, request: SetupRequest): Promise<SetupResult> {
  const { api, clock } = session;
  const stored = await readStored(api);
  const target = request.target ?? stored.settings?.target;
  if (target === undefined) throw new UsageError("TARGET is missing; see cluster-os help backup");
  const settings = parseSettings(target, request.schedule ?? stored.settings?.schedule);
  const ssh = target.startsWith("sftp:")
    ? await prepareSsh(session, target, request, stored.secret)
    : undefined;
  const previousPassword = stored.secret.password || newPassword();
  const secret = { ...stored.secret, password: previousPassword, ...request.secret, ...ssh?.secret };
  if (target.startsWith("s3:") && !secret.accessKeyId)
    throw new UsageError("an S3 target needs --access-key ID");
  // An interrupted setup must not leave a repository whose password is stored nowhere.
  if (!stored.secret.password) await storeSecret(api, { password: previousPassword });
  const { password, backups } = await check(
    session,
    { ...stored, target, secret },
    request.secret.password === undefined,
  ).catch((error: unknown) => {
    if (!ssh || !hasReason(error, "AccessDenied") || !error.message.includes("Permission denied ("))
      throw error;
    throw new CommandError(`the server does not accept the cluster's key yet:\n${ssh.publicKey}`, {
      hint: "add that line to the account's ~/.ssh/authorized_keys, and repeat the command",
    });
  });
  await storeSecret(api, {
    ...secret,
    password,
    ...(stored.settings && password !== previousPassword && { previousPassword }),
  });
  // The record comes first, because a target without one is due at once.
  await changeRecord(api, (live) => {
    const isSameRepository = backups.some(({ isOwn }) => isOwn);
    const record = backupRecordFor(target, isSameRepository ? live : undefined, clock.wallTime());
    const failures = record.failures.filter(
      ({ reason }) => !["TargetMissing", "AccessDenied", "WrongPassword"].includes(reason),
    );
    return { ...record, running: live?.running, hasRepository: true, failures };
  });
  await storeSettings(api, settings);
  return { ...settings, recoveryPassword: password, backups };
}

/** About 148 bits, without characters that are confused on paper. */
function newPassword(): string {
  const alphabet = "abcdefghjkmnpqrstuvwxyz23456789";
  const group = (): string => Array.from({ length: 5 }, () => alphabet[randomInt(alphabet.length)]).join("");
  return Array.from({ length: 6 }, group).join("-");
}

async function prepareSsh(
  { api, note }: SetupSession,
  target: string,
  request: SetupRequest,
  stored: BackupSecret,
): Promise<{ readonly secret: BackupSecret; readonly publicKey: string }> {
  const { sshKey, publicKey } = await sshKeyPair(request.secret.sshKey ?? stored.sshKey);
  const { knownHosts, added } = await pinHostKey(target, stored.knownHosts ?? "", request.hostKey);
  for (const fingerprint of added) note(`Pinned the host key ${fingerprint}`);
  // The next attempt must use the key that the user is about to authorize.
  await storeSecret(api, { sshKey: stored.sshKey ?? sshKey, knownHosts });
  return { secret: { sshKey, knownHosts }, publicKey };
}

/** Opens or creates the repository. */
async function check(
  session: SetupSession,
  access: Access & { readonly secret: { readonly password: string } },
  mayPrompt: boolean,
): Promise<Checked> {
  await using repository = await openTarget(access, { openDisk: session.openDisk });
  const { password } = access.secret;
  let backups: readonly ListedBackup[];
  try {
    backups = await repository.list();
  } catch (error) {
    if (mayPrompt && hasReason(error, "WrongPassword")) {
      session.note("The target already holds backups, which have their own recovery password");
      return check(
        session,
        { ...access, secret: { ...access.secret, password: await session.readPassword() } },
        false,
      );
    }
    if (!(error instanceof NoRepositoryError)) throw error;
    await repository.run(["init"], undefined, { isProbe: true });
    session.note("Created an empty repository");
    return { password, backups: [] };
  }
  // This writes and deletes a lock. A target that rejects that still serves a restore.
  await repository.run(["cat", "config"], undefined, { isProbe: true }).catch((error: unknown) => {
    if (backups.length === 0 || !hasReason(error, "TargetFull", "AccessDenied", "Locked")) throw error;
    session.note(`Warning: ${error.message}`);
  });
  return { password, backups };
}
