/** A frame is a 4-byte big-endian length followed by the message. */
const HEADER_BYTES = 4;
/** Large enough for a manifest of several hundred thousand files, or for a batch of blocks. */
export const MAX_MESSAGE_BYTES = 64 * 1024 * 1024;

export function frame(bytes: Uint8Array): readonly [Buffer, Uint8Array] {
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32BE(bytes.length);
  return [header, bytes];
}

/** Splits a stream into messages. Throws RangeError if a frame's length exceeds the limit. */
export class FrameReader {
  #parts: Buffer[] = [];
  #size = 0;

  /** Appends received bytes and returns the messages that are now complete. */
  push(part: Buffer): readonly Uint8Array[] {
    this.#parts.push(part);
    this.#size += part.length;
    const messages: Uint8Array[] = [];
    for (let message = this.#take(); message; message = this.#take()) messages.push(message);
    return messages;
  }

  #take(): Uint8Array | undefined {
    if (this.#size < HEADER_BYTES) return undefined;
    if ((this.#parts[0]?.length ?? 0) < HEADER_BYTES) this.#join();
    const length = (this.#parts[0] as Buffer).readUInt32BE();
    if (length > MAX_MESSAGE_BYTES)
      throw new RangeError(`a message of ${length} bytes exceeds the size limit`);
    if (this.#size < HEADER_BYTES + length) return undefined;
    const all = this.#join();
    this.#parts = all.length > HEADER_BYTES + length ? [all.subarray(HEADER_BYTES + length)] : [];
    this.#size -= HEADER_BYTES + length;
    return new Uint8Array(all.subarray(HEADER_BYTES, HEADER_BYTES + length));
  }

  #join(): Buffer {
    const all = this.#parts.length === 1 ? (this.#parts[0] as Buffer) : Buffer.concat(this.#parts);
    this.#parts = [all];
    return all;
  }
}
