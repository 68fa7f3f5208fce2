import { readPackageVersion, systemClock, systemRng } from "@cluster-os/std/drivers";
import manifest from "../../package.json" with { type: "json" };
import type { Context } from "../cluster/context.ts";
import type { Output } from "../output/printer.ts";
import { confirm } from "./confirm.ts";
import { readFileStart } from "./files.ts";
import { localHost } from "./local-host.ts";

/** The dependencies that are the same on a node and in a checkout. `directory` is that of the entry point. */
export async function processContext(directory: string): Promise<Omit<Context, "program" | "lab">> {
  return {
    stdin: () => process.stdin,
    stdout: outputTo(process.stdout),
    stderr: outputTo(process.stderr),
    version: (await readPackageVersion(directory)) ?? manifest.version,
    localHost,
    readFile: readFileStart,
    confirm,
    clock: systemClock,
    rng: systemRng,
    pollMs: 500,
  };
}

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
