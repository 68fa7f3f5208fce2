/** The subcommands that change a SoftwareEnvironment. */
import { ENVIRONMENT_IMAGE_FIELDS, storageSizeText, type SoftwareEnvironmentObject } from "@cluster-os/api";
import { parseWords } from "../../arguments.ts";
import { CommandError, UsageError, type Context } from "../../command.ts";
import { variantsOf, viewOf } from "../../environments/view.ts";
import { printer } from "../../output/printer.ts";
import { EnvironmentApi, type Spec } from "./api.ts";
import { readBundle } from "./bundle.ts";
import { changesOnlyChannels, hasSameFiles, loadEnvironmentFile, type EnvironmentFile } from "./file.ts";
import { FLAG, NAME, OUTPUT, parseCuda, parseName, SOURCE, TEXT } from "./input.ts";
import { reporter } from "./inspect.ts";
import { withStages } from "./progress.ts";
import { ImageStore } from "./store.ts";

const RESULT = { ...OUTPUT, "no-wait": FLAG };
const KERNEL = { kernel: FLAG, "no-kernel": FLAG };

export async function create(args: readonly string[], context: Context): Promise<void> {
  const { values, positionals } = parseWords(args, { ...RESULT, ...KERNEL, ...SOURCE }, NAME);
  const report = reporter(values.output, !values["no-wait"], context);
  const name = parseName(positionals[0]);
  const settings = specOf(values);
  const file = await loadEnvironmentFile(values.file, context);
  const api = await EnvironmentApi.open(context);
  const live = await api.find(name);
  await api.checkCanBuild(live);
  // The command can be repeated after an interruption, and with a corrected file after a failure.
  if (live && !hasSameFiles(live.spec, file.spec) && !hasOnlyFailed(live))
    throw new CommandError(`the environment ${name} already exists`, {
      hint: `${context.program} env update ${name} -f ${values.file}`,
    });
  await save(api, { name, live, spec: { ...settings, ...file.spec }, file }, context);
  await report(api, name);
}

export async function update(args: readonly string[], context: Context): Promise<void> {
  const { values, positionals } = parseWords(args, { ...RESULT, ...KERNEL, ...SOURCE }, NAME);
  const report = reporter(values.output, !values["no-wait"], context);
  const [name = ""] = positionals;
  const settings = specOf(values);
  const file = values.file === undefined ? undefined : await loadEnvironmentFile(values.file, context);
  const spec: Spec = { ...settings, ...file?.spec };
  const api = await EnvironmentApi.open(context);
  const live = await api.get(name);
  await api.checkCanBuild(live);
  const isRefresh = Object.keys(spec).length === 0;
  if (live.spec.file === undefined && spec.file === undefined && (isRefresh || spec.cuda !== undefined))
    throw new CommandError(`${name} was imported, so the cluster has no file to solve`, {
      hint: `add -f FILE, or run \`${context.program} env import FILE --replace\``,
    });
  const isForced = isRefresh || (file !== undefined && changesOnlyChannels(live.spec, file.spec));
  await save(api, { name, live, spec: { ...spec, ...(isForced && nextRevision(live)) }, file }, context);
  await report(api, name);
}

export async function retry(args: readonly string[], context: Context): Promise<void> {
  const { values, positionals } = parseWords(args, RESULT, NAME);
  const report = reporter(values.output, !values["no-wait"], context);
  const [name = ""] = positionals;
  const api = await EnvironmentApi.open(context);
  const live = await api.get(name);
  if (hasFailed(live)) await api.change(name, nextRevision(live));
  // A new revision would also replace the images that work.
  else if (variantsOf(viewOf(live)).some(isFailure))
    await api.change(name, { retry: (live.spec.retry ?? 0) + 1 });
  else
    context.stderr.write(
      `${name} has not failed. To build it again: ${context.program} env update ${name}\n`,
    );
  await report(api, name);
}

