/**
 * Splits a byte stream into lines. A line, or even a character, can span several chunks. The bytes after the last newline are
 * buffered until the next chunk.
 */
export class LineSplitter {
  #partial: Uint8Array[] = [];

  /** Returns the lines that `chunk` completes, without their newlines. */
  push(chunk: Uint8Array): string[] {
    const lines: string[] = [];
    let start = 0;
    for (let end = chunk.indexOf(NEWLINE); end !== -1; end = chunk.indexOf(NEWLINE, start)) {
      lines.push(Buffer.concat([...this.#partial, chunk.subarray(start, end)]).toString("utf8"));
      this.#partial = [];
      start = end + 1;
    }
    if (start < chunk.length) this.#partial.push(chunk.subarray(start));
    return lines;
  }

  /** Whether an incomplete line is buffered. */
  get isInsideLine(): boolean {
    return this.#partial.length > 0;
  }
}

const NEWLINE = 0x0a;
