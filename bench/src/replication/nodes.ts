import { fork, type ChildProcess } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { Authority, freePort } from "@cluster-os/replication/testing";
import type { NodeOptions } from "./node.ts";

export const IDS = ["a", "b", "c"];

/** Returns the options for three nodes, each with its own loopback address and a subdirectory of `root`. */
export async function nodeOptions(root: string): Promise<readonly NodeOptions[]> {
  using authority = new Authority();
  const addresses: Record<string, { readonly host: string; readonly port: number }> = {};
  for (const [at, id] of IDS.entries()) {
    const host = `127.0.0.${31 + at}`;
    addresses[id] = { host, port: await freePort(host) };
  }
  return IDS.map((self) => {
    const directory = join(root, self);
    mkdirSync(join(directory, "state"), { recursive: true });
    return { self, directory, addresses, credentials: authority.issue(self) };
  });
}

/** Starts a node as a child process. `execArgv` holds the Node.js options. */
export async function startNode(
  options: NodeOptions,
  execArgv: readonly string[] = process.execArgv,
): Promise<ChildProcess> {
  const program = join(import.meta.dirname, "follower.ts");
  const child = fork(program, [JSON.stringify(options)], { execArgv: [...execArgv] });
  await nextMessage(child);
  return child;
}

/** Resolves at the child's next IPC message. Rejects if the child exits first. */
export function nextMessage(child: ChildProcess): Promise<void> {
  return new Promise((resolve, reject) => {
    const onExit = (): void => reject(new Error("a replica's process exited"));
    child.once("exit", onExit);
    child.once("message", () => {
      child.off("exit", onExit);
      resolve();
    });
  });
}
