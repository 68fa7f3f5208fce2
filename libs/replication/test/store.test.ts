import { expect } from "chai";
import { mkdtemp, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@cluster-os/std";
import { blockPath, MemoryStore, type Store } from "../src/index.ts";
import { openDirectoryStore } from "../src/drivers/index.ts";
import { describeStore, storeSnapshot, NAME, snapshot, type StoreRig } from "./store.contract.ts";

describeStore("in memory", async (): Promise<StoreRig> => {
  let store = new MemoryStore(NAME);
  return {
    open: async () => (store = store.reopened()),
    damage: async (hash) => store.damage(hash),
    [Symbol.asyncDispose]: async () => {},
  };
});

/** Simulates a bad sector with a sparse file that is too large for Node.js to read. */
const makeUnreadable = (path: string): Promise<void> => truncate(path, 2 ** 32);

for (const { name, damage } of [
  { name: "in a directory", damage: (path: string) => writeFile(path, "x") },
  { name: "in a directory where damaged files are unreadable", damage: makeUnreadable },
])
  describeStore(name, async (): Promise<StoreRig> => {
    const directory = await mkdtemp(join(tmpdir(), "cluster-os-store-"));
    return {
      open: () => openDirectoryStore({ folder: directory, name: NAME }),
      damage: (hash) => damage(join(directory, blockPath(hash))),
      [Symbol.asyncDispose]: () => rm(directory, { recursive: true }),
    };
  });

describe("a store's snapshot", () => {
  it("is lost if it is unreadable, and the log names the file and the error", async () => {
    const directory = await mkdtemp(join(tmpdir(), "cluster-os-store-"));
    try {
      const logged: unknown[] = [];
      const logger = { ...silentLogger, warn: (_: string, fields?: object) => void logged.push(fields) };
      await storeSnapshot(
        await openDirectoryStore({ folder: directory, name: NAME }),
        snapshot(1, 2, ["text"]),
        ["text"],
      );
      const path = join(directory, "manifests/0000000001-0000000000000002");
      await makeUnreadable(path);
      const { inventory } = await openDirectoryStore({ folder: directory, name: NAME, logger });
      expect(inventory.lost).to.deep.equal({ epoch: 1, sequence: 2 });
      expect(logged).to.deep.equal([{ path, error: "File size (4294967296) is greater than 2 GiB" }]);
    } finally {
      await rm(directory, { recursive: true });
    }
  });
});

describe("a store's promise", () => {
  it("causes a PromiseError if it is damaged", async () => {
    const directory = await mkdtemp(join(tmpdir(), "cluster-os-store-"));
    try {
      const store: Store = await openDirectoryStore({ folder: directory, name: NAME });
      await store.promise({ epoch: 3, leader: "a" });
      await writeFile(join(directory, "promise"), "nonsense");
      const error: unknown = await openDirectoryStore({ folder: directory, name: NAME }).catch(
        (caught: unknown) => caught,
      );
      expect(error).to.be.an("error").with.property("name", "PromiseError");
    } finally {
      await rm(directory, { recursive: true });
    }
  });
});
