import { readFileSync } from "node:fs";
import { uptime } from "node:os";

/** USER_HZ is 100 on amd64 and arm64. */
const TICK_MS = 10;
let initStartMs: number | undefined;

/** The time since this node started. It counts from the start of init, because a container has its host's uptime. */
export function bootAgeMs(): number {
  initStartMs ??= Number(readFileSync("/proc/1/stat", "utf8").split(") ").at(-1)?.split(" ")[19]) * TICK_MS;
  const upMs = uptime() * 1000;
  return initStartMs <= upMs ? upMs - initStartMs : upMs;
}
