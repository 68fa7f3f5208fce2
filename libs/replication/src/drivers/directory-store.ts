import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { mkdir, readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { describeError, silentLogger, type Logger } from "@cluster-os/std";
import { readFileIfExists } from "@cluster-os/std/drivers";
import { hashOf, type Hash } from "../entry.ts";
import { blocksOf, type Manifest } from "../manifest.ts";
import type { Position } from "../position.ts";
import type { StoredPromise } from "../store/stored-promise.ts";
import { takeInventory, type Inventory } from "../store/inventory.ts";
import {
  blockPath,
  BLOCKS_DIRECTORY,
  createStoreSteps,
  MANIFESTS_DIRECTORY,
  PROMISE_FILE,
  type DiskStep,
} from "../store/layout.ts";
import { StorePlanner } from "../store/planner.ts";
import { StoreError, type Store } from "../store/store.ts";
import { flush } from "./flush.ts";

export interface DirectoryStoreOptions {
  /** The store's directory, such as /var/lib/cluster-os/replicas/slurmctld. Created with mode 0700 if it is missing. */
  readonly folder: string;
  /** The name of the replicated directory. */
  readonly name: string;
  /** Receives warnings about unreadable files. */
  readonly logger?: Logger;
}

/** Opens the store in a directory, and reads and verifies all of its contents. */
export async function openDirectoryStore(options: DirectoryStoreOptions): Promise<Store> {
  const { folder: directory, name, logger = silentLogger } = options;
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await run(directory, [...createStoreSteps(), ...StorePlanner.openingSteps()]);
  const promise = await readFileIfExists(join(directory, PROMISE_FILE));
  const inventory = takeInventory(
    {
      promise: promise && new Uint8Array(promise),
      manifests: await readManifests(join(directory, MANIFESTS_DIRECTORY), logger),
      blocks: await readValidBlocks(join(directory, BLOCKS_DIRECTORY), logger),
    },
    name,
  );
  return new DirectoryStore(directory, inventory, logger);
}

class DirectoryStore implements Store {
  readonly inventory: Inventory;
  readonly #directory: string;
  readonly #logger: Logger;
  readonly #planner: StorePlanner;
  readonly #blocks: Set<Hash>;

  constructor(directory: string, inventory: Inventory, logger: Logger) {
    this.#directory = directory;
    this.#logger = logger;
    this.inventory = inventory;
    this.#planner = new StorePlanner(inventory);
    this.#blocks = new Set(inventory.blocks);
  }

  promise(promise: StoredPromise): Promise<void> {
    return run(this.#directory, this.#planner.promise(promise));
  }

  has(hash: Hash): boolean {
    return this.#blocks.has(hash);
  }

  async put(hash: Hash, bytes: Uint8Array): Promise<void> {
    try {
      await run(this.#directory, this.#planner.put(hash, bytes));
      this.#blocks.add(hash);
    } catch (error) {
      this.#forget([hash]);
      throw error;
    }
  }

  async commit(manifest: Manifest): Promise<void> {
    const missing = [...blocksOf(manifest).keys()].filter((hash) => !this.#blocks.has(hash));
    if (missing.length > 0)
      throw new StoreError(`${missing.length} blocks of the snapshot are not in the store`);
    await run(this.#directory, this.#planner.commit(manifest));
    this.#planner.committed();
  }

  async read(hash: Hash): Promise<Uint8Array | undefined> {
    const bytes = readBlock(join(this.#directory, blockPath(hash)), this.#logger);
    if (bytes && hashOf(bytes) === hash) return bytes;
    this.#forget([hash]);
    return undefined;
  }

  async discard(positions: readonly Position[], hashes: readonly Hash[]): Promise<void> {
    for (const hash of hashes) this.#blocks.delete(hash);
    await run(this.#directory, this.#planner.discard(positions, hashes));
  }

  #forget(hashes: readonly Hash[]): void {
    this.#planner.forget(hashes);
    for (const hash of hashes) this.#blocks.delete(hash);
  }
}

async function readManifests(directory: string, logger: Logger): Promise<ReadonlyMap<string, Uint8Array>> {
  const found = new Map<string, Uint8Array>();
  for (const file of await readdir(directory)) {
    const path = join(directory, file);
    // A temporary file left by a crash.
    if (file.endsWith(".new")) await rm(path, { force: true });
    else found.set(file, new Uint8Array(await readFile(path).catch(unreadable(path, logger))));
  }
  return found;
}

async function readValidBlocks(directory: string, logger: Logger): Promise<ReadonlySet<Hash>> {
  const valid = new Set<Hash>();
  for (const entry of await readdir(directory, { withFileTypes: true, recursive: true })) {
    if (!entry.isFile()) continue;
    const path = join(entry.parentPath, entry.name);
    if (hashOf(await readFile(path).catch(unreadable(path, logger))) === entry.name) valid.add(entry.name);
  }
  return valid;
}

function readBlock(path: string, logger: Logger): Buffer | undefined {
  try {
    return readFileSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    return unreadable(path, logger)(error);
  }
}

/** Returns an error handler that treats an unreadable file as empty. It then counts as lost, and other replicas can supply it. */
function unreadable(path: string, logger: Logger): (error: unknown) => Buffer {
  return (error) => {
    logger.warn("could not read part of the replica", { path, error: describeError(error) });
    return Buffer.alloc(0);
  };
}

/**
 * Executes disk steps in order and throws at the first failure. Only fsync is asynchronous. The other steps touch the page cache,
 * with at most a megabyte at a time, which on a busy host costs less than an asynchronous call.
 */
export async function run(directory: string, steps: readonly DiskStep[]): Promise<void> {
  for (const step of steps) await runStep(directory, step);
}

async function runStep(directory: string, step: DiskStep): Promise<void> {
  switch (step.kind) {
    case "make-folder":
      mkdirSync(join(directory, step.path), { recursive: true, mode: 0o700 });
      return;
    case "write":
      return writeFileSync(join(directory, step.path), step.bytes, { mode: 0o600 });
    case "sync":
      return flush(step.paths.map((path) => join(directory, path)));
    case "sync-folder":
      return flush([join(directory, step.path)]);
    case "rename":
      return renameSync(join(directory, step.from), join(directory, step.to));
    case "remove":
      return rmSync(join(directory, step.path), { force: true });
    default:
      step satisfies never;
  }
}
