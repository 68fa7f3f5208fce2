import { connect } from "node:net";
import { LocalApiClient } from "@cluster-os/api/drivers";
import { CommandError } from "@cluster-os/std";
import { execa } from "execa";
import type { Captured, Host, RunOptions } from "../cluster/hosts.ts";

// Users cannot read the config file, so the first call must allow for a slow node.
const localApi = new LocalApiClient({ firstStatusTimeoutMs: 50_000 });

/** The local host, as a cluster node. */
export const localHost: Host = {
  name: "this machine",
  isRunning: () => Promise.resolve(true),
  api: () => Promise.resolve(localApi),
  kubernetes: async (access) => {
    const { openKubeClient } = await import("./kube-client.ts");
    return openKubeClient(localHost, (host, port) => connect({ host, port, noDelay: true }), access);
  },
  run: async (argv, options) => (await exec(argv, "inherit", options)).exitCode,
  capture: (argv, options) => exec(argv, "pipe", options),
};

async function exec(
  [program = "", ...args]: readonly string[],
  stdio: "inherit" | "pipe",
  { env = {}, input }: RunOptions = {},
): Promise<Captured> {
  const result = await execa(program, args, {
    env,
    reject: false,
    ...(input === undefined ? { stdin: stdio === "inherit" ? stdio : "ignore" } : { input }),
    stdout: stdio,
    stderr: stdio,
    stripFinalNewline: false,
  });
  if (result.exitCode === undefined && result.signal === undefined) {
    throw new CommandError(`could not run ${program} on this host`, { cause: result.cause });
  }
  return { exitCode: result.exitCode ?? 128, stdout: result.stdout ?? "", stderr: result.stderr ?? "" };
}
