import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { Lab, labOptionsFrom, type Machine } from "@cluster-os/lab";
import { execa } from "execa";
import { retryWhile } from "./outages.ts";
import { findReadyServer } from "./ready-server.ts";
import { isApiUnavailable, isRepeatable } from "./transient.ts";

/** The name of the scenarios' lab, which is separate from other labs on this host. CLUSTER_OS_LAB overrides it. */
export const LAB = process.env["CLUSTER_OS_LAB"] ?? "e2e";

const root = join(import.meta.dirname, "../..");

export interface CommandResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs `cluster-os` as a user would in the checkout, and returns the result whatever the exit code. */
export async function clusterOs(
  args: readonly string[],
  options: { readonly input?: string } = {},
): Promise<CommandResult> {
  const { exitCode, stdout, stderr } = await execa("cluster-os", args, {
    cwd: root,
    // Each feature adds to the time of a boot, so a scenario names those that it needs with --features.
    env: { CLUSTER_OS_LAB: LAB, CLUSTER_OS_FEATURES: "none" },
    preferLocal: true,
    localDir: root,
    reject: false,
    stripFinalNewline: false,
    ...(options.input === undefined ? { stdin: "ignore" as const } : { input: options.input }),
  });
  return { exitCode: exitCode ?? -1, stdout, stderr };
}

/** Like {@link clusterOs}, but throws if the command fails. Returns its standard output. */
export function must(args: readonly string[], options: { readonly input?: string } = {}): Promise<string> {
  const attempt = async (): Promise<string> => {
    const { exitCode, stdout, stderr } = await clusterOs(args, options);
    if (exitCode === 0) return stdout;
    throw new Error(`cluster-os ${args.join(" ")} exited with ${exitCode}:\n${stderr}${stdout}`);
  };
  // Other commands wait for the API themselves.
  return args[0] === "kubectl" && isRepeatable(args.slice(1))
    ? retryWhile(isApiUnavailable, attempt)
    : attempt();
}

/** Scenarios poll through the lab itself: starting `cluster-os` for each poll would take a whole core from the cluster under test. */
function openLab(): Lab {
  return new Lab({ ...labOptionsFrom(process.env), name: LAB });
}

export function labMachine(number: number): Promise<Machine> {
  return openLab().machine(number);
}

/** Runs kubectl on a ready server and returns its output. */
export function kubectl(...args: readonly string[]): Promise<string> {
  const attempt = (): Promise<string> => runKubectl(args, {});
  return isRepeatable(args) ? retryWhile(isApiUnavailable, attempt) : attempt();
}

/** Creates an object on a ready server. */
export async function create(object: object): Promise<void> {
  const stdin = Buffer.from(JSON.stringify(object));
  await retryWhile(isApiUnavailable, (isRepeat) =>
    runKubectl(["create", "--validate=false", "--filename=-"], { stdin }).catch((error: unknown) => {
      // An earlier attempt got no response but was applied.
      if (!isRepeat || !String(error).includes("(AlreadyExists)")) throw error;
    }),
  );
}

async function runKubectl(
  args: readonly string[],
  options: { readonly stdin?: Uint8Array },
): Promise<string> {
  const server = await findReadyServer(openLab());
  if (server === undefined) throw new Error(`cannot run kubectl ${args.join(" ")}: no server is ready`);
  return server.run(["kubectl", "--kubeconfig=/etc/kubernetes/admin.conf", ...args], options);
}

/** Runs kubectl, and parses its output as JSON. */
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
