/**
 * A fake slurmctld. Every few milliseconds it appends a heartbeat to FILE: its process ID and the time since boot.
 *
 *     node pretended.ts FILE [stubborn]
 */
import { appendFileSync } from "node:fs";
import { uptime } from "node:os";

const [file = "", mode] = process.argv.slice(2);
// Simulates a shutdown that takes longer than the grace period.
if (mode === "stubborn") process.on("SIGTERM", () => appendFileSync(file, "asked to end\n"));
setInterval(() => appendFileSync(file, `${process.pid} ${Math.floor(uptime() * 1000)}\n`), 5);
