import { readdir, utimes } from "node:fs/promises";
import { STORAGE_DISCARD_MARKER, StorageNodeSpec } from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import { awaitAgent, confirmErase, readDesired, type StorageHost } from "./host.ts";

/** Has storage-agent erase the data of every Ceph cluster but the one that the node uses. */
export async function eraseOld(host: StorageHost): Promise<void> {
  const { stdout } = host.context;
  const directory = `${host.state}/ceph`;
  const current = (await readDesired(host))?.fsid;
  if (current === undefined)
    throw new CommandError("nothing was erased: this node does not know its cluster's file system yet", {
      hint: "cluster-os status",
    });
  const listOld = async (): Promise<string[]> =>
    (await readdir(directory).catch(() => [])).filter(
      (name) => name !== current && StorageNodeSpec.shape.fsid.safeParse(name).success,
    );
  const old = await listOld();
  if (old.length === 0) return stdout.write("This node has no data of an earlier file system\n");
  await confirmErase(
    host,
    `${directory} has data of an earlier file system (${old.join(", ")}), which may be the last copy of its files`,
  );
  for (const fsid of old)
    await writeFileAtomic(`${directory}/${fsid}/${STORAGE_DISCARD_MARKER}`, "", { mode: 0o600 });
  // storage-agent watches only the parent directory. It may have erased the data already.
  for (const fsid of old) await utimes(`${directory}/${fsid}`, new Date(), new Date()).catch(() => {});
  await awaitAgent(host, "the data is not erased yet", async () => (await listOld()).length === 0);
  stdout.write("Erased. This node can now store copies of the current file system\n");
}
