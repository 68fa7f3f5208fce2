/** Import this module lazily, so that commands that do not use the Kubernetes API do not load its client. */
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { isIP } from "node:net";
import type { Duplex } from "node:stream";
import { connect } from "node:tls";
import { KubeClient, parseKubeconfig, queryOf, type Connection, type HttpCall } from "@cluster-os/kube";
import { describeError } from "@cluster-os/std";
import { KubeconfigError } from "../cluster/api-errors.ts";
import type { KubeAccess, Host } from "../cluster/hosts.ts";

/** Opens a TCP connection from a host. Failures are the stream's errors. */
export type Dial = (host: string, port: number) => Duplex;

/** Each request has a connection of its own, so the client leaves nothing open and cannot watch. */
export async function openKubeClient(
  origin: Pick<Host, "capture">,
  dial: Dial,
  { kubeconfig, timeoutMs }: KubeAccess,
): Promise<KubeClient> {
  const connection = await readConnection(origin, kubeconfig).catch((error: unknown) => {
    throw new KubeconfigError(describeError(error));
  });
  const open = (call: HttpCall, signal: AbortSignal) => send(connection, dial, call, signal);
  return new KubeClient(connection, {
    transport: { server: connection.server, open, close: () => {} },
    timeoutMs,
  });
}

async function readConnection(origin: Pick<Host, "capture">, kubeconfig: string): Promise<Connection> {
  const read = async (path: string): Promise<string> => {
    const { exitCode, stdout, stderr } = await origin.capture(["cat", path], { env: { LC_ALL: "C" } });
    if (exitCode === 0) return stdout;
    throw new Error(
      stderr.trim().replace(/^cat: /, "") || `reading ${path} failed with exit code ${exitCode}`,
    );
  };
  return parseKubeconfig(await read(kubeconfig), kubeconfig, undefined, read);
}

async function send(
  { server, serverName, ca, credentials }: Connection,
  dial: Dial,
  { method, path, query, body, contentType = "application/json" }: HttpCall,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  // A server with older CRDs must reject an object with fields that it does not know, instead of dropping them.
  const fieldValidation = method === "POST" || method === "PUT" ? "Strict" : undefined;
  const url = new URL(`${server.replace(/\/+$/, "")}${path}${queryOf({ ...query, fieldValidation })}`);
  const content = body === undefined ? undefined : JSON.stringify(body);
  const headers = {
    host: url.host,
    accept: "application/json",
    "user-agent": "cluster-os-cli",
    ...(content !== undefined && {
      "content-type": contentType,
      "content-length": Buffer.byteLength(content),
    }),
    ...(credentials && "token" in credentials && { authorization: `Bearer ${await credentials.token()}` }),
  };
  const host = url.hostname.replace(/^\[|\]$/g, "");
  const name = serverName ?? host;
  const createConnection = () =>
    connect({
      socket: dial(host, Number(url.port || 443)),
      host: name,
      ...(isIP(name) === 0 && { servername: name }),
      ...(ca !== undefined && { ca }),
      ...(credentials && "cert" in credentials && credentials),
    });
  return new Promise((resolve, reject) => {
    request(url, { method, headers, signal, createConnection }, resolve).on("error", reject).end(content);
  });
}
