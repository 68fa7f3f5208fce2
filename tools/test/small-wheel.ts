/** A wheel for tests of pip without an index. `small.ANSWER` is 42, and the command `small` prints it. */
import { execa } from "execa";

export const SMALL_WHEEL = "small-1.0-py3-none-any.whl";

const FILES = {
  "small.py": "ANSWER = 42\ndef main(): print(ANSWER)\n",
  "small-1.0.dist-info/METADATA": "Metadata-Version: 2.1\nName: small\nVersion: 1.0\n",
  "small-1.0.dist-info/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
  "small-1.0.dist-info/entry_points.txt": "[console_scripts]\nsmall = small:main\n",
};

function writerTo(target: string): string {
  const record = "small-1.0.dist-info/RECORD";
  const files = { ...FILES, [record]: [...Object.keys(FILES), record].map((name) => `${name},,\n`).join("") };
  const writes = Object.entries(files).map((entry) => `wheel.writestr(*${JSON.stringify(entry)})`);
  return ["import sys, zipfile", `wheel = zipfile.ZipFile(${target}, "w")`, ...writes, "wheel.close()"].join(
    "; ",
  );
}

/** One line of Python, without single quotes, that writes the wheel to the working directory. */
export const WRITE_SMALL_WHEEL = writerTo(JSON.stringify(SMALL_WHEEL));

/** The wheel's content, for an upload. */
export async function smallWheel(): Promise<Buffer> {
  const { stdout } = await execa("python3", ["-c", writerTo("sys.stdout.buffer")], {
    encoding: "buffer",
    stripFinalNewline: false,
  });
  return Buffer.from(stdout);
}
