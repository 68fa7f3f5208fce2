import { BACKUP_REASON_TEXTS, type BackupReason } from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";

const REMEDIES: Readonly<Record<BackupReason, string>> = {
  TargetMissing:
    "connect the disk or switch the server on, and check the address; for a new or erased target, cluster-os backup setup",
  TargetFull:
    "free space on the target, or choose a larger one with cluster-os backup setup; earlier backups are intact",
  AccessDenied: "check the login and its permissions on the target, and repeat cluster-os backup setup",
  WrongPassword:
    "cluster-os backup setup, with the password that was printed when this target was first set up",
  Damaged: "cluster-os backup repair; if the damage returns, replace the target",
  Locked: "wait for the other operation; the lock of an interrupted one expires after 30 minutes",
  Incomplete: "repair or delete those files, then cluster-os backup now",
  Failed: "cluster-os doctor",
};

export class BackupError extends CommandError {
  readonly reason: BackupReason;
  readonly detail: string;

  constructor(reason: BackupReason, detail: string, hint = REMEDIES[reason]) {
    // The detail can quote a user's file name or a remote server.
    const text = detail
      .trim()
      .replace(/\s*\n\s*/g, "; ")
      .replace(/\p{Cc}/gu, "?");
    const short = text.length > 900 ? `${text.slice(0, 500)} ... ${text.slice(-400)}` : text;
    super(reason === "Failed" ? short : `${BACKUP_REASON_TEXTS[reason]}: ${short}`, { hint });
    this.reason = reason;
    this.detail = short;
  }
}

/** The target responds, but holds no repository. */
export class NoRepositoryError extends BackupError {
  constructor() {
    super("TargetMissing", "it holds no repository");
  }
}

export function hasReason(error: unknown, ...reasons: readonly BackupReason[]): error is BackupError {
  return error instanceof BackupError && reasons.includes(error.reason);
}

const EXIT_CODES: Readonly<Record<number, BackupReason>> = {
  3: "Incomplete",
  11: "Locked",
  12: "WrongPassword",
  // From storage-private-mount, whose errors are not about the target.
  70: "Failed",
};

/** restic also writes each pack to the cache first, and reports that as a failure to save. */
const CACHE_FULL = /\/var\/cache\/cluster-os-backup\S*: (no space left|disk quota)/;
export const FREE_SYSTEM_DISK = "free space on this server's system disk, then repeat the command";

/** Only writes to the repository count: the cache or a restore can also run out of space. */
export const TARGET_FULL =
  /(Save\(<|unable to (save|create lock)|create (key in )?repository).*(no space left|insufficient storage|\(507\)|quota|storage ?full|free (drive|disk) threshold|cap exceeded|SSH_FX_FAILURE)/i;
export const ACCESS_DENIED =
  /permission denied|access denied|access key|signature we calculated|401 Unauthorized|\(40[13]\)|certificate/i;

const SYMPTOMS: readonly (readonly [RegExp, BackupReason])[] = [
  [TARGET_FULL, "TargetFull"],
  [ACCESS_DENIED, "AccessDenied"],
  [
    /connection (refused|reset|closed|lost)|no route to host|unreachable|could not resolve|dial tcp|timed out|timeout|ssh command exited|unable to start the sftp/i,
    "TargetMissing",
  ],
  [
    /repository contains errors|ciphertext verification|invalid data returned|is damaged|not found in (repository|index)|unknown blob|restic repair/i,
    "Damaged",
  ],
  [/<data\/\w+>.*(no such file|does not exist|too short)/, "Damaged"],
];

export function explainRestic(exitCode: number | undefined, stderr: string): BackupError {
  if (exitCode === 10 || stderr.includes("bucket does not exist")) return new NoRepositoryError();
  if (CACHE_FULL.test(stderr))
    return new BackupError("Failed", `this server's system disk is full: ${stderr}`, FREE_SYSTEM_DISK);
  const known = EXIT_CODES[exitCode ?? 1];
  if (known) return new BackupError(known, stderr);
  if (/Host key verification failed/.test(stderr))
    return new BackupError(
      "AccessDenied",
      "the server's host key is not the pinned one",
      "if the server was reinstalled: cluster-os backup setup --host-key FINGERPRINT",
    );
  if (/x509: /.test(stderr))
    return new BackupError(
      "AccessDenied",
      stderr,
      "for a private certificate: cluster-os backup setup with --ca-file FILE",
    );
  // A check names users' files, such as "timeout.c".
  const reason = SYMPTOMS.find(([pattern]) => pattern.test(stderr.replace(/file ".*" blob/g, "")))?.[1];
  if (reason) return new BackupError(reason, stderr);
  return exitCode === undefined || exitCode === 137
    ? new BackupError(
        "Failed",
        "restic was killed, probably for lack of memory",
        "the command on a server with more memory, or restore one directory at a time",
      )
    : new BackupError("Failed", `restic failed: ${stderr.trim()}`);
}
