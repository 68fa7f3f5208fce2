/**
 * Runs inside a machine, on the Node that Cluster-OS brings. Reads secrets from standard input and looks for them wherever somebody
 * without rights, or a log that is passed on, could show them. Prints where it found which, and never the secret.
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
const looked = { files: 0, processes: 0, journalBytes: 0 };

/** Looks through pieces of one whole, at their seams too. */
class Search {
  readonly #place: string;
  #tail: Buffer = Buffer.alloc(0);

  constructor(place: string) {
    this.#place = place;
  }

  take(piece: Buffer): void {
    const text = Buffer.concat([this.#tail, piece]);
    for (const { name, bytes } of patterns) if (text.includes(bytes)) found.add(`${name} in ${this.#place}`);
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
      search.take(buffer.subarray(0, read));
    }
    looked.files += 1;
  } finally {
    closeSync(file);
  }
}

/** Regular files below it. With `asAnybody`, only what every user of the machine can get at. */
function searchFolder(folder: string, asAnybody: boolean): void {
  for (const name of readdirSync(folder)) {
    const path = join(folder, name);
    try {
      const entry = lstatSync(path);
      const isOpen = (right: number) => !asAnybody || (entry.mode & right) !== 0;
      if (entry.isDirectory() && isOpen(OTHERS_ENTER)) searchFolder(path, asAnybody);
      if (entry.isFile() && isOpen(OTHERS_READ)) searchFile(path);
    } catch {
      // It went while it was looked at.
    }
  }
}

function searchProcesses(): void {
  for (const pid of readdirSync("/proc").filter((name) => /^[0-9]+$/.test(name))) {
    for (const file of ["cmdline", "environ"]) {
      try {
        const text = readFileSync(`/proc/${pid}/${file}`);
        const program = readFileSync(`/proc/${pid}/comm`, "utf8").trim();
        new Search(`${file} of ${program}`).take(text);
        looked.processes += 1;
      } catch {
        // It ended meanwhile.
      }
    }
  }
}

/** With all fields of its entries: the command lines of those who wrote them are among them. */
async function searchJournal(): Promise<void> {
  const search = new Search("the journal");
  const journal = spawn("journalctl", ["--output=export", "--no-pager", "--quiet"], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  for await (const piece of journal.stdout) {
    search.take(piece as Buffer);
    looked.journalBytes += (piece as Buffer).length;
  }
}

searchProcesses();
searchFolder("/var/log", false);
for (const folder of ["/etc", "/run", "/var/lib"]) searchFolder(folder, true);
await searchJournal();
console.log(JSON.stringify({ found: [...found].sort(), looked }));
