import { spawn } from "node:child_process";
import { once } from "node:events";
import { waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { Terminals } from "../../src/install/drivers/terminals.ts";
import { printable, progressLines } from "../../src/install/screen.ts";

describe("the installer's terminals", () => {
  const cleanUps: (() => Promise<unknown>)[] = [];
  afterEach(async () => {
    for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
  });

  /** A pseudo-terminal, with the keyboard and the display that `script` connects to it. */
  async function terminal() {
    const child = spawn("script", [
      "--quiet",
      "--echo=always",
      "--command",
      "tty; exec sleep 600",
      "/dev/null",
    ]);
    const exited = once(child, "exit");
    cleanUps.push(() => (child.kill("SIGKILL"), exited));
    let display = "";
    child.stdout.on("data", (chunk: Buffer) => (display += chunk.toString()));
    const shows = (pattern: RegExp) =>
      waitFor(() => pattern.exec(display)?.[0], { what: String(pattern), timeoutMs: 50_000 });
    return {
      path: await shows(/\/dev\/pts\/\d+(?=\s)/),
      shows,
      type: (keys: string) => child.stdin.write(keys),
    };
  }

  it("show every line on all terminals, and take only an answer typed after the question", async () => {
    const [screen, serial] = [await terminal(), await terminal()];
    const terminals = new Terminals([screen.path, "/dev/pts/missing", serial.path], () => undefined);
    cleanUps.push(() => terminals.close());
    screen.type("erase\r");
    await screen.shows(/erase\r\n/);

    // More than the kernel buffers for a terminal.
    for (let line = 0; line < 500; line++) terminals.show(`line ${line} ${"x".repeat(70)}`);
    const answer = terminals.ask("Erase?");
    await screen.shows(/line 499 x+\r\nErase\?/);
    await serial.shows(/line 499 x+\r\nErase\?/);
    serial.type("no\r");

    expect(await answer).to.equal("no");
    expect(await terminals.ask("Waiting", 1)).to.equal(undefined);
  });

  it("get one progress line for each new step of 10%", () => {
    const lines: string[] = [];
    [0, 0.05, 0.31, 0.39, 0.2, 1, 1.2].forEach(
      progressLines({ show: (line) => lines.push(line) }, "Unpacking"),
    );
    expect(lines).to.deep.equal(["Unpacking: 0%", "Unpacking: 30%", "Unpacking: 100%"]);
  });

  it("get no control characters from a disk's label", () => {
    expect(printable("Grüße\u001b[2J\nx")).to.equal("Grüße [2J x");
  });
});
