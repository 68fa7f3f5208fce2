/** Writes lines to the kernel's serial consoles. */
import { constants } from "node:fs";
import { open, readFile } from "node:fs/promises";
import { join } from "node:path";

/** Never waits for a carrier or for room, and never fails: many PCs have no serial port behind /dev/ttyS0. */
export async function writeToSerialConsoles(root: string, lines: readonly string[]): Promise<void> {
  const active = await readFile(join(root, "sys/class/tty/console/active"), "utf8").catch(() => "");
  // The first line break ends a login prompt that may be on the port.
  const text = `\r\n${lines.join("\r\n")}\r\n`;
  for (const name of active.split(/\s+/).filter((one) => one !== "" && !/^tty\d+$/.test(one)))
    await writeTo(join(root, "dev", name), text).catch(() => undefined);
}

/** Opens the port for each write, because a getty that starts on it hangs up all other users. */
async function writeTo(device: string, text: string): Promise<void> {
  const { O_WRONLY, O_APPEND, O_NOCTTY, O_NONBLOCK } = constants;
  const port = await open(device, O_WRONLY | O_APPEND | O_NOCTTY | O_NONBLOCK);
  try {
    await port.write(text);
  } finally {
    await port.close();
  }
}
