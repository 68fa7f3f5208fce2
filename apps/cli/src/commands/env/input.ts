/** The arguments that the subcommands share. They are checked before the cluster is contacted. */
import { ENVIRONMENT_NAME, ENVIRONMENT_NAME_RULE, SoftwareEnvironmentSpec } from "@cluster-os/api";
import { UsageError } from "@cluster-os/std";

export const SOURCE = {
  "-f, --file FILE":
    "the file, or - for standard input. Local packages that it names are sent too, up to 256 MiB, without hidden files and what .gitignore lists",
  "--cuda VERSION": "allow packages for this CUDA version, or none (default)",
};

export function parseName(name: string): string {
  if (ENVIRONMENT_NAME.test(name)) return name;
  throw new UsageError(`${JSON.stringify(name)} cannot be used: ${ENVIRONMENT_NAME_RULE}`);
}

export function parseCuda(cuda: string | undefined): string | undefined {
  if (cuda === "none") return undefined;
  if (SoftwareEnvironmentSpec.shape.cuda.safeParse(cuda).success) return cuda;
  throw new UsageError("--cuda must be a version such as 12.4, or none");
}
