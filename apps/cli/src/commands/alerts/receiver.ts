import { ALERT_RECEIVERS, AlertMail, receiverUrlProblem, type AlertReceiver } from "@cluster-os/api";
import { CommandError, UsageError } from "@cluster-os/std";
import type { Values } from "../../command-line/command.ts";
import { parseWhole } from "../../command-line/parse.ts";

/** A change to one receiver. Null removes a value. */
export interface ReceiverChange {
  readonly receiver: AlertReceiver;
  readonly setting: object | true | null;
  readonly secret: Readonly<Record<string, string | null>>;
}

type ReadSecret = (what: string) => Promise<string>;

export const MAIL_FLAGS = {
  "--to ADDRESS...": "a recipient",
  "--smtp HOST[:PORT]": "the mail server; the port defaults to 587",
  "--from ADDRESS": "the sender; defaults to the user's address, or else the first recipient",
  "--user NAME": "log in with this name and a password",
  "--no-tls": "send unencrypted; the port defaults to 25",
};
type MailFlags = Values<typeof MAIL_FLAGS>;
const OPTION_OF_FIELD: Readonly<Record<string, string>> = { to: "--to", sender: "--from" };

export async function parseSetup(
  word: string,
  flags: MailFlags,
  readSecret: ReadSecret,
): Promise<ReceiverChange> {
  const receiver = parseReceiver(word);
  if (receiver === "email") return parseMail(flags, readSecret);
  if (Object.keys(flags).length > 0)
    throw new UsageError(`${receiver} takes no options: enter the URL at the prompt or pipe it in`);
  const url = (await readSecret(`${receiver} URL`)).trim();
  const problem = receiverUrlProblem(receiver, url);
  if (problem !== undefined) throw new CommandError(`the ${receiver} URL ${problem}; nothing was changed`);
  return { receiver, setting: true, secret: { [`${receiver}Url`]: url } };
}

export function parseRemoval(word: string): ReceiverChange {
  const receiver = parseReceiver(word);
  const keys = receiver === "email" ? ["smtpUsername", "smtpPassword"] : [`${receiver}Url`];
  return { receiver, setting: null, secret: Object.fromEntries(keys.map((key) => [key, null])) };
}

function parseReceiver(word: string): AlertReceiver {
  const receiver = ALERT_RECEIVERS.find((name) => name === word);
  if (receiver === undefined) throw new UsageError(`name a receiver: ${ALERT_RECEIVERS.join(", ")}`);
  return receiver;
}

async function parseMail(flags: MailFlags, readSecret: ReadSecret): Promise<ReceiverChange> {
  const { to, smtp, from, user, "no-tls": isPlain } = flags;
  if (to === undefined || smtp === undefined)
    throw new UsageError("email needs --to ADDRESS and --smtp HOST[:PORT]");
  if (isPlain && user !== undefined)
    throw new UsageError("a login is never sent unencrypted; leave out --user or --no-tls");
  const [, host = smtp, digits] = /^(.*):(\d+)$/.exec(smtp) ?? [];
  const port = digits === undefined ? undefined : parseWhole(digits, "the port of --smtp", 1, 65_535);
  const { data, error } = AlertMail.safeParse({
    to: to.flatMap((list) => list.split(/[,;\s]+/)).filter(Boolean),
    host,
    port,
    encryption: isPlain ? "None" : port === 465 ? "TLS" : "StartTLS",
    // Most providers accept only the account's own address as the sender.
    sender: from ?? (user?.includes("@") ? user : undefined),
  });
  if (error) {
    const issues = error.issues.map(
      ({ path, message }) => `${OPTION_OF_FIELD[String(path[0])] ?? "--smtp"}: ${message}`,
    );
    throw new UsageError([...new Set(issues)].join("; "));
  }
  return {
    receiver: "email",
    setting: { ...data, port: data.port ?? null, sender: data.sender ?? null },
    secret: {
      smtpUsername: user ?? null,
      smtpPassword: user === undefined ? null : await readSecret("SMTP password"),
    },
  };
}
