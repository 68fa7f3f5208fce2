/** The command `store`: fetches the images that the node lacks, and deletes retired ones from the store. */
import { existsSync } from "node:fs";
import { uptime } from "node:os";
import type { EnvironmentImage } from "@cluster-os/api";
import { describeError, type Logger } from "@cluster-os/std";
import { writeJson } from "../drivers/files.ts";
import { localDirectory } from "../local/image.ts";
import {
  readDesired,
  readStoreRecord,
  requestSync,
  STORE_RECORD_PATH,
  storeRemovalsOf,
  type StoreRecord,
} from "../state.ts";
import { fetchImage } from "./fetch.ts";
import { cleanStore, isStoreMounted } from "./store.ts";

/** The pause after a failure grows with the time that the attempt took, so that a large damaged image does not fill the network. */
const RETRY = { minS: 15, maxS: 600, factor: 5 };

export async function runStoreWork(logger: Logger): Promise<void> {
  // A failure would count as an attempt, and let slurmd start on a booting node that lacks an old version.
  if (!(await isStoreMounted())) return;
  const record = await readStoreRecord();
  const tried = new Set<string>();
  const isDue = ({ id, digest }: EnvironmentImage): boolean =>
    !tried.has(id) && !existsSync(localDirectory(id)) && (record.failures[digest]?.retryAt ?? 0) <= uptime();
  for (;;) {
    const image = (await readDesired())?.images.find(isDue);
    if (!image) break;
    tried.add(image.id);
    await attemptFetch(image, record, logger);
    await writeJson(STORE_RECORD_PATH, record);
    await requestSync();
  }
  if (!(await isStoreMounted())) return;
  const removed = storeRemovalsOf(await readDesired());
  await cleanStore(removed);
  await writeJson(STORE_RECORD_PATH, { ...record, removed });
}

async function attemptFetch(
  image: EnvironmentImage,
  { failures }: StoreRecord,
  logger: Logger,
): Promise<void> {
  const startedAt = uptime();
  try {
    await fetchImage(image);
    delete failures[image.digest];
    logger.info("fetched an image", { id: image.id });
  } catch (error) {
    const message = describeError(error);
    const pauseS = Math.min(RETRY.maxS, RETRY.minS + RETRY.factor * (uptime() - startedAt));
    failures[image.digest] = { message, retryAt: uptime() + pauseS };
    logger.warn("cannot fetch an image", { id: image.id, error: message });
  }
}
