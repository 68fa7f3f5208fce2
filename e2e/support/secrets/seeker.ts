/**
 * Reads secrets from standard input, and searches for them wherever an unprivileged user or a shared log could reveal them.
 * Prints the names and locations of matches, never a secret. Runs on a lab machine, with the package's own Node.
 */
import { spawn } from "node:child_process";
import { closeSync, openSync, readdirSync, readFileSync, readSync, lstatSync } from "node:fs";
import { join } from "node:path";
import { json } from "node:stream/consumers";

interface Pattern {
  readonly name: string;
  readonly bytes: Buffer;
}

const CHUNK_BYTES = 2 ** 20;
const OTHERS_READ = 0o004;
const OTHERS_ENTER = 0o001;

const input = (await json(process.stdin)) as readonly { name: string; base64: string }[];
const patterns = input.map(({ name, base64 }): Pattern => ({ name, bytes: Buffer.from(base64, "base64") }));
const overlap = Math.max(...patterns.map(({ bytes }) => bytes.length)) - 1;
const found = new Set<string>();
const scanned = { files: 0, processes: 0, journalBytes: 0 };

/** Searches a stream chunk by chunk, including across chunk boundaries. */
class Search {
  readonly #location: string;
  #tail: Buffer = Buffer.alloc(0);

  constructor(location: string) {
    this.#location = location;
  }

  feed(chunk: Buffer): void {
    const text = Buffer.concat([this.#tail, chunk]);
    for (const { name, bytes } of patterns)
      if (text.includes(bytes)) found.add(`${name} in ${this.#location}`);
    this.#tail = text.subarray(Math.max(0, text.length - overlap));
  }
}

function searchFile(path: string): void {
  const search = new Search(path);
  const buffer = Buffer.alloc(CHUNK_BYTES);
  const file = openSync(path, "r");
  try {
    for (let read = 1; read > 0;) {
      read = readSync(file, buffer, 0, buffer.length, null);
      search.feed(buffer.subarray(0, read));
    }
    scanned.files += 1;
  } finally {
    closeSync(file);
  }
}

/** Searches the regular files below a directory. With `worldReadableOnly`, skips those that not every user can read. */
function searchDirectory(directory: string, worldReadableOnly: boolean): void {
  // A User-Mode Linux guest has a second /proc here.
  if (directory === "/run/lab/proc") return;
  for (const name of readdirSync(directory)) {
    const path = join(directory, name);
    try {
      const entry = lstatSync(path);
      const isOpen = (permission: number) => !worldReadableOnly || (entry.mode & permission) !== 0;
      if (entry.isDirectory() && isOpen(OTHERS_ENTER)) searchDirectory(path, worldReadableOnly);
      if (entry.isFile() && isOpen(OTHERS_READ)) searchFile(path);
    } catch {
      // The file was removed during the search.
    }
  }
}

function searchProcesses(): void {
  for (const pid of readdirSync("/proc").filter((name) => /^[0-9]+$/.test(name))) {
    for (const file of ["cmdline", "environ"]) {
      try {
        const text = readFileSync(`/proc/${pid}/${file}`);
        const program = readFileSync(`/proc/${pid}/comm`, "utf8").trim();
        new Search(`${file} of ${program}`).feed(text);
        scanned.processes += 1;
      } catch {
        // The process has exited.
      }
    }
  }
}

/** Searches all fields of the journal's entries, which include the command lines of the logging processes. */
async function searchJournal(): Promise<void> {
  const search = new Search("the journal");
  const journal = spawn("journalctl", ["--output=export", "--no-pager", "--quiet"], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  for await (const chunk of journal.stdout) {
    search.feed(chunk as Buffer);
    scanned.journalBytes += (chunk as Buffer).length;
  }
}

searchProcesses();
searchDirectory("/var/log", false);
for (const directory of ["/etc", "/run", "/var/lib"]) searchDirectory(directory, true);
await searchJournal();
console.log(JSON.stringify({ found: [...found].sort(), scanned }));
