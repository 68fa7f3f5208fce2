import type { Host } from "./hosts.ts";

/** Returns a program's output, or undefined if it is missing or fails. `isLenient` ignores its exit code. */
export async function readFrom(
  host: Host,
  argv: readonly string[],
  isLenient: boolean = false,
): Promise<string | undefined> {
  try {
    const { exitCode, stdout } = await host.capture(argv);
    return exitCode === 0 || isLenient ? stdout : undefined;
  } catch {
    return undefined;
  }
}
