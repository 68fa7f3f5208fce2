import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { bundleEntries } from "@cluster-os/tools/bundle";
import type { GossipImplementation, MemberConfig, MemberHandle } from "./implementation.ts";

const PROGRAM = join(import.meta.dirname, "member.ts");
const UNIT = join(import.meta.dirname, "../../../infra/systemd/cluster-os-bootstrap.service");
const PORT = 8686;

/**
 * Bundles the member program into `directory` the way bootstrap is bundled, and returns the command that runs it with bootstrap's
 * V8 options. Run from source, each member would also load a TypeScript compiler.
 */
export async function buildMember(directory: string): Promise<readonly string[]> {
  await bundleEntries([{ in: PROGRAM, out: "member" }], directory);
  await writeFile(join(directory, "package.json"), JSON.stringify({ type: "module" }));
  const start = /^ExecStart=.*/m.exec(await readFile(UNIT, "utf8"))?.[0] ?? "";
  const options = start.split(" ").filter((word) => word.startsWith("--"));
  return [process.execPath, ...options, join(directory, "member.js")];
}

/** The production membership protocol and sockets, one process per member. `program` comes from {@link buildMember}. */
export const ours = (program: readonly string[]): GossipImplementation => ({
  name: "cluster-os",
  command({ number, seed, size }: MemberConfig): Promise<readonly string[]> {
    const args = [number, seed, size, PORT].map(String);
    return Promise.resolve([...program, ...args]);
  },
  isReady: (line) => line === "ready",
  read(line) {
    const match = /^(alive|failed) (\d+)$/.exec(line);
    return match ? { subject: Number(match[2]), isAlive: match[1] === "alive" } : undefined;
  },
  join(members: readonly MemberHandle[], seed: string): Promise<void> {
    for (const member of members) member.writeLine(`${seed}:${PORT}`);
    return Promise.resolve();
  },
});
