/**
 * Makes the running lab's router serve the conda packages of these environment files, and those of the example. Run it as root:
 *
 *     node --conditions=@cluster-os/source e2e/serve-mirror.ts [ENVIRONMENT.YML]...
 */
import { join } from "node:path";
import { buildCondaMirror, CONDA_MIRROR, Lab, labOptionsFrom } from "@cluster-os/lab";
import { describeError } from "@cluster-os/std";

try {
  const mirror = await buildCondaMirror(join(import.meta.dirname, ".."), process.argv.slice(2));
  const url = await new Lab(labOptionsFrom(process.env)).router().serve(CONDA_MIRROR, mirror);
  console.log(`The router serves the mirror at ${url}/`);
} catch (error) {
  console.error(describeError(error));
  process.exitCode = 1;
}
