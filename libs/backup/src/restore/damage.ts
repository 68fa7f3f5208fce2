/** Tells damage in a backup from other failures of a download, and reports it. */
import { backupTimeText } from "@cluster-os/api";
import { explainRestic } from "../errors.ts";
import type { Backup } from "./choose.ts";

/** A file or directory that was not restored. restic replaces each byte of its path that is not UTF-8 with U+FFFD. */
export interface Damaged {
  readonly path: string;
  /** The newest older backup from which it could be read. */
  readonly wholeIn?: Backup | undefined;
}

/** What an error of restic about one file means. restic also fails to set the owner of a file that it could not create. */
export function causeOf(message: string, target: string): "damage" | "consequence" | "other" {
  if (message.includes(target))
    return message.endsWith("no such file or directory") ? "consequence" : "other";
  return ["TargetMissing", "AccessDenied"].includes(explainRestic(1, message).reason) ? "other" : "damage";
}

export function describeDamaged({ path, wholeIn }: Damaged): string {
  const quoted = JSON.stringify(path).replace(
    /[\p{Cc}\p{Cf}]/gu,
    (one) => `\\u{${one.codePointAt(0)?.toString(16)}}`,
  );
  return wholeIn
    ? `${quoted} is damaged; backup ${wholeIn.id.slice(0, 8)} of ${backupTimeText(wholeIn.time)} has it whole`
    : `${quoted} is damaged, and no older backup has it whole`;
}
