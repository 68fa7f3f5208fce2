import { spawnSync } from "node:child_process";
import { kernelHasWireGuard } from "../../src/index.ts";

const INSIDE = "--inside";

/**
 * Re-executes this process in a new network namespace and runs `action` there. The namespace has lo and a
 * veth pair, eth0 and eth1, for the suite's endpoints, and disappears with the process. Fails with a message
 * if the kernel has no WireGuard.
 */
export async function inNamespace(action: () => Promise<void>): Promise<void> {
  if (!process.argv.includes(INSIDE)) {
    const [script = "", ...options] = process.argv.slice(1);
    const program = [process.execPath, ...process.execArgv, script, ...options, INSIDE];
    const { status, error } = spawnSync("unshare", ["--net", ...program], { stdio: "inherit" });
    if (error) console.error(`unshare cannot be run: ${error.message}`);
    process.exitCode = status ?? 1;
  } else if (!(await kernelHasWireGuard())) {
    console.error("this kernel has no WireGuard, and no module of it to load");
    process.exitCode = 1;
  } else {
    ip("link", "add", "eth0", "type", "veth", "peer", "name", "eth1");
    await action();
  }
}

export function ip(...args: readonly string[]): void {
  const { status, stderr, error } = spawnSync("ip", args, { encoding: "utf8" });
  if (status !== 0) throw new Error(`ip ${args.join(" ")} failed: ${error?.message ?? stderr}`);
}
