import { execa } from "execa";
import type { Ping } from "../path.ts";

/** Runs the host's ping(8). If it is not installed, every address counts as unreachable. */
export const ping: Ping = async (args, signal) => {
  const { exitCode } = await execa("ping", args, {
    reject: false,
    stdio: "ignore",
    ...(signal && { cancelSignal: signal }),
  });
  return exitCode === 0;
};
