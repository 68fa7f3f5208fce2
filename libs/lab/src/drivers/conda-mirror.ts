import { join } from "node:path";
import { execa } from "execa";
import { LabError } from "../lab-error.ts";

/** The directory on the router's web server that holds the mirrored channels. */
export const CONDA_MIRROR = "conda";

/** Returns a directory with the packages of the example environment and of `files`. Needs the network, unless it is cached. */
export async function buildCondaMirror(repository: string, files: readonly string[] = []): Promise<string> {
  const args = ["--conditions=@cluster-os/source", join(repository, "tools/lab-mirror/build.ts"), ...files];
  const { failed, stdout } = await execa(process.execPath, args, { reject: false, stderr: "inherit" });
  if (!failed) return stdout;
  throw new LabError("could not build the conda mirror; the cause is shown above", {
    hint: "check this host's access to conda-forge, then run: make lab-mirror cluster",
  });
}
