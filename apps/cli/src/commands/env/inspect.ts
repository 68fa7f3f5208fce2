/** The subcommands that change nothing. */
import { ARCHITECTURES, environmentVariantOf } from "@cluster-os/api";
import { parseFormat, parseWords } from "../../arguments.ts";
import { CommandError, UsageError, type Context } from "../../command.ts";
import { renderEnvironment, renderEnvironments, viewOf } from "../../environments/view.ts";
import { printer } from "../../output/printer.ts";
import { EnvironmentApi } from "./api.ts";
import { failureOf, follow } from "./follow.ts";
import { FLAG, NAME, OUTPUT, TEXT } from "./input.ts";
import { ImageStore } from "./store.ts";

export async function list(args: readonly string[], context: Context): Promise<void> {
  const print = printer(parseWords(args, OUTPUT).values.output, context);
  const views = (await (await EnvironmentApi.open(context)).list()).map(viewOf);
  const none = `There are no environments. Create one with: ${context.program} env create NAME -f environment.yml`;
  print(views, views.length === 0 ? none : renderEnvironments(views).trimEnd());
}

export async function show(args: readonly string[], context: Context): Promise<void> {
  const { values, positionals } = parseWords(args, { ...OUTPUT, wait: FLAG }, NAME);
  const report = reporter(values.output, values.wait === true, context);
  await report(await EnvironmentApi.open(context), positionals[0] ?? "");
}

export async function lock(args: readonly string[], context: Context): Promise<void> {
  const { values, positionals } = parseWords(args, { ...OUTPUT, arch: TEXT }, NAME);
  const architectures = ARCHITECTURES.filter((one) => one === (values.arch ?? one));
  if (architectures.length === 0) throw new UsageError(`--arch must be ${ARCHITECTURES.join(" or ")}`);
  const file = parseFormat(values.output) === "json" ? "lock" : "explicitLock";
  const [name = "", version] = (positionals[0] ?? "").split("/");
  const api = await EnvironmentApi.open(context);
  const { status } = await api.get(name);
  const [found] = architectures.flatMap((architecture) => {
    const variant = environmentVariantOf(status, architecture);
    const id = version === undefined ? variant?.id : variant?.versions?.find((one) => one.id === version)?.id;
    return id === undefined ? [] : { id, architecture };
  });
  if (found === undefined)
    throw new CommandError(
      `${name} has no version ${version ?? "yet"}${values.arch ? ` for ${values.arch}` : ""}`,
      {
        hint: `${context.program} env show ${name}`,
      },
    );
  context.stdout.write(
    await new ImageStore(api.server, context.program).read(found.id, found.architecture, file),
  );
}

/** Returns a function that prints an environment. If it waits for the build, a failed build is an error. */
export function reporter(
  output: string | undefined,
  waits: boolean,
  context: Context,
): (api: EnvironmentApi, name: string) => Promise<void> {
  const print = printer(output, context);
  return async (api, name) => {
    const current = viewOf(await api.get(name));
    const view = waits ? await follow(name, context) : current;
    const hasFailed = waits && view.stage === "Failed";
    if (!hasFailed || output === "json") print(view, renderEnvironment(view));
    if (hasFailed) throw failureOf(view, context);
  };
}
