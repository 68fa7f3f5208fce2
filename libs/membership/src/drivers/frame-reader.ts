/**
 * A message that does not fit in a datagram uses its own TCP connection. The frame is a 4-byte length, the
 * sender's 2-byte gossip port, and the message, with numbers in big-endian order. Replies go to that port,
 * because the connection's source port is random.
 */
const HEADER_BYTES = 6;
/** Larger than any legitimate message. */
const LARGEST_BYTES = 4 * 1024 * 1024;
/** The prefix that shows whether a message can be valid. A sender writes it at once. */
const START_BYTES = 128;

export function frameHeader(length: number, port: number): Uint8Array {
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32BE(length, 0);
  header.writeUInt16BE(port, 4);
  return header;
}

/** A complete message and its sender's gossip port. */
export interface Frame {
  readonly port: number;
  readonly bytes: Uint8Array;
}

/** Reassembles one message from a TCP stream. */
export class FrameReader {
  readonly #rejects: (start: Uint8Array) => boolean;
  readonly #parts: Buffer[] = [];
  #size = 0;
  #frame: { readonly size: number; readonly port: number } | undefined;
  #hasValidPrefix = false;

  constructor(rejects: (start: Uint8Array) => boolean) {
    this.#rejects = rejects;
  }

  /** Whether the prefix has arrived and passed the check. */
  get hasValidPrefix(): boolean {
    return this.#hasValidPrefix;
  }

  /** Adds a chunk. Returns the complete message, the reason for rejecting it, or undefined if more is needed. */
  take(part: Buffer): Frame | "rejected" | "too long" | undefined {
    this.#parts.push(part);
    this.#size += part.length;
    if (this.#size < HEADER_BYTES) return undefined;
    // Concatenate only for the header, the prefix and the whole message, so that tiny chunks cost no more
    // than large ones.
    this.#frame ??= readFrame(Buffer.concat(this.#parts));
    if (this.#frame.size > LARGEST_BYTES) return "too long";
    if (this.#frame.port === 0 || this.#size > this.#frame.size) return "rejected";
    const { size, port } = this.#frame;
    if (!this.#hasValidPrefix && this.#size >= Math.min(size, HEADER_BYTES + START_BYTES)) {
      const start = Buffer.concat(this.#parts).subarray(HEADER_BYTES, HEADER_BYTES + START_BYTES);
      if (this.#rejects(start)) return "rejected";
      this.#hasValidPrefix = true;
    }
    if (this.#size < size) return undefined;
    return { port, bytes: Buffer.concat(this.#parts).subarray(HEADER_BYTES) };
  }
}

function readFrame(header: Buffer): { readonly size: number; readonly port: number } {
  return { size: HEADER_BYTES + header.readUInt32BE(0), port: header.readUInt16BE(4) };
}
