/** The subcommands that change nothing. */
import { ARCHITECTURES, environmentVariantOf } from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import type { Context } from "../../cluster/context.ts";
import { command, OUTPUT, type Command } from "../../command-line/command.ts";
import { renderEnvironment, renderEnvironments, viewOf } from "../../output/environments.ts";
import { printer } from "../../output/printer.ts";
import { EnvironmentApi } from "./api.ts";
import { failureOf, follow } from "./follow.ts";
import { ImageStore } from "./store.ts";

export const list: Command = command({
  summary: "show all environments",
  flags: OUTPUT,
  async run({ print }, context) {
    const views = (await (await EnvironmentApi.open(context)).list()).map(viewOf);
    const none = `There are no environments. Create one with: ${context.program} env create NAME -f environment.yml`;
    print(views, views.length === 0 ? none : renderEnvironments(views).trimEnd());
  },
});

export const show: Command = command({
  summary: "show the stage, packages, versions and the full error message",
  args: "NAME",
  flags: { "--wait": "follow the build until it finishes", ...OUTPUT },
  example: "science",
  async run({ args: [name], flags }, context) {
    await report(await EnvironmentApi.open(context), name, flags, context);
  },
});

export const lock: Command = command({
  summary: "print the conda packages as an explicit list; with -o json, the full lock with pip's",
  args: "NAME[/VERSION]",
  flags: {
    "--arch ARCH": {
      help: "the architecture (default: the first that has the version)",
      choices: ARCHITECTURES,
    },
    ...OUTPUT,
  },
  example: "science -o json",
  async run({ args: [word], flags }, context) {
    const architectures = ARCHITECTURES.filter((one) => one === (flags.arch ?? one));
    const file = flags.output === "json" ? "lock" : "explicitLock";
    const [name = "", version] = word.split("/");
    const api = await EnvironmentApi.open(context);
    const { status } = await api.get(name);
    const [found] = architectures.flatMap((architecture) => {
      const variant = environmentVariantOf(status, architecture);
      const id =
        version === undefined ? variant?.id : variant?.versions?.find((one) => one.id === version)?.id;
      return id === undefined ? [] : { id, architecture };
    });
    if (found === undefined)
      throw new CommandError(
        `${name} has no version ${version ?? "yet"}${flags.arch ? ` for ${flags.arch}` : ""}`,
        {
          hint: `${context.program} env show ${name}`,
        },
      );
    context.stdout.write(
      await new ImageStore(api.server, context.program).read(found.id, found.architecture, file),
    );
  },
});

/** Prints an environment. If it waits for the build, a failed build is an error. */
export async function report(
  api: EnvironmentApi,
  name: string,
  { output, wait }: { readonly output?: string; readonly wait?: boolean },
  context: Context,
): Promise<void> {
  const current = viewOf(await api.get(name));
  const view = wait ? await follow(name, context) : current;
  const hasFailed = wait && view.stage === "Failed";
  const isJson = output === "json";
  if (!hasFailed || isJson) printer(isJson, context.stdout)(view, renderEnvironment(view));
  if (hasFailed) throw failureOf(view, context);
}
