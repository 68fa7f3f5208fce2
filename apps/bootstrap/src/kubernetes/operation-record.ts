import { rm } from "node:fs/promises";
import { readFileIfExists, writeFileAtomic } from "@cluster-os/std/drivers";
import { z } from "zod";
import type { OperationRecord } from "./plan.ts";

const StoredOperationRecord = z.object({
  act: z.enum(["init-server", "join-server", "join-worker", "promote", "demote", "set-aside", "restore"]),
  epoch: z.int().min(0),
  rolesEpoch: z.int().min(0),
  isComplete: z.boolean(),
  restore: z
    .object({
      id: z.string(),
      source: z.discriminatedUnion("kind", [
        z.object({ kind: z.literal("own") }),
        z.object({ kind: z.literal("snapshot"), path: z.string() }),
      ]),
    })
    .optional(),
});

/** Stores the operation record on disk. It shows a restarted bootstrap whether the last Kubernetes operation completed. */
export class OperationRecordFile {
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  async read(): Promise<OperationRecord | undefined> {
    const content = await readFileIfExists(this.#path);
    return content && StoredOperationRecord.parse(JSON.parse(content.toString("utf8")));
  }

  async write(record: OperationRecord): Promise<void> {
    await writeFileAtomic(this.#path, `${JSON.stringify(record)}\n`, { mode: 0o600 });
  }

  async remove(): Promise<void> {
    await rm(this.#path, { force: true });
  }
}
