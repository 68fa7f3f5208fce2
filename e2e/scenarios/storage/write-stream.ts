import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { FLUSHED_WRITE } from "../../support/flushed-write.ts";
import { MINUTE_MS, timed } from "../../support/scenario.ts";
import { uniqueName } from "../../support/users.ts";

/** Writes numbered files, and records each number on the local disk once the file is flushed. It exits at any error. */
const WRITER = `${FLUSHED_WRITE}
n=0
while :; do
  n=$((n + 1))
  flushed_write "$1" "$n"
  echo "$n" >>"$2"
  sleep 0.05
done`;

/** A stream of flushed writes to the shared file system. */
export class WriteStream {
  readonly #machine: Machine;
  readonly #name = uniqueName("stream");
  readonly #directory: string;
  readonly #log = `/var/tmp/${this.#name}`;

  constructor(machine: Machine, parent = "/shared") {
    this.#machine = machine;
    this.#directory = `${parent}/${this.#name}`;
  }

  async start(): Promise<void> {
    await this.#machine.run(["mkdir", this.#directory]);
    await this.#machine.run(["touch", this.#log]);
    const unit = ["systemd-run", `--unit=${this.#name}`, "--expand-environment=no"];
    await this.#machine.run([...unit, "sh", "-ec", WRITER, "writer", this.#directory, this.#log]);
    await this.advance();
  }

  async count(): Promise<number> {
    return Number.parseInt(await this.#machine.run(["wc", "--lines", this.#log]), 10);
  }

  /** Waits for ten more writes. */
  async advance(): Promise<void> {
    const before = await this.count();
    await timed("ten more writes", async () => (await this.count()) >= before + 10, 4 * MINUTE_MS);
  }

  /** Stops the writer, which must have seen no error. `reader` must find every acknowledged write. */
  async expectNoneLost(reader: Machine): Promise<void> {
    await this.#machine.run(["systemctl", "is-active", this.#name]);
    await this.#machine.run(["systemctl", "stop", this.#name]);
    const numbers = Array.from({ length: await this.count() }, (_, index) => index + 1);
    const stored = await reader.run(["env", `--chdir=${this.#directory}`, "cat", ...numbers.map(String)]);
    expect(stored).to.equal(`${numbers.join("\n")}\n`);
  }
}
