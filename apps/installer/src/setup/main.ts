/** cluster-os-setup: applies `wifi`, `staticAddresses` and `sshKeys` of the config file to this node. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { ConfigFileError } from "@cluster-os/config";
import { describeError } from "@cluster-os/std";
import { readArguments } from "@cluster-os/std/drivers";
import { applyConfigFile } from "./apply.ts";

const EXIT_INVALID_CONFIG = 78; // EX_CONFIG of sysexits.h

const { root } = readArguments({ options: { root: { type: "string", default: "/" } } }).values;

async function reload(unit: string): Promise<void> {
  // The services of this host do not read another root.
  if (root !== "/") return;
  // At boot the services are ordered after this program, so waiting for them would never end.
  await promisify(execFile)("systemctl", ["--no-block", "try-reload-or-restart", unit]);
}

try {
  await applyConfigFile({ root, reload, log: (message) => console.log(message) });
} catch (error) {
  const isInvalid = error instanceof ConfigFileError;
  console.error(`${describeError(error)}${isInvalid ? "\nThe previous settings stay in place." : ""}`);
  process.exitCode = isInvalid ? EXIT_INVALID_CONFIG : 1;
}
