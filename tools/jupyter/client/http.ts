import { once } from "node:events";
import http, { type IncomingMessage } from "node:http";
import https from "node:https";
import { text } from "node:stream/consumers";

/** Multiplies the timeouts of this process. `JupyterClient` sets it. */
export const TIMEOUT_SCALE = Number(process.env["CLUSTER_OS_TIMEOUT_SCALE"] ?? 1);

export interface HttpRequest {
  readonly url: string;
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

export interface HttpResponse {
  readonly status: number;
  readonly text: string;
  /** The Set-Cookie headers. */
  readonly cookies: readonly string[];
}

/** Follows no redirect. `fetch` would send "Sec-Fetch-Mode: cors", for which the hub sets no XSRF cookie and accepts no session. */
export async function request({
  url,
  method = "GET",
  headers = {},
  body,
}: HttpRequest): Promise<HttpResponse> {
  const timeout = 120_000 * TIMEOUT_SCALE;
  const sent = (url.startsWith("https:") ? https : http).request(url, { method, headers, timeout });
  sent.on("timeout", () => sent.destroy(new Error(`${method} ${url} timed out`))).end(body);
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  return {
    status: response.statusCode ?? 0,
    text: await text(response),
    cookies: response.headers["set-cookie"] ?? [],
  };
}

export function authorized(token: string): Readonly<Record<string, string>> {
  return { authorization: `token ${token}` };
}
