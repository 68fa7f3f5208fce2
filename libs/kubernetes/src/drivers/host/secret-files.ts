import { randomInteger, toHex, type Rng } from "@cluster-os/std";
import { RUN_DIRECTORY } from "../../settings.ts";
import type { Context } from "../context.ts";

/** Calls `use` with the path of a temporary file that only root can read, and deletes the file afterwards. */
export async function withSecretFile<T>(
  { host }: Context,
  name: string,
  content: string,
  use: (path: string) => Promise<T>,
): Promise<T> {
  const path = `${RUN_DIRECTORY}/${name}`;
  await host.makeFolder(RUN_DIRECTORY, 0o700);
  await host.writeFile(path, content, 0o600);
  try {
    return await use(path);
  } finally {
    await host.remove(path);
  }
}

/** Generates a bootstrap token: a 6-character ID and a 16-character secret. */
export function bootstrapToken(rng: Rng): string {
  const alphabet = "abcdefghijklmnopqrstuvwxyz0123456789";
  const characters = Array.from({ length: 22 }, () =>
    alphabet.charAt(randomInteger(rng, alphabet.length)),
  ).join("");
  return `${characters.slice(0, 6)}.${characters.slice(6)}`;
}

/** Generates the key that encrypts the certificates uploaded for a server's join. */
export function certificateKey(rng: Rng): string {
  return toHex(rng.bytes(32));
}
