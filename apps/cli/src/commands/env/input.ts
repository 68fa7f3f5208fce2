/** The arguments that the subcommands share. They are checked before the cluster is contacted. */
import { ENVIRONMENT_NAME, ENVIRONMENT_NAME_RULE, SoftwareEnvironmentSpec } from "@cluster-os/api";
import { UsageError } from "../../command.ts";

export const NAME = { names: ["NAME"] };
export const FLAG = { type: "boolean" } as const;
export const TEXT = { type: "string" } as const;
export const OUTPUT = { output: { type: "string", short: "o" } } as const;
export const SOURCE = { file: { type: "string", short: "f" }, cuda: TEXT } as const;

export function parseName(name = ""): string {
  if (ENVIRONMENT_NAME.test(name)) return name;
  throw new UsageError(`${JSON.stringify(name)} cannot be used: ${ENVIRONMENT_NAME_RULE}`);
}

export function parseCuda(cuda: string | undefined): string | undefined {
  if (cuda === "none") return undefined;
  if (SoftwareEnvironmentSpec.shape.cuda.safeParse(cuda).success) return cuda;
  throw new UsageError("--cuda must be a version such as 12.4, or none");
}
