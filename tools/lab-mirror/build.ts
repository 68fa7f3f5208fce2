/**
 * Builds the conda mirror that the lab's router serves, unless it is cached, and prints its path:
 *
 *     node --conditions=@cluster-os/source tools/lab-mirror/build.ts [ENVIRONMENT.YML]...
 *
 * It has the packages of the example SoftwareEnvironment and of the given files, and those that build a pip package.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { SoftwareEnvironmentSpec } from "@cluster-os/api";
import { readEnvironmentFile } from "@cluster-os/environments";
import { describeError } from "@cluster-os/std";
import { parse } from "yaml";
import { REPOSITORY } from "../deb/args.ts";
import { buildMirror } from "../environments/builder.ts";

const EXAMPLE = join(REPOSITORY, "docs/examples/softwareenvironment.yaml");
const BUILD_TOOLS = {
  version: 1,
  channels: ["conda-forge"],
  dependencies: ["python=3.12", "pip", "setuptools"],
};

try {
  const { spec } = parse(await readFile(EXAMPLE, "utf8")) as { readonly spec: unknown };
  const requests = [requestOf(EXAMPLE, SoftwareEnvironmentSpec.parse(spec).file ?? ""), BUILD_TOOLS];
  for (const path of process.argv.slice(2)) requests.push(requestOf(path, await readFile(path, "utf8")));
  console.log(await buildMirror(requests));
} catch (error) {
  console.error(describeError(error));
  process.exitCode = 1;
}

function requestOf(path: string, text: string): object {
  const result = readEnvironmentFile(text);
  if (!result.ok) throw new Error(`${path}: ${result.message}`);
  return { version: 1, ...result.request };
}
