import { closeSync, constants, openSync, readSync, writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { Screen } from "../screen.ts";

const POLL_MS = 100;
const MAX_UNSENT_BYTES = 65_536;

/**
 * Shows the same lines on several terminals and takes an answer from any of them. The kernel does the echo and the line
 * editing. No call blocks, so a serial port that is missing or stalled cannot hold up the installation.
 */
export class Terminals implements Screen {
  readonly log: (line: string) => void;
  readonly #terminals: readonly Terminal[];
  readonly #timer: NodeJS.Timeout;

  constructor(paths: readonly string[], log: (line: string) => void) {
    this.log = log;
    this.#terminals = paths.flatMap((path) => {
      try {
        return [new Terminal(path)];
      } catch {
        log(`${path} is not available`);
        return [];
      }
    });
    this.#timer = setInterval(() => this.#write(""), POLL_MS).unref();
  }

  show(line: string): void {
    this.log(line);
    this.#write(`${line}\n`);
  }

  async ask(prompt: string, timeoutMs = Infinity): Promise<string | undefined> {
    // What was typed before the question is not an answer to it.
    for (const terminal of this.#terminals) terminal.discardInput();
    this.show(prompt);
    const deadline = performance.now() + timeoutMs;
    while (performance.now() < deadline) {
      await sleep(POLL_MS);
      for (const terminal of this.#terminals) {
        const line = terminal.readLine();
        if (line !== undefined) return line;
      }
    }
    return undefined;
  }

  async close(): Promise<void> {
    await sleep(2 * POLL_MS);
    clearInterval(this.#timer);
    for (const terminal of this.#terminals) terminal.close();
  }

  #write(text: string): void {
    for (const terminal of this.#terminals) terminal.write(text);
  }
}

class Terminal {
  readonly #fd: number;
  readonly #input = Buffer.alloc(4096);
  #unsent = Buffer.alloc(0);

  constructor(path: string) {
    // O_NOCTTY: Ctrl+C must not kill the installer.
    this.#fd = openSync(path, constants.O_RDWR | constants.O_NOCTTY | constants.O_NONBLOCK);
  }

  write(text: string): void {
    if (text !== "")
      this.#unsent = Buffer.concat([this.#unsent, Buffer.from(text)]).subarray(-MAX_UNSENT_BYTES);
    if (this.#unsent.length === 0) return;
    try {
      this.#unsent = this.#unsent.subarray(writeSync(this.#fd, this.#unsent));
    } catch (error) {
      // A port without hardware fails with EIO.
      if ((error as NodeJS.ErrnoException).code !== "EAGAIN") this.#unsent = Buffer.alloc(0);
    }
  }

  /** A terminal in canonical mode returns one whole line for each read. */
  readLine(): string | undefined {
    try {
      const length = readSync(this.#fd, this.#input);
      return length === 0 ? undefined : this.#input.toString("utf8", 0, length).trim();
    } catch {
      return undefined;
    }
  }

  discardInput(): void {
    // The kernel buffers at most 4096 characters. The bound protects against a port that never stops sending.
    for (let lines = 0; lines < 4096; lines++) if (this.readLine() === undefined) return;
  }

  close(): void {
    closeSync(this.#fd);
  }
}
