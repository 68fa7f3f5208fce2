import { createHash } from "node:crypto";
import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { delay } from "@cluster-os/std/drivers";
import { LabError } from "../lab-error.ts";

export interface LockOptions {
  /** What the lock protects, for the error message, such as "the lab's network". */
  readonly what: string;
  /** How long to wait for another holder, in milliseconds. */
  readonly timeoutMs: number;
}

/** The interval between attempts. */
const RETRY_MS = 25;

/**
 * Acquires a host-wide lock and holds it until disposal. The lock is a socket name in the abstract namespace (unix(7)): only one
 * process can bind it, the kernel releases it however that process exits, and it leaves no file behind.
 */
export async function acquireLock(name: string, options: LockOptions): Promise<AsyncDisposable> {
  const deadline = performance.now() + options.timeoutMs;
  for (;;) {
    const server = await listen(name);
    if (server !== undefined) return { [Symbol.asyncDispose]: () => close(server) };
    if (performance.now() >= deadline) {
      throw new LabError(`another command is working on ${options.what}`, {
        hint: "wait for it to finish, or stop it, and try again",
      });
    }
    await delay(RETRY_MS);
  }
}

/** Held for every change of a lab's namespaces and links. */
export function lockNetwork(fabric: string): Promise<AsyncDisposable> {
  return acquireLock(`network ${fabric}`, { what: "the lab's network", timeoutMs: 30_000 });
}

/** Binds the lock's socket. Returns undefined if the name is already bound, by this process or another. */
async function listen(name: string): Promise<Server | undefined> {
  const server = createServer((connection) => connection.destroy());
  // A socket name is limited to 107 characters.
  const digest = createHash("sha256").update(name).digest("hex");
  server.listen({ path: `\0cluster-os-lab-${digest}` });
  try {
    await once(server, "listening");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") return undefined;
    throw error;
  }
  server.unref();
  return server;
}

async function close(server: Server): Promise<void> {
  server.close();
  await once(server, "close");
}