export async function importBundle(args: readonly string[], context: Context): Promise<void> {
  const options = { ...RESULT, ...KERNEL, name: TEXT, replace: FLAG };
  const { values, positionals } = parseWords(args, options, { names: ["FILE"] });
  const report = reporter(values.output, !values["no-wait"], context);
  const [path = ""] = positionals;
  const settings = specOf(values);
  const requestedName = values.name === undefined ? undefined : parseName(values.name);
  await withStages(context, async (stage) => {
    stage("Checking", path);
    const bundle = await readBundle(path);
    const name = requestedName ?? bundle.name;
    const api = await EnvironmentApi.open(context);
    const live = await api.find(name);
    await api.checkCanBuild(live);
    await api.checkHasNodes(bundle.architecture);
    const field = ENVIRONMENT_IMAGE_FIELDS[bundle.architecture];
    const { id } = bundle.manifest;
    // The first bundle for another architecture replaces nothing.
    const isReplacing = live && (live.spec.file !== undefined || (live.spec[field]?.id ?? id) !== id);
    if (isReplacing && !hasOnlyFailed(live) && !values.replace)
      throw new CommandError(`the environment ${name} already exists`, {
        hint: "add --replace to make this its new version, or choose another name with --name",
      });
    stage("Copying", `${storageSizeText(bundle.manifest.sizeBytes)} to the shared file system`);
    const image = await new ImageStore(api.server, context.program).add(bundle);
    const spec = {
      ...settings,
      [field]: image,
      file: undefined,
      includes: undefined,
      uploads: undefined,
      cuda: undefined,
    };
    await save(api, { name, live, spec }, context);
    await report(api, name);
  });
}

export async function remove(args: readonly string[], context: Context): Promise<void> {
  const { values, positionals } = parseWords(args, OUTPUT, NAME);
  const print = printer(values.output, context);
  const [name = ""] = positionals;
  const api = await EnvironmentApi.open(context);
  const live = await api.get(name);
  await api.remove(name);
  await new ImageStore(api.server, context.program).removeUploads(name, live.spec.uploads ?? []);
  const message = `${name} is removed as soon as no job, pod or volume claim can use it`;
  print({ ...viewOf(live), stage: "Deleting", message }, message);
}

/** The fields for the flags that were given. */
function specOf(flags: {
  readonly cuda?: string;
  readonly kernel?: boolean;
  readonly "no-kernel"?: boolean;
}): Spec {
  if (flags.kernel && flags["no-kernel"]) throw new UsageError("use either --kernel or --no-kernel");
  return {
    ...(flags.cuda !== undefined && { cuda: parseCuda(flags.cuda) }),
    ...((flags.kernel || flags["no-kernel"]) && { kernel: flags.kernel === true }),
  };
}

interface Change {
  readonly name: string;
  readonly live: SoftwareEnvironmentObject | undefined;
  readonly spec: Spec;
  readonly file?: EnvironmentFile | undefined;
}

/** The store has a local package for as long as the spec names it. */
async function save(
  api: EnvironmentApi,
  { name, live, spec, file }: Change,
  context: Context,
): Promise<void> {
  const store = new ImageStore(api.server, context.program);
  await store.addUploads(name, file?.packages ?? []);
  if (!live) return api.create(name, spec);
  await api.change(name, { ...spec, ...retryOf(live) });
  const { uploads: kept } = { ...live.spec, ...spec };
  const unused = live.spec.uploads?.filter(({ sha256 }) => !kept?.some((one) => one.sha256 === sha256));
  await store.removeUploads(name, unused ?? []);
}

function isFailure({ stage }: { readonly stage: string }): boolean {
  return stage === "Failed" || stage === "Retrying";
}

/** Whether every architecture that has nodes has failed. */
function hasFailed(live: SoftwareEnvironmentObject): boolean {
  return variantsOf(viewOf(live)).every((one) => isFailure(one) || one.stage === "Unused");
}

function hasOnlyFailed(live: SoftwareEnvironmentObject): boolean {
  return hasFailed(live) && variantsOf(viewOf(live)).every(({ id }) => id === undefined);
}

function nextRevision({ spec }: SoftwareEnvironmentObject): Spec {
  return { revision: (spec.revision ?? 0) + 1 };
}

/** After a failure, a command builds again even if it leaves the spec as it is. */
function retryOf(live: SoftwareEnvironmentObject): Spec {
  return hasFailed(live) ? nextRevision(live) : {};
}
