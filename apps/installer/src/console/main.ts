/** cluster-os-console: shows this node's status on its terminal, and reports changes on the serial console. */
import { delay, onShutdown, readArguments } from "@cluster-os/std/drivers";
import { Observer } from "./observe.ts";
import { paint, renderChanges, renderScreen, ROWS } from "./render.ts";
import { reportOf, type Report } from "./report.ts";
import { writeToSerialConsoles } from "./serial.ts";

const POLL_MS = { changing: 3_000, settled: 10_000, max: 60_000 };
const CTRL_C = 3;

const { root } = readArguments({ options: { root: { type: "string", default: "/" } } }).values;

function stop(): void {
  process.stdout.write(`\x1b[${ROWS};1H\x1b[?25h\r\n`, () => process.exit(0));
}

onShutdown(stop);
if (process.stdin.isTTY) {
  // Typed keys are not echoed over the screen. Ctrl+C ends the program only if it was started interactively.
  process.stdin.setRawMode(true).on("data", (keys: Buffer) => {
    if (keys.includes(CTRL_C) && process.ppid !== 1) stop();
  });
}

const observer = new Observer(root);
let previous: Report | undefined;
for (;;) {
  const facts = await observer.observe();
  const report = reportOf(facts);
  // Painting an unchanged screen too removes whatever another program wrote to the terminal.
  process.stdout.write(paint(renderScreen(report)));
  const changes = renderChanges(previous, report);
  if (changes.length > 0) await writeToSerialConsoles(root, changes);
  previous = report;
  await delay(
    Math.min(facts.timeouts.ms(report.isSettled ? POLL_MS.settled : POLL_MS.changing), POLL_MS.max),
  );
}
