import { connect } from "node:net";
import type { DaemonArguments } from "../host.ts";

/** Ceph's admin socket takes a JSON command that ends in a zero byte, and responds with a 32-bit length and that many bytes. */
export function queryAdminSocket(
  path: string,
  prefix: string,
  timeoutMs: number,
  args: DaemonArguments = {},
): Promise<unknown> {
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    const socket = connect(path, () =>
      socket.write(`${JSON.stringify({ ...args, prefix, format: "json" })}\0`),
    );
    socket.setTimeout(timeoutMs, () => socket.destroy());
    socket.on("data", (chunk: Buffer) => chunks.push(chunk));
    socket.on("error", () => {});
    socket.on("close", () => {
      try {
        resolve(JSON.parse(Buffer.concat(chunks).subarray(4).toString("utf8")));
      } catch {
        // A daemon that is starting responds with text or with nothing.
        resolve(undefined);
      }
    });
  });
}
