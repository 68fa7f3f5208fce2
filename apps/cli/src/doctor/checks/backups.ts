import { BACKUP_REASON_TEXTS } from "@cluster-os/api";
import { finding, type Finding } from "../catalogue.ts";
import type { HostFacts } from "../facts.ts";

export function checkBackups({ backups }: HostFacts): readonly Finding[] {
  const { Damaged } = BACKUP_REASON_TEXTS;
  return backups?.includes(Damaged) ? [finding("backup-damaged", Damaged)] : [];
}
