import { PassThrough, type Duplex } from "node:stream";
import type { Machine } from "@cluster-os/lab";
import { CommandError } from "../../command.ts";

/** The host has no route into the lab, so bytes go through a command in the machine. It ends when either side closes. */
const RELAY = `exec 3<>"/dev/tcp/127.0.0.1/$1" || exit 1
cat <&0 >&3 & up=$!
cat <&3 & down=$!
wait -n
kill $up $down 2>/dev/null
exit 0`;

/** Connects `socket` to a loopback port of a machine. Resolves when the connection has ended. */
export async function tunnel(
  machine: Pick<Machine, "name" | "exec">,
  port: number,
  socket: Duplex,
): Promise<void> {
  // The command's end destroys its streams, while the socket may still have bytes to send.
  const [stdin, stdout] = [new PassThrough(), new PassThrough()];
  const hangUp = (): void => {
    if (stdin.writable) stdin.end();
    stdout.unpipe().resume();
  };
  if (socket.destroyed) return;
  socket.once("close", hangUp).pipe(stdin);
  stdout.pipe(socket);
  const { exitCode } = await machine.exec(["bash", "-c", RELAY, "relay", String(port)], { stdin, stdout });
  socket.unpipe().resume();
  if (exitCode !== 0)
    throw new CommandError(`cannot reach port ${port} of ${machine.name}; JupyterHub may still be starting`);
}
