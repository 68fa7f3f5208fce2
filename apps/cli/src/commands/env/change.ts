/** The subcommands that change a SoftwareEnvironment. */
import { ENVIRONMENT_IMAGE_FIELDS, storageSizeText, type SoftwareEnvironmentObject } from "@cluster-os/api";
import { CommandError, UsageError } from "@cluster-os/std";
import type { Context } from "../../cluster/context.ts";
import { command, OUTPUT, type Command, type Values } from "../../command-line/command.ts";
import { variantsOf, viewOf } from "../../output/environments.ts";
import { EnvironmentApi, type Spec } from "./api.ts";
import { readBundle } from "./bundle.ts";
import { changesOnlyChannels, hasSameFiles, loadEnvironmentFile, type EnvironmentFile } from "./file.ts";
import { parseCuda, parseName, SOURCE } from "./input.ts";
import { report } from "./inspect.ts";
import { withStages } from "./progress.ts";
import { ImageStore } from "./store.ts";

const RESULT = { "--no-wait": "do not wait for the result", ...OUTPUT };
const KERNEL = { "--no-kernel": "offer no notebook kernel", "--kernel": "undo --no-kernel" };

export const create: Command = command({
  summary: "build the environment.yml or requirements.txt in -f FILE, and mount it on every node",
  args: "NAME",
  flags: { ...SOURCE, ...KERNEL, ...RESULT },
  example: "science -f environment.yml",
  async run({ args: [word], flags }, context) {
    const name = parseName(word);
    const settings = specOf(flags);
    const file = await loadEnvironmentFile(flags.file, context);
    const api = await EnvironmentApi.open(context);
    const live = await api.find(name);
    await api.checkCanBuild(live);
    // The command can be repeated after an interruption, and with a corrected file after a failure.
    if (live && !hasSameFiles(live.spec, file.spec) && !hasOnlyFailed(live))
      throw new CommandError(`the environment ${name} already exists`, {
        hint: `${context.program} env update ${name} -f ${flags.file}`,
      });
    await save(api, { name, live, spec: { ...settings, ...file.spec }, file }, context);
    await report(api, name, { ...flags, wait: !flags["no-wait"] }, context);
  },
});

export const update: Command = command({
  summary: "build a new version from -f FILE, or from the same file with the newest packages",
  args: "NAME",
  flags: { ...SOURCE, ...KERNEL, ...RESULT },
  example: "science",
  async run({ args: [name], flags }, context) {
    const settings = specOf(flags);
    const file = flags.file === undefined ? undefined : await loadEnvironmentFile(flags.file, context);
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
    await report(api, name, { ...flags, wait: !flags["no-wait"] }, context);
  },
});

export const retry: Command = command({
  summary: "repeat a failed build",
  args: "NAME",
  flags: RESULT,
  example: "science",
  async run({ args: [name], flags }, context) {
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
    await report(api, name, { ...flags, wait: !flags["no-wait"] }, context);
  },
});

export const importBundle: Command = command({
  summary: "install a file that `build` wrote",
  args: "FILE",
  flags: {
    "--name NAME": "use another name than the one given to `build`",
    "--replace": "make it the new version of an existing environment",
    ...KERNEL,
    ...RESULT,
  },
  example: "science.bundle",
  async run({ args: [path], flags }, context) {
    const settings = specOf(flags);
    const requestedName = flags.name === undefined ? undefined : parseName(flags.name);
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
      if (isReplacing && !hasOnlyFailed(live) && !flags.replace)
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
      await report(api, name, { ...flags, wait: !flags["no-wait"] }, context);
    });
  },
});

export const remove: Command = command({
  summary: "remove the environment once no job or pod can use it",
  args: "NAME",
  flags: OUTPUT,
  example: "science",
  async run({ args: [name], print }, context) {
    const api = await EnvironmentApi.open(context);
    const live = await api.get(name);
    await api.remove(name);
    await new ImageStore(api.server, context.program).removeUploads(name, live.spec.uploads ?? []);
    const message = `${name} is removed as soon as no job, pod or volume claim can use it`;
    print({ ...viewOf(live), stage: "Deleting", message }, message);
  },
});

/** The fields for the flags that were given. */
function specOf(flags: Values<typeof SOURCE & typeof KERNEL>): Spec {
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
