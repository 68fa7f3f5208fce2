/** The read-only HTTP server of network boot. A request only selects from a table, and never names a file. */
import { open, readFile, type FileHandle } from "node:fs/promises";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { serverUrl } from "./dnsmasq.ts";
import { IMAGE_FILES, PACKAGE_INDEX, readPackages } from "./files.ts";
import type { Offer } from "./offer.ts";

const CHUNK_BYTES = 1 << 20;
const MAX_CONNECTIONS = 128;
const IDLE_MS = 300_000;

type Content = { readonly file: FileHandle; readonly bytes: number } | ((address: string) => string);
export type Routes = ReadonlyMap<string, Content>;
export type Progress = (client: string, path: string, isComplete: boolean) => void;

/** Opens everything that is served, so that the server needs no access to any directory afterwards. */
export async function openRoutes({ imageDirectory, packagesDirectory, config }: Offer): Promise<Routes> {
  const routes = new Map<string, Content>([["/cluster-os.yaml", () => config]]);
  const add = async (path: string, directory: string, name: string): Promise<void> => {
    const file = await open(join(directory, name));
    routes.set(path, { file, bytes: (await file.stat()).size });
  };
  const script = await readFile(join(imageDirectory, "boot.ipxe"), "utf8");
  routes.set("/live/boot.ipxe", (address) => script.replaceAll("@SERVER@", serverUrl(address)));
  for (const name of IMAGE_FILES)
    if (!routes.has(`/live/${name}`)) await add(`/live/${name}`, imageDirectory, name);
  if (packagesDirectory === undefined) return routes;
  await add(`/${PACKAGE_INDEX}`, packagesDirectory, PACKAGE_INDEX);
  for (const { file } of readPackages(packagesDirectory)?.packages ?? [])
    await add(`/packages/${encodeURIComponent(file)}`, packagesDirectory, file);
  return routes;
}

export function createHttpServer(routes: Routes, progress: Progress): Server {
  const server = createServer((request, response) => {
    respond(routes, progress, request, response).catch(() => response.destroy());
  });
  server.maxConnections = MAX_CONNECTIONS;
  server.timeout = IDLE_MS;
  return server;
}

async function respond(
  routes: Routes,
  progress: Progress,
  { url = "", method, socket: { localAddress = "", remoteAddress = "" } }: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const content = routes.get(url);
  if (method !== "GET" && method !== "HEAD")
    return void response.writeHead(405, { allow: "GET, HEAD" }).end();
  if (!content) return void response.writeHead(404).end();
  const body = typeof content === "function" ? Buffer.from(content(localAddress)) : content;
  response.writeHead(200, {
    "content-length": Buffer.isBuffer(body) ? body.length : body.bytes,
    "content-type": "application/octet-stream",
  });
  if (method === "HEAD") return void response.end();
  progress(remoteAddress, url, false);
  await pipeline(Buffer.isBuffer(body) ? [body] : chunksOf(body.file, body.bytes), response);
  progress(remoteAddress, url, true);
}

/** Reads by position, because all clients share the handle. */
async function* chunksOf(file: FileHandle, bytes: number): AsyncGenerator<Buffer> {
  for (let position = 0; position < bytes;) {
    const chunk = Buffer.allocUnsafeSlow(Math.min(CHUNK_BYTES, bytes - position));
    const { bytesRead } = await file.read(chunk, 0, chunk.length, position);
    if (bytesRead === 0) throw new Error("the file has become shorter");
    position += bytesRead;
    yield chunk.subarray(0, bytesRead);
  }
}
