/** Downloads from the node that offers the network boot. */
import { createHash } from "node:crypto";
import { createWriteStream } from "node:fs";
import { get, type IncomingMessage } from "node:http";
import { pipeline } from "node:stream/promises";
import { decodeConfigFile, parseConfigFile } from "@cluster-os/config";
import { MIB } from "@cluster-os/disks";
import { z } from "zod";
import { InstallError, messageOf } from "../error.ts";
import { configFromServer } from "../network-boot.ts";

const IDLE_TIMEOUT_MS = 120_000;
const MAX_DOCUMENT_BYTES = 4 * MIB;

const ServedPackage = z.object({
  file: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._+~%-]*\.deb$/),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  bytes: z.int().positive(),
});
export type ServedPackage = z.infer<typeof ServedPackage>;

const PackageList = z.object({ version: z.literal(1), packages: z.array(ServedPackage) });

/** Returns the text of the new node's config file. */
export function fetchSettings(server: string): Promise<string> {
  return download(`${server}/cluster-os.yaml`, async (response) =>
    configFromServer(parseConfigFile(decodeConfigFile(await readDocument(response)), "cluster-os.yaml")),
  );
}

/** The packages that the cluster has been upgraded to since the stick was written. */
export function fetchPackageList(server: string): Promise<readonly ServedPackage[]> {
  return download(`${server}/packages.json`, async (response) => {
    if (response.statusCode === 404) return [];
    const list = PackageList.safeParse(JSON.parse((await readDocument(response)).toString()));
    if (!list.success) throw new Error("it is not a list of packages");
    return list.data.packages;
  });
}

export function fetchPackage(
  server: string,
  { file, sha256, bytes }: ServedPackage,
  path: string,
): Promise<void> {
  return download(`${server}/packages/${encodeURIComponent(file)}`, async (response) => {
    const hash = createHash("sha256");
    await pipeline(async function* () {
      for await (const chunk of bodyOf(response, bytes)) {
        hash.update(chunk);
        yield chunk;
      }
    }, createWriteStream(path));
    if (hash.digest("hex") !== sha256) throw new Error("its checksum is wrong");
  });
}

async function download<T>(url: string, read: (response: IncomingMessage) => Promise<T>): Promise<T> {
  let response: IncomingMessage | undefined;
  try {
    response = await new Promise<IncomingMessage>((resolve, reject) => {
      const request = get(url, { agent: false, timeout: IDLE_TIMEOUT_MS }, resolve);
      request
        .on("error", reject)
        .on("timeout", () => request.destroy(new Error("the node does not respond")));
    });
    return await read(response);
  } catch (error) {
    throw new InstallError(
      `${url} could not be loaded: ${messageOf(error)}.`,
      "Run `cluster-os netboot status` on that node. If network boot has ended, start it again.",
    );
  } finally {
    response?.destroy();
  }
}

async function* bodyOf(response: IncomingMessage, maxBytes: number): AsyncGenerator<Buffer> {
  if (response.statusCode !== 200) throw new Error(`the node responded with status ${response.statusCode}`);
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > maxBytes) throw new Error(`it has more than ${maxBytes} bytes`);
    yield chunk;
  }
}

async function readDocument(response: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of bodyOf(response, MAX_DOCUMENT_BYTES)) chunks.push(chunk);
  return Buffer.concat(chunks);
}
