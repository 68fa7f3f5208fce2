import { connect } from "node:net";
import { randomInteger, type Rng } from "@cluster-os/std";
import { mutated } from "./corpus.ts";

/** The gossip port's limit of concurrent connections from one unknown address, so that none is rejected unread. */
const CONCURRENCY = 4;

/** Opens one connection for each mutated frame. Some frames are truncated or too long, and some connections stay open briefly. */
export async function sendStreams(options: {
  readonly port: number;
  readonly messages: readonly Uint8Array[];
  readonly rng: Rng;
  readonly count: number;
}): Promise<void> {
  const { port, messages, rng, count } = options;
  let started = 0;
  const work = async (): Promise<void> => {
    while (started < count) {
      started += 1;
      await sendFrame(port, frame(rng, mutated(rng, messages)), randomInteger(rng, 4));
    }
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, work));
}

/** Builds a frame of length, gossip port and message. Some lengths are deliberately wrong. */
function frame(rng: Rng, message: Uint8Array): Uint8Array {
  const header = Buffer.alloc(6);
  const lengths = [
    message.length,
    message.length,
    message.length - 1,
    message.length + 9,
    0,
    2 ** 32 - 1,
    2 ** 22,
  ];
  header.writeUInt32BE(Math.max(0, lengths[randomInteger(rng, lengths.length)]!), 0);
  header.writeUInt16BE(randomInteger(rng, 20) === 0 ? 0 : 8_686, 4);
  return Buffer.concat([header, message]);
}

/**
 * Sends a frame. `closeMode` selects one of four endings: a normal close, a delayed close, a close after half of it, or a reset.
 */
function sendFrame(port: number, bytes: Uint8Array, closeMode: number): Promise<void> {
  return new Promise((resolve) => {
    const socket = connect({ port, host: "127.0.0.1" });
    socket.on("error", () => {});
    socket.on("close", () => resolve());
    socket.resume();
    const half = bytes.subarray(0, bytes.length >> 1);
    if (closeMode === 0) socket.end(bytes);
    else if (closeMode === 1) {
      socket.write(bytes);
      setTimeout(() => socket.end(), 5);
    } else if (closeMode === 2) socket.end(half);
    else socket.write(half, () => socket.resetAndDestroy());
  });
}
