import { connect } from "node:net";
import { createInterface } from "node:readline";

const TIMEOUT_MS = 120_000;

/** Runs one command of the QEMU Machine Protocol and returns its result. */
export async function qmp(socketPath: string, command: string, args: object = {}): Promise<unknown> {
  const socket = connect(socketPath);
  socket.setTimeout(TIMEOUT_MS, () => socket.destroy(new Error(`QEMU did not respond to ${command}`)));
  try {
    socket.write(JSON.stringify({ execute: "qmp_capabilities" }));
    socket.write(JSON.stringify({ execute: command, arguments: args, id: command }));
    for await (const line of createInterface({ input: socket })) {
      const reply = JSON.parse(line) as { id?: string; return?: unknown; error?: { desc: string } };
      if (reply.error) throw new Error(`QEMU rejected ${command}: ${reply.error.desc}`);
      if (reply.id === command) return reply.return;
    }
    throw new Error(`QEMU closed the connection during ${command}`);
  } finally {
    socket.destroy();
  }
}
