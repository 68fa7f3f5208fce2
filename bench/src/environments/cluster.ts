import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { SoftwareEnvironmentObject } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { KUBECTL } from "@cluster-os/lab-cluster";
import { waitFor } from "@cluster-os/std/drivers";

export const BUILD_TIMEOUT_MS = 1_800_000;

const EXAMPLE = join(import.meta.dirname, "../../../docs/examples/softwareenvironment.yaml");

export async function apply(server: Machine, manifest: string): Promise<void> {
  await server.run([...KUBECTL, "apply", "--filename=-"], { stdin: Buffer.from(manifest) });
}

/** Waits for an environment. `science` is created from the example if it does not exist. */
export async function readyEnvironment(
  server: Machine,
  name: string,
): Promise<Readonly<Record<"file" | "prefix" | "size", string>>> {
  const get = [...KUBECTL, "get", "softwareenvironment", name, "--output=json"];
  if ((await server.run([...get, "--ignore-not-found"])) === "") {
    if (name !== "science") throw new Error(`there is no environment ${name}; see: cluster-os env list`);
    await apply(server, await readFile(EXAMPLE, "utf8"));
  }
  const settled = async (): Promise<SoftwareEnvironmentObject | false> => {
    const object = JSON.parse(await server.run(get)) as SoftwareEnvironmentObject;
    return ["Ready", "Failed"].includes(object.status?.stage ?? "") && object;
  };
  const { spec, status } = await waitFor(settled, { what: name, timeoutMs: BUILD_TIMEOUT_MS, everyMs: 3000 });
  const { stage, message, prefix = "", size = "" } = status ?? {};
  if (stage === "Failed") throw new Error(`the build of ${name} failed: ${message}`);
  if (spec.file === undefined) throw new Error(`${name} was imported; choose an environment that has a file`);
  return { file: spec.file, prefix, size };
}
