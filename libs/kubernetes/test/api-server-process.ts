import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import { createInterface } from "node:readline";

/**
 * `api-server-process.ts ADDRESS PORT KEY CERTIFICATE LATE_MS`: a fake API server for the balancer. It is a separate process, so
 * that a test can freeze it. It responds with its address to any request except /readyz and /resumed.
 */
const [address = "", port = "", key = "", certificate = "", lateMs = ""] = process.argv.slice(2);

/** The line "slow" on stdin delays the next readiness response by LATE_MS. A number delays all of them by that many ms. */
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
// A short backlog, so that a stopped process soon fails to complete even TCP handshakes.
server.listen({ host: address, port: Number(port), backlog: 1 }, () => process.stdout.write("listens\n"));
