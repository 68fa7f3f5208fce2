import { execa } from "execa";

/** Starts an etcd for a test, with `options` added to the defaults. `command` is the command line before etcd's flags. */
export function startEtcdProcess(command: readonly string[], options: Readonly<Record<string, string>>) {
  const all = { ...options, "unsafe-no-fsync": "true", "log-level": "warn" };
  const [program = "", ...words] = command;
  const args = Object.entries(all).map(([name, value]) => `--${name}=${value}`);
  return execa(program, [...words, ...args], {
    stdin: "ignore",
    stdout: "ignore",
    stderr: "ignore",
    // Tests kill it on purpose, so its exit is never an error.
    reject: false,
  });
}
