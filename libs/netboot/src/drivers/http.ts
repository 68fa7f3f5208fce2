/** The read-only HTTP server of network boot. A request only selects from a table, and never names a file. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { openFileWithoutLinks } from "@cluster-os/std/drivers";
import { chunksOf } from "./digests.ts";
import { serverUrl } from "../dnsmasq.ts";
import { IMAGE_FILES, PACKAGE_INDEX, packageNames, readPackages } from "./files.ts";
import type { Offer, VerifiedFiles } from "../offer.ts";

const MAX_CONNECTIONS = 128;
const IDLE_MS = 300_000;

interface OpenFile {
  readonly bytes: number;
  readonly read: () => AsyncIterable<Buffer>;
  readonly close: () => Promise<void>;
}
type Content = OpenFile | ((address: string) => string);
export type Routes = ReadonlyMap<string, Content>;
export type Progress = (client: string, path: string, isComplete: boolean) => void;

/** Opens everything that is served, so that the server needs no access to any directory afterwards. */
export async function openRoutes({
  imageDirectory,
  imageFiles,
  packagesDirectory,
  packageFiles,
  config,
}: Offer): Promise<Routes> {
  const routes = new Map<string, Content>([["/cluster-os.yaml", () => config]]);
  const boot = await openFile(imageDirectory, "boot.ipxe", imageFiles);
  const script = await text(boot.read()).finally(boot.close);
  routes.set("/live/boot.ipxe", (address) => script.replaceAll("@SERVER@", serverUrl(address)));
  for (const name of IMAGE_FILES)
    if (!routes.has(`/live/${name}`))
      routes.set(`/live/${name}`, await openFile(imageDirectory, name, imageFiles));
  if (packagesDirectory === undefined) return routes;
  for (const name of packageFiles
    ? Object.keys(packageFiles)
    : packageNames(await readPackages(packagesDirectory))) {
    const path = name === PACKAGE_INDEX ? `/${name}` : `/packages/${encodeURIComponent(name)}`;
    routes.set(path, await openFile(packagesDirectory, name, packageFiles));
  }
  return routes;
}

async function openFile(
  directory: string,
  name: string,
  verified: VerifiedFiles | undefined,
): Promise<OpenFile> {
  const file = await openFileWithoutLinks(join(directory, name));
  const bytes = verified?.[name]?.bytes ?? (await file.stat()).size;
  return { bytes, read: () => chunksOf(file, bytes, verified?.[name]?.chunks), close: () => file.close() };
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
  await pipeline(Buffer.isBuffer(body) ? [body] : body.read(), response);
  progress(remoteAddress, url, true);
}
