import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import { createInterface } from "node:readline";

/**
 * `api-server-process.ts ADDRESS PORT KEY CERTIFICATE LATE_MS`: what a balancer sees of an API server. It is a process of its own, so that it
 * can be stopped as a whole. Any request but one for its readiness is answered with its address.
 */
const [address = "", port = "", key = "", certificate = "", lateMs = ""] = process.argv.slice(2);

/** "slow" on standard input: the next answer on readiness comes so late. A number: all of them come after so many milliseconds. */
let isSlowOnce = false;
let usualMs = 0;
createInterface(process.stdin).on("line", (line) => {
  if (line === "slow") isSlowOnce = true;
  else usualMs = Number(line);
});

/** How many connections have resumed a TLS session. The path /resumed returns it. */
let resumed = 0;

const server = createServer(
  { key: readFileSync(key), cert: readFileSync(certificate) },
  (request, response) => {
    if (request.url === "/resumed") return void response.end(String(resumed));
    const isReadiness = request.url?.startsWith("/readyz") === true;
    const readinessMs = isSlowOnce ? Number(lateMs) : usualMs;
    const delayMs = isReadiness ? readinessMs : 0;
    if (isReadiness) isSlowOnce = false;
    setTimeout(() => response.end(isReadiness ? "ok" : address), delayMs);
    if (delayMs > 0) process.stdout.write("slow\n");
  },
);
server.on("secureConnection", (socket) => (resumed += Number(socket.isSessionReused())));
server.keepAliveTimeout = 0;
// A short queue, so that a stopped process soon answers nobody any more: not even that it is there.
server.listen({ host: address, port: Number(port), backlog: 1 }, () => process.stdout.write("listens\n"));
