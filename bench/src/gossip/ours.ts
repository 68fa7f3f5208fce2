import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { bundleEntries } from "@cluster-os/tools/bundle";
import type { Contender, Seat, Told } from "./contender.ts";

const PROGRAM = join(import.meta.dirname, "member.ts");
const UNIT = join(import.meta.dirname, "../../../infra/systemd/cluster-os-bootstrap.service");
const PORT = 8686;

/**
 * Bundles a member into `folder` as bootstrap is, and gives the command that runs it with bootstrap's options of V8. From its sources
 * each member would carry a TypeScript compiler.
 */
export async function buildMember(folder: string): Promise<readonly string[]> {
  await bundleEntries([{ in: PROGRAM, out: "member" }], folder);
  await writeFile(join(folder, "package.json"), JSON.stringify({ type: "module" }));
  const start = /^ExecStart=.*/m.exec(await readFile(UNIT, "utf8"))?.[0] ?? "";
  const options = start.split(" ").filter((word) => word.startsWith("--"));
  return [process.execPath, ...options, join(folder, "member.js")];
}

/** The membership that ships, with the sockets that ship, in a process of its own; `program` is of {@link buildMember}. */
export const ours = (program: readonly string[]): Contender => ({
  name: "cluster-os",
  command({ number, seed, size }: Seat): Promise<readonly string[]> {
    const words = [number, seed, size, PORT].map(String);
    return Promise.resolve([...program, ...words]);
  },
  isReady: (line) => line === "ready",
  read(line) {
    const match = /^(alive|failed) (\d+)$/.exec(line);
    return match ? { subject: Number(match[2]), isAlive: match[1] === "alive" } : undefined;
  },
  join(members: readonly Told[], seed: string): Promise<void> {
    for (const member of members) member.tell(`${seed}:${PORT}`);
    return Promise.resolve();
  },
});
