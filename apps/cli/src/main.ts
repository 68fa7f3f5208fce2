/** The entry point of `cluster-os`. It wires up the dependencies, runs the command and sets the exit code. */
import { readPackageVersion, systemClock, systemRng } from "@cluster-os/std/drivers";
import manifest from "../package.json" with { type: "json" };
import type { Output } from "./command.ts";
import { confirm } from "./drivers/confirm.ts";
import { readFileStart } from "./drivers/files.ts";
import { realLab } from "./drivers/lab.ts";
import { findRepository } from "./drivers/repository.ts";
import { thisMachine } from "./drivers/this-machine.ts";
import { runCommandLine } from "./run-command-line.ts";

const repository = findRepository(import.meta.dirname);

process.exitCode = await runCommandLine(process.argv.slice(2), {
  stdout: outputTo(process.stdout),
  stderr: outputTo(process.stderr),
  program: repository === undefined ? "cluster-os" : "npx cluster-os",
  version: (await readPackageVersion(import.meta.dirname)) ?? manifest.version,
  lab: realLab({ repository, env: process.env }),
  thisMachine,
  readFile: readFileStart,
  confirm,
  clock: systemClock,
  rng: systemRng,
  pollMs: 500,
});

function outputTo(stream: NodeJS.WriteStream): Output {
  // A reader such as `head` may close the pipe early. The command still finishes, because it may be changing the cluster.
  stream.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code !== "EPIPE") throw error;
  });
  return {
    write: (text) => void stream.write(text),
    isTerminal: stream.isTTY && process.env["TERM"] !== "dumb",
    columns: stream.columns ?? 80,
  };
}
