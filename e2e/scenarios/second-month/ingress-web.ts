/** A web application for a pod that has only Node. It shows the client, and echoes on a WebSocket. */
export const WEB_SERVER: string = `
const accept = (key) => crypto.subtle.digest("SHA-1", Buffer.from(key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"));
require("node:http")
  .createServer((request, response) => response.end("wiki for " + request.headers["x-forwarded-for"]))
  .on("upgrade", async ({ headers }, socket) => {
    const digest = Buffer.from(await accept(headers["sec-websocket-key"])).toString("base64");
    socket.write("HTTP/1.1 101 Switching Protocols\\r\\nConnection: Upgrade\\r\\nUpgrade: websocket\\r\\nSec-WebSocket-Accept: " + digest + "\\r\\n\\r\\n");
    socket.on("error", () => {}).pipe(socket);
  })
  .listen(8080);
process.on("SIGTERM", () => process.exit());
`;

/** Takes an address and a host name, and prints what comes back through an upgraded connection. */
export const WEBSOCKET_CLIENT: string = `
const [address, host] = process.argv.slice(1);
const headers = { host, connection: "Upgrade", upgrade: "websocket", "sec-websocket-version": "13", "sec-websocket-key": "dGhlIHNhbXBsZSBub25jZQ==" };
require("node:https")
  .get({ host: address, servername: host, headers, ca: require("node:fs").readFileSync("wiki.crt") })
  .on("upgrade", (_, socket) => socket.on("data", (data) => (console.log(String(data)), process.exit())).write("echo"));
setTimeout(() => process.exit(1), 30000);
`;
