/** Runs a cell in a Jupyter server, over the kernel's websocket. */
import { randomUUID } from "node:crypto";
import { setTimeout } from "node:timers/promises";
import { authorized, request, TIMEOUT_SCALE } from "./http.ts";

export interface CellRequest {
  /** The server's base URL, without a slash at the end. */
  readonly server: string;
  readonly token: string;
  readonly code: string;
  /** The name of a kernel. Default: the server's own Python. */
  readonly kernel?: string | undefined;
  /** How long to wait for the server to respond at all. */
  readonly waitMs?: number;
}

interface Message {
  readonly header: { readonly msg_type: string };
  readonly parent_header: { readonly msg_id?: string };
  readonly content: {
    readonly text?: string;
    readonly execution_state?: string;
    readonly ename?: string;
    readonly evalue?: string;
  };
}

const TIMEOUT_MS = 180_000 * TIMEOUT_SCALE;

/** Returns what the cell printed, and throws what it raised. Cells that name the same kernel share its process. */
export async function runCell({
  server,
  token,
  code,
  kernel: name = "python3",
  waitMs = 0,
}: CellRequest): Promise<string> {
  const kernel = await kernelOf(server, token, name, performance.now() + waitMs);
  const [session, id] = [randomUUID(), randomUUID()];
  const url = `${server.replace(/^http/, "ws")}/api/kernels/${kernel}/channels?session_id=${session}`;
  const socket = new WebSocket(url, { headers: authorized(token) });
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  let output = "";
  socket.addEventListener("open", () => {
    const header = { msg_id: id, msg_type: "execute_request", session, username: "", version: "5.3" };
    const content = { code, silent: false, allow_stdin: false, stop_on_error: false };
    socket.send(JSON.stringify({ channel: "shell", header, parent_header: {}, metadata: {}, content }));
  });
  socket.addEventListener("message", ({ data }) => {
    const { header, parent_header: parent, content } = JSON.parse(String(data)) as Message;
    if (parent.msg_id !== id) return;
    if (header.msg_type === "stream") output += content.text ?? "";
    if (header.msg_type === "error") reject(new Error(`the cell raised ${content.ename}: ${content.evalue}`));
    if (content.execution_state === "idle") resolve(output);
  });
  socket.addEventListener("close", () => reject(new Error("the kernel's websocket closed")));
  AbortSignal.timeout(TIMEOUT_MS).addEventListener("abort", () => reject(new Error("the cell timed out")));
  return promise.finally(() => socket.close());
}

async function kernelOf(server: string, token: string, name: string, deadline: number): Promise<string> {
  const call = async (method: string): Promise<unknown> => {
    const { status, text } = await request({
      url: `${server}/api/kernels`,
      headers: authorized(token),
      method,
      ...(method === "POST" && { body: JSON.stringify({ name }) }),
    });
    if (status >= 300)
      throw new Error(`${method} ${server}/api/kernels returned ${status}: ${text.slice(0, 500)}`);
    return JSON.parse(text);
  };
  for (;;) {
    try {
      const kernels = (await call("GET")) as readonly { readonly id: string; readonly name: string }[];
      const running = kernels.find((kernel) => kernel.name === name);
      return (running ?? ((await call("POST")) as { readonly id: string })).id;
    } catch (error) {
      if (performance.now() >= deadline) throw error;
      await setTimeout(50);
    }
  }
}
