import type { IsolatedLan } from "@cluster-os/lab";
import { execa } from "execa";

const OPTIONS = ["--silent", "--show-error", "--fail", "--noproxy", "*", "--max-time", "60"];

/** Runs curl on a LAN's laptop. Throws if the request fails. */
export async function curl(lan: IsolatedLan, ...args: readonly string[]): Promise<void> {
  const [program = "", ...rest] = [...lan.laptop, "curl", ...OPTIONS, ...args];
  await execa(program, rest, { stdin: "ignore" });
}
