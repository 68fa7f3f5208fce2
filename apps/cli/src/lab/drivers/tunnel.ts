import { Duplex, PassThrough, Writable } from "node:stream";
import type { Machine } from "@cluster-os/lab";
import { CommandError } from "@cluster-os/std";

/** The host has no route into the lab, so bytes go through a command in the machine. It ends when either side closes. */
const RELAY = `exec 3<>"/dev/tcp/$1/$2" || exit 1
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
  const { exitCode } = await machine.exec(["bash", "-c", RELAY, "relay", "127.0.0.1", String(port)], {
    stdin,
    stdout,
  });
  socket.unpipe().resume();
  if (exitCode !== 0)
    throw new CommandError(`cannot reach port ${port} of ${machine.name}; JupyterHub may still be starting`);
}

/** Returns a stream to an address that a machine can reach. It fails with the relay's error if there is no connection. */
export function dialFrom(machine: Pick<Machine, "name" | "exec">, host: string, port: number): Duplex {
  const stdin = new PassThrough();
  const stream = new Duplex({
    read: () => {},
    write: (chunk: Buffer, _encoding, done) => {
      if (stdin.writable) stdin.write(chunk);
      done();
    },
    destroy: (error, done) => {
      if (stdin.writable) stdin.end();
      done(error);
    },
  });
  // The stream ends only after the command, so that a failure is not mistaken for a closed connection.
  const stdout = new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      stream.push(chunk);
      done();
    },
  });
  machine.exec(["bash", "-c", RELAY, "relay", host, String(port)], { stdin, stdout }).then(
    ({ exitCode, stderr }) => {
      if (exitCode === 0) return void stream.push(null);
      const reason = stderr.trim().split(": ").at(-1) || `the relay exited with ${exitCode}`;
      stream.destroy(new Error(`${reason.toLowerCase()} (from ${machine.name})`));
    },
    (error: Error) => void stream.destroy(error),
  );
  return stream;
}
