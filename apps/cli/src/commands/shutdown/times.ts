import { durationSeconds, SHUTDOWN_DEADLINE_S } from "@cluster-os/api";
import { UsageError } from "@cluster-os/std";

const TIME = /^(?:(\d{4})-(\d\d)-(\d\d)[T ])?([01]?\d|2[0-3]):([0-5]\d)$/;
const YEAR_MS = 366 * 86_400_000;

/** Parses `--at` in the local time zone, and returns Unix milliseconds. A time of day is its next occurrence. */
export function parseTime(text: string, nowMs: number): number {
  const atMs = text.startsWith("+")
    ? nowMs + (durationSeconds(text.slice(1)) ?? NaN) * 1000
    : localTime(text, nowMs);
  if (Number.isNaN(atMs))
    throw new UsageError(
      `--at "${text}" is not a time: expected for example 18:00, "2027-03-05 18:00" or +30m`,
    );
  if (atMs <= nowMs) throw new UsageError(`--at "${text}" is not in the future; omit it to shut down now`);
  if (atMs > nowMs + YEAR_MS) throw new UsageError(`--at "${text}" is more than a year away; check the date`);
  return atMs;
}

function localTime(text: string, nowMs: number): number {
  const [, year, month, day, hours, minutes] = (TIME.exec(text) ?? []).map(Number);
  if (hours === undefined || year === undefined || month === undefined) return NaN;
  if (!Number.isNaN(year)) {
    const date = new Date(year, month - 1, day, hours, minutes);
    return date.getMonth() === month - 1 ? date.getTime() : NaN;
  }
  const now = new Date(nowMs);
  const inDays = (days: number): number =>
    new Date(now.getFullYear(), now.getMonth(), now.getDate() + days, hours, minutes).getTime();
  return inDays(0) > nowMs ? inDays(0) : inDays(1);
}

/** Parses `--deadline`, and returns seconds. */
export function parseDeadline(text: string): number {
  const { least, most } = SHUTDOWN_DEADLINE_S;
  const seconds = durationSeconds(text);
  if (seconds !== undefined && seconds >= least && seconds <= most) return seconds;
  throw new UsageError(
    `--deadline "${text}" must be a duration from ${formatDuration(least)} to ${formatDuration(most)}, for example 3m or 1m30s`,
  );
}

export function formatDuration(totalSeconds: number): string {
  const parts = {
    h: Math.floor(totalSeconds / 3600),
    m: Math.floor(totalSeconds / 60) % 60,
    s: totalSeconds % 60,
  };
  return (
    Object.entries(parts).reduce(
      (text, [unit, count]) => (count > 0 ? `${text}${count}${unit}` : text),
      "",
    ) || "0s"
  );
}

/** Names the time zone and the remaining time, because nodes are often in UTC. */
export function formatTime(atMs: number, nowMs: number): string {
  const time = new Date(atMs).toLocaleString("en-GB", { dateStyle: "full", timeStyle: "long" });
  return `${time} (in ${formatDuration(Math.max(0, Math.round((atMs - nowMs) / 60_000) * 60))})`;
}
