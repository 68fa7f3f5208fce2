import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { must } from "./cluster-os.ts";
import { eventually, MINUTE_MS } from "./scenario.ts";

const CHECKSUMS = 'cd "$0"; sha256sum file-*';

/** Writes and flushes random files, and returns their checksums. */
export function writeRandomFiles(machine: Machine, directory: string): Promise<string> {
  const write =
    'mkdir -p "$0"; for n in $(seq 40); do head -c 200000 /dev/urandom >"$0/file-$n"; done; sync "$0"/* "$0"';
  return machine.run(["timeout", "120", "sh", "-ec", `${write}; ${CHECKSUMS}`, directory]);
}

export function readChecksums(machine: Machine, directory: string): Promise<string> {
  return machine.run(["timeout", "120", "sh", "-ec", CHECKSUMS, directory]);
}

/** Waits until the unreachable nodes count as failed, and recovers the files. Returns the command's output. */
export async function recoverStorage({ name }: Machine): Promise<string> {
  const recover = ["recover", name, "--storage"];
  await eventually(
    "the plan",
    async () => expect(await must(recover)).to.include("add --yes"),
    3 * MINUTE_MS,
  );
  const output = await must([...recover, "--yes"]);
  expect(output).to.include("The files are back");
  return output;
}

export function expectStatus(pattern: RegExp, timeoutMs: number = 3 * MINUTE_MS): Promise<void> {
  const check = async (): Promise<void> => {
    const output = await must(["status"]);
    expect(output, output).to.match(pattern);
  };
  return eventually(`status matches ${pattern.source}`, check, timeoutMs);
}
