import { once } from "node:events";
import { createServer, get, type IncomingMessage, type Server } from "node:http";
import { describeError } from "@cluster-os/std";

const RESPONSE_LIMIT = 2 << 20;
const MAX_CONNECTIONS = 64;

/** By path. A string is sent in Prometheus's text format, anything else as JSON. */
export type Routes = ReadonlyMap<string, () => Promise<string | object>>;

export async function serve(host: string, port: number, routes: Routes): Promise<Server> {
  const server = createServer(({ method, url = "" }, response) => {
    const send = (status: number, body: string | object): void => {
      const isText = typeof body === "string";
      response
        .writeHead(status, {
          "content-type": isText ? "text/plain; version=0.0.4" : "application/json",
          connection: "close",
        })
        .end(isText ? body : JSON.stringify(body));
    };
    const route = method === "GET" ? routes.get(url) : undefined;
    if (!route) return send(404, `not found; GET one of ${[...routes.keys()].join(", ")}\n`);
    route().then(
      (body) => send(200, body),
      (error: unknown) => send(503, `${describeError(error)}\n`),
    );
  });
  server.maxConnections = MAX_CONNECTIONS;
  await once(server.setTimeout(30_000).listen({ host, port }), "listening");
  // A failed accept must not crash bootstrap. Prometheus reports the missed scrape.
  return server.on("error", () => undefined);
}

/** Uses node:http, because fetch would load a second HTTP stack into bootstrap. */
export async function getText(url: string, signal: AbortSignal): Promise<string> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(url, { signal, agent: false }, resolve).on("error", reject);
  });
  let text = "";
  for await (const part of response.setEncoding("utf8")) {
    text += part as string;
    if (text.length > RESPONSE_LIMIT)
      throw new Error(`${url} returned more than ${RESPONSE_LIMIT} characters`);
  }
  if (response.statusCode !== 200) throw new Error(`${url} returned status ${response.statusCode}`);
  return text;
}
