/** cluster-os-setup: applies the network settings, `wifi` and `sshKeys` of the config file to this node. */
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { CONFIG_FILE_PATH, ConfigFileError } from "@cluster-os/config";
import { describeError, Timeouts } from "@cluster-os/std";
import { delay, readArguments } from "@cluster-os/std/drivers";
import { applyConfigFile } from "./apply.ts";
import { parseInstalledConfig } from "./config.ts";
import type { SetupHost } from "./host.ts";
import { watchTrial } from "./network.ts";

const EXIT_INVALID_CONFIG = 78; // EX_CONFIG of sysexits.h
const TRIAL_UNIT = "cluster-os-setup-trial.service";

const { root, retry, force, watch } = readArguments({
  options: {
    root: { type: "string", default: "/" },
    retry: { type: "boolean", default: false },
    force: { type: "boolean", default: false },
    // For the trial's unit.
    watch: { type: "boolean", default: false },
  },
}).values;

/** The services and the network of this host do not belong to another root. */
const isLive = root === "/";

async function run(program: string, ...args: readonly string[]): Promise<void> {
  if (isLive) await promisify(execFile)(program, args);
}

const host: SetupHost = {
  root,
  // At boot the services are ordered after this program, so waiting for them to start would never end.
  reload: (unit) => run("systemctl", "--no-block", "try-reload-or-restart", unit),
  startTrial: () => run("systemctl", "--no-block", "start", TRIAL_UNIT),
  stopTrial: () => run("systemctl", "stop", TRIAL_UNIT),
  removeLink: (name) => run("ip", "link", "delete", "dev", name),
  // Loaded on demand, because this program delays the network at each boot.
  probe: async (also) => (isLive ? (await import("./probe.ts")).probe(also) : []),
  baseline: async () => (isLive ? (await import("./probe.ts")).baseline() : []),
  log: (message) => console.log(message),
};

async function runTrial(): Promise<void> {
  const timeouts = await readFile(join(root, CONFIG_FILE_PATH))
    .then((bytes) => new Timeouts(parseInstalledConfig(bytes).patience))
    .catch(() => Timeouts.DEFAULT);
  const isUndone = await watchTrial(host, timeouts, { now: () => performance.now(), delay });
  // Unlike start, restart also runs the service again if it has already read the state.
  if (isUndone) await run("systemctl", "--no-block", "restart", "cluster-os-setup.service");
}

try {
  if (watch) await runTrial();
  else await applyConfigFile(host, force ? "force" : retry ? "retry" : "normal");
} catch (error) {
  const isInvalid = error instanceof ConfigFileError;
  console.error(`${describeError(error)}${isInvalid ? "\nThe previous settings stay in place." : ""}`);
  process.exitCode = isInvalid ? EXIT_INVALID_CONFIG : 1;
}
