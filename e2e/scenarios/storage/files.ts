import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { uniqueName } from "../../support/users.ts";

/** Writes and flushes a new file in /shared. Its content is its path, which is returned. */
export async function writeFile(machine: Machine): Promise<string> {
  const path = `/shared/${uniqueName("file")}`;
  await machine.run(["dd", `of=${path}`, "conv=fsync", "status=none"], { stdin: Buffer.from(path) });
  return path;
}

/** Waits until each machine reads a file from {@link writeFile}. */
export async function expectFile(machines: readonly Machine[], path: string): Promise<void> {
  for (const machine of machines) {
    const read = async () => expect(await machine.run(["cat", path])).to.equal(path);
    await eventually(`${machine.name} reads ${path}`, read, 4 * MINUTE_MS);
  }
}
