import { rm } from "node:fs/promises";
import { utf8 } from "@cluster-os/std";
import { readSecret, writeSecret } from "./files.ts";

const SETTINGS = "/var/lib/slurm/mail.json";

export async function readMailSettings(): Promise<string | undefined> {
  return (await readSecret(SETTINGS, "slurm"))?.toString("utf8");
}

export function writeMailSettings(settings: string | undefined): Promise<void> {
  return settings === undefined
    ? rm(SETTINGS, { force: true })
    : writeSecret(SETTINGS, utf8(settings), "slurm");
}
