import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { Lab, labOptionsFrom } from "@cluster-os/lab";
import { execa } from "execa";
import { findReadyServer } from "./ready-server.ts";

/** The lab of these scenarios, beside whatever else runs on this host; CLUSTER_OS_LAB names another. */
export const LAB = process.env["CLUSTER_OS_LAB"] ?? "e2e";

const root = join(import.meta.dirname, "../..");

export interface Ended {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs `cluster-os` as a user does in the checkout, and waits for its end whatever it is. */
export async function clusterOs(
  args: readonly string[],
  options: { readonly input?: string } = {},
): Promise<Ended> {
  const { exitCode, stdout, stderr } = await execa("cluster-os", args, {
    cwd: root,
    env: { CLUSTER_OS_LAB: LAB },
    preferLocal: true,
    localDir: root,
    reject: false,
    stripFinalNewline: false,
    ...(options.input === undefined ? { stdin: "ignore" as const } : { input: options.input }),
  });
  return { exitCode: exitCode ?? -1, stdout, stderr };
}

/** The same for what has to succeed: gives what it wrote to standard output. */
export async function must(
  args: readonly string[],
  options: { readonly input?: string } = {},
): Promise<string> {
  const { exitCode, stdout, stderr } = await clusterOs(args, options);
  if (exitCode === 0) return stdout;
  throw new Error(`cluster-os ${args.join(" ")} ended with ${exitCode}:\n${stderr}${stdout}`);
}

/**
 * Runs kubectl on a ready server and returns its output. Scenarios poll with this, and starting `cluster-os` for each poll would take
 * a whole core from the cluster under test.
 */
export async function kubectl(...args: readonly string[]): Promise<string> {
  const server = await findReadyServer(new Lab({ ...labOptionsFrom(process.env), name: LAB }));
  if (server === undefined) throw new Error(`cannot run kubectl ${args.join(" ")}: no server is ready`);
  return server.run(["kubectl", "--kubeconfig=/etc/kubernetes/admin.conf", ...args]);
}

/** The same, with its output as JSON. */
export async function kubectlJson<T>(...args: readonly string[]): Promise<T> {
  return JSON.parse(await kubectl(...args, "--output=json")) as T;
}

/** The names of the objects that `kubectl get` lists. */
export async function namesOf(...what: readonly string[]): Promise<readonly string[]> {
  const { items } = await kubectlJson<{ items: { metadata: { name: string } }[] }>("get", ...what);
  return items.map(({ metadata }) => metadata.name);
}

/** Changes an object with a JSON merge patch. */
export async function patch(kind: string, name: string, change: object): Promise<void> {
  await must(["kubectl", "patch", kind, name, "--type=merge", `--patch=${JSON.stringify(change)}`]);
}

/** Applies a file of docs/examples. kubectl runs in a machine that does not see this checkout, so it reads standard input. */
export async function applyExample(file: string): Promise<void> {
  const input = await readFile(join(root, "docs/examples", file), "utf8");
  await must(["kubectl", "apply", "--filename=-"], { input });
}
