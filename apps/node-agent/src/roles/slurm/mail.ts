import { readDatabaseLogin, type SlurmClusterSpec } from "@cluster-os/api";

const PORTS = { StartTLS: 587, TLS: 465, None: 25 } as const;

/** Replaces the settings of libexec/slurm-mail, or removes them. */
export interface MailAction {
  readonly kind: "write-mail";
  /** May contain a password. */
  readonly settings: string | undefined;
}

/** The settings file of libexec/slurm-mail. `secret` has the same format as the database's. */
export function mailSettingsOf(
  { mail }: Pick<SlurmClusterSpec, "mail">,
  secret: unknown,
): string | undefined {
  if (!mail) return undefined;
  const login = mail.encryption === "None" ? undefined : readDatabaseLogin(secret);
  return JSON.stringify({ ...mail, port: mail.port ?? PORTS[mail.encryption], login });
}

export function planMail(present: string | undefined, settings: string | undefined): readonly MailAction[] {
  return present === settings ? [] : [{ kind: "write-mail", settings }];
}
